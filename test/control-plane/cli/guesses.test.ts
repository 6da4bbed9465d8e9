// A first guess names the next step, and that step works: each command that a hint prints is run against a fake API.

import type { Command } from "commander";
import { expect, it } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { COMMAND_GUESSES, OPTION_GUESSES } from "../../../control-plane/cli/guesses.ts";
import { buildProgram } from "../../../control-plane/cli/program.node.ts";
import { hintForWord } from "../../../control-plane/cli/purge-scopes.ts";
import { pasteProblems } from "../../manual/paste-rules.ts";
import { FakeApi, problemReply, type Responder } from "./fake-api.ts";
import { type CommandRun, runCommand } from "./run-command.ts";

/** Parses the words with the whole program, and runs no action. Returns the usage error, or "" if there is none. */
async function usageError(words: readonly string[]): Promise<string> {
  let printed = "";
  const program = await buildProgram(words);
  const listen = (command: Command): void => {
    command.configureOutput({ writeErr: (text) => (printed += text), writeOut: () => undefined });
    command.commands.forEach(listen);
  };
  listen(program);
  program.hook("preAction", () => Promise.reject(new Error("parsed")));
  await expect(program.parseAsync([...words], { from: "user" })).rejects.toThrow();
  return printed;
}

async function run(words: readonly string[], respond: Responder): Promise<CommandRun & { readonly calls: number }> {
  const api = new FakeApi();
  const { register } = await import(`../../../control-plane/cli/commands/${words[0]}.node.ts`);
  const shown = await runCommand(register, [...words, "--api", await api.start(respond), "--token", "secret"]);
  api.stop();
  return { ...shown, calls: api.requests.length };
}

const commandsIn = (hint: string): string[] => [...hint.matchAll(/npx meridian (.*)/g)].map(([, rest = ""]) => rest);
const wordsOf = (command: string): string[] =>
  (command.match(/(?:'[^']*'|"[^"]*"|\\.|\S)+/g) ?? []).map((word) =>
    word.replace(/'([^']*)'|"([^"]*)"|\\(.)/g, "$1$2$3"),
  );

const guesses = [COMMAND_GUESSES, OPTION_GUESSES].flatMap((table) =>
  Object.entries(table).flatMap(([parent, rows]) =>
    rows.flatMap(([words, hint]) => words.split(" ").map((word) => ({ line: `${parent} ${word}`.trim(), hint }))),
  ),
);

it("each guess is refused with its hint, and with no suggestion by spelling", async () => {
  for (const { line, hint } of guesses) {
    const words = line.split(" ");
    const error = await usageError(words[0] === "explain" ? [...words, "/a"] : words);
    expect(error, line).toContain(`'${words.at(-1)}'\n${hint}\n`);
    expect(error, line).not.toContain("Did you mean");
  }
});

it.each([
  ["https://shop.example/", "--url"],
  ["shop.example", "--url"],
  ["127.0.0.1", "--url"],
  ["/about/", "--path"],
  ["DE", "--places"],
  ["jp,de", "--places"],
  ["Germany", "--places"],
  ["35.68,139.69", "--places"],
])("latency %s names %s", async (word, option) => {
  const error = await usageError(["latency", word]);
  expect(error).toContain(`npx meridian latency ${option} `);
  expect(error).not.toContain("Did you mean");
});

/** These are only parsed: they would start servers, write files, read the project's configuration or call Cloudflare. */
const NOT_RUN = /^(?:up|init|deploy|wrangler|doctor|latency|config (?:apply|diff))\b|--help|--version/;

const ODD_WORDS = ["tea", "*", "*.css", "*.shop.example", "shop.example", "a b", "a,b", "it's", "a?b&c", "=ls", "-x"];
const hints = [...guesses.map(({ hint }) => hint), ...ODD_WORDS.map(hintForWord)];

it.each([...new Set(hints.flatMap(commandsIn))])(
  "the hinted command %s can be pasted, and is accepted",
  async (line) => {
    expect(pasteProblems(line)).toEqual([]);
    // A path stands for a URL of the local run.
    const words = wordsOf(line).map((word) => word.replace(/^\//, "https://shop.example/"));
    expect(await usageError(words)).toBe("");
    if (NOT_RUN.test(line)) return;
    const shown = await run(words, () => problemReply("not-found", "the request has arrived"));
    expect(shown).toMatchObject({ exit: 1, err: expect.stringContaining("the request has arrived") });
  },
);

it.each(["*", "*.css"])("the pattern %s is proposed neither as a path nor as a tag", (word) => {
  expect(commandsIn(hintForWord(word))).toEqual([]);
  expect(hintForWord(word)).toMatch(/--prefix.*--tag.*--everything/);
});

it.each(["0", "257", "0,0", "1,101"])("region shards weur %s is bad usage, and sends nothing", async (shards) => {
  const shown = await run(["region", "shards", "weur", shards], () => "hang up");
  expect(shown).toMatchObject({ exit: 2, calls: 0, err: expect.stringContaining("1 to 256") });
});

it("an argument that the API refuses is bad usage", async () => {
  const reply = problemReply("invalid-body", "no route has it", [{ pointer: "/urls/0", detail: "no route has it" }]);
  expect(await run(["prefetch", "https://h/a"], () => reply)).toMatchObject({
    exit: 2,
    err: "error: no route has it\n/urls/0 is https://h/a",
  });
});

it.each([
  ["config rollback 1", "no-such-version", "config history"],
  ["token revoke ci", "no-such-token", "token list"],
] as const)("%s says where to look the name up", async (line, code, next) => {
  expect(commandsIn((await run(line.split(" "), () => problemReply(code, "none"))).err)).toEqual([next]);
});

it("a condition on headers gets one error, which names fields", () => {
  const routes = [{ name: "a", origin: "o", match: { when: { headers: { accept: ["a"] } } } }];
  expect(validate({ regions: { weur: {} }, origins: { o: { url: "https://o.example" } }, routes })).toEqual({
    kind: "invalid",
    errors: [{ path: "routes[0].match.when.headers", detail: "is unknown; use fields" }],
  });
});
