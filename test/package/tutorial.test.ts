// Follows docs/guide/tutorial.md with the installed package, outside the checkout. A `js` block is saved under the name in its
// first line. A command of a `console` block must print the lines that follow it, in their order. A `diff` block
// adds lines to the configuration.

import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { type Program, run } from "../sites/program.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project } from "./project.node.ts";

const port = await freeFrontDoor();
const tutorial = readFileSync(`${ROOT}docs/guide/tutorial.md`, "utf8")
  .replaceAll(/\b8787\b/g, `${port}`)
  .replaceAll(/\b3000\b/g, `${port + 12}`)
  .replace("$ npx meridian up", `$& --watch --port ${port}`);
const blocks = (kind: string): string[] =>
  [...tutorial.matchAll(new RegExp(`^\`\`\`(?:${kind})\n(.*?)^\`\`\``, "gms"))].map(([, text = ""]) => text);
const steps = blocks("console|diff")
  .flatMap((block) => block.split(/^\$ /m).filter((step) => step !== ""))
  .map((step) => step.trim().split("\n"))
  .map(([command = "", ...lines]) => ({ command, lines: lines.filter((line) => line !== "...") }));

const scratch = makeScratch();
const project = new Project(join(scratch, "tea shop"));
const servers: Program[] = [];

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  for (const file of blocks("js")) project.write(/^\/\/ (.+)/.exec(file)?.[1] ?? "", file);
});
afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  rmSync(scratch, { recursive: true, force: true });
});

/** Without what differs from run to run: times, a receipt's id, and which tier of a region has a hit. */
const general = (line: string): string =>
  line
    .replaceAll(/ttl=\d+|[\d.,]+ ?m?s\b|\.\w{12}\.\d+/g, "N")
    .replace(/meridian-edge;hit/, "meridian-shard;hit")
    .replace(/;detail=(?:confirmed|store)/, "")
    .replaceAll(/\s+/g, " ")
    .trim();

/** The printed lines that the tutorial shows too. */
function shownOf(printed: string, lines: readonly string[]): string[] {
  const shown = new Set(lines.map(general));
  return printed
    .split("\n")
    .map(general)
    .filter((line) => shown.has(line));
}

test("the tutorial has its steps", () => {
  expect(steps.length).toBeGreaterThan(10);
});

test.each(steps)("$command", async ({ command, lines }) => {
  const expected = lines.map(general);
  const printed = async () => shownOf(await project.run("sh -c", command), lines);
  if (/^node site|^npx meridian up/.test(command)) {
    const server = project.start("sh -c", `exec ${command}`);
    servers.push(server);
    await server.until(() => shownOf(server.output(), lines).length === lines.length);
  } else if (lines[0]?.startsWith("+")) {
    const edited = [command, ...lines.map((line) => line.slice(1))].join("\n");
    project.write("meridian.config.ts", project.read("meridian.config.ts").replace(command, edited));
    const up = servers.at(-1) as Program;
    await up.until(() => up.output().includes("meridian.config.ts: "));
    expect(up.output()).toContain("meridian.config.ts: changed routes.cart");
  } else if (lines.some((line) => line.includes("meridian-shard;hit"))) {
    // A reader takes longer to type the second request than the CDN takes to cache the page.
    await expect.poll(printed).toEqual(expected);
  } else {
    const output = await project.run("sh -c", command);
    expect(shownOf(output, lines), output).toEqual(expected);
  }
});

test("its test passes with vitest too, and fails without the purge", async () => {
  const file = project.read("cache.test.mjs").replace('"node:test"', '"vitest"');
  const vitest = () =>
    run(process.execPath, [`${ROOT}node_modules/vitest/vitest.mjs`, "run"], {
      cwd: project.folder,
      env: { NO_COLOR: "1" },
    });
  project.write("cache.test.mjs", file);
  expect(await vitest()).toMatch(/Tests +1 passed/);
  project.write("cache.test.mjs", file.replace(/.*cdn\.purge.*/, ""));
  await expect(vitest()).rejects.toThrow("Tea costs");
});

test("the types of meridian/test find mistakes", async () => {
  project.write(
    "use.mts",
    `import { startCdn } from "meridian/test";
    await using cdn = await startCdn({ regions: ["weur"] });
    const response: Response = await cdn.fetch("/", { from: "JP", method: "HEAD" });
    await using outage = await cdn.chaos("origin-down");
    await cdn.originRequests("/", { since: await cdn.mark() });
    await startCdn({ origin: async ({ api, token }) => console.log(api.length, token.length) });
    // @ts-expect-error: seconds are a number
    await cdn.advance("1h");
    // @ts-expect-error: no such outcome
    (await cdn.fetch("/")).cache.outcome === "hot";
    // @ts-expect-error: no such region
    startCdn({ regions: ["europe"] });`,
  );
  const options = "--noEmit --strict --skipLibCheck --module nodenext --target esnext use.mts";
  await run(process.execPath, [`${ROOT}node_modules/typescript/bin/tsc`, ...options.split(" ")], {
    cwd: project.folder,
  });
});
