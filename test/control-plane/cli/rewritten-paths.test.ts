// Arguments that Git Bash has turned into paths of Windows.

import { Command } from "commander";
import { expect, test } from "vitest";
import { buildProgram } from "../../../control-plane/cli/program.node.ts";
import { refuseRewrittenPaths } from "../../../control-plane/cli/rewritten-paths.node.ts";

const REWRITTEN = "C:/Program Files/Git/products/7";
const ADVICE = /Git Bash.*MSYS_NO_PATHCONV=1/s;

test.each([
  "purge",
  "purge --prefix",
  "purge --tag",
  "explain",
  "prefetch",
  "doctor --url",
  "latency --path",
  "logs --path",
  "tail --path",
  "chaos --path",
  "sign --prefix",
  "init --editors",
])("%s names the cause and the remedy", async (start) => {
  const words = [...start.split(" "), REWRITTEN];
  const program = await buildProgram(words);
  for (const command of program.commands)
    command.configureOutput({ writeErr: () => undefined }).action(() => undefined);
  await expect(program.parseAsync(words, { from: "user" })).rejects.toThrow(ADVICE);
});

test.each(["purge --tag a --reason", "purge --tag a --idempotency-key", "config rollback --comment"])(
  "%s still runs with a rewritten text",
  async (start) => {
    const words = [...start.split(" "), REWRITTEN];
    const program = await buildProgram(words);
    let runs = 0;
    for (const command of program.commands.flatMap((one) => [one, ...one.commands]))
      command.configureOutput({ writeErr: () => undefined }).action(() => void runs++);
    await program.parseAsync(words, { from: "user" });
    expect(runs).toBe(1);
  },
);

function parse(env: NodeJS.ProcessEnv, ...words: string[]): void {
  const command = new Command().option("--file <file>").option("--tag <tag>").exitOverride();
  refuseRewrittenPaths(command.configureOutput({ writeErr: () => undefined }), env);
  command.parse(words, { from: "user" });
}

test("in Git Bash, a path that became a drive is refused too", () => {
  expect(() => parse({ MSYSTEM: "MINGW64" }, "--tag", "A:/b")).toThrow(ADVICE);
});

test.each([
  ["a file", { MSYSTEM: "MINGW64" }, "--file", REWRITTEN],
  ["a tag that the user has protected", { MSYSTEM: "MINGW64", MSYS_NO_PATHCONV: "1" }, "--tag", "A:/b"],
  ["a tag in another shell", {}, "--tag", "A:/b"],
])("%s is accepted", (_what, env, option, value) => {
  expect(() => parse(env, option, value)).not.toThrow();
});
