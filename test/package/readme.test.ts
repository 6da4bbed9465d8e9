// Follows README.md in a copy of the checkout, on other ports and against the stand-in for Cloudflare. A command of a
// `console` block must print the lines that follow it, in their order. There, "..." stands for any text.
// The tests run in order. install.test.ts runs the README's `npm install`.

import { cpSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { COUNT_ENTRIES_MILLIS } from "../../control-plane/hub/receipts/purged-entry-counts.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import type { Program } from "../sites/program.node.ts";
import { filePaths, ROOT } from "../tidy/source-tree.ts";
import { StandInNetwork } from "./cloudflare/network.node.ts";
import { makeScratch, Project, withoutNpx } from "./project.node.ts";
import { atTerminal } from "./pseudo-terminal.node.ts";

const port = await freeFrontDoor();
const readme = readFileSync(`${ROOT}README.md`, "utf8")
  .replaceAll(":8787", `:${port}`)
  .replaceAll(":8786", `:${port - 1}`)
  .replaceAll(/\\\n +/g, "")
  // Which places are slower depends on the machine's load.
  .replace(/^Slower with Meridian: .*/m, "...")
  .replace("$ npx meridian latency", "$& --samples 3");
const steps = [...readme.matchAll(/^```console\n(.*?)^```/gms)]
  .flatMap(([, block = ""]) => block.split(/^\$ /m).slice(1))
  .map((step) => step.trim().split("\n"))
  .map(([command = "", ...lines]) => ({ command, lines }));

const scratch = makeScratch();
const clone = new Project(join(scratch, "meridian"));
const network = new StandInNetwork();
let localRun: Program | undefined;

beforeAll(async () => {
  for (const path of filePaths()) cpSync(ROOT + path, join(clone.folder, path));
  symlinkSync(`${ROOT}node_modules`, join(clone.folder, "node_modules"));
  // npx records each clone in npm's cache.
  clone.variables = { ...(await network.start(scratch)), npm_config_cache: join(scratch, "npm") };
  // No command may run unless connections are redirected. This name exists nowhere else.
  await clone.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  Object.assign(network.account, { plan: "free", hasZones: false });
});
afterAll(async () => {
  await localRun?.stop();
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** The README's text that matches. Throws if there is none. */
function quote(pattern: RegExp): string {
  const [text] = pattern.exec(readme) ?? [];
  if (text === undefined) throw new Error(`the README has nothing like ${pattern}`);
  return text;
}

/** Without what differs from run to run: times, a receipt's id, which tier has a hit, and where lines wrap. */
const general = (text: string): string =>
  text
    .replaceAll(/\s+/g, " ")
    .replaceAll(/ttl=\d+|[\d.,]+ ms\b|\w+\.\w{12}\.\d+/g, "N")
    .replace("meridian-edge;hit", "meridian-shard;hit");

/** Matches an output that has these lines. */
function patternOf(lines: readonly string[]): RegExp {
  const parts = lines.flatMap((line) => general(line).split("...")).filter((part) => part !== "");
  return new RegExp(parts.map((part) => part.replaceAll(/[^\w ]/g, "\\$&")).join(".*"));
}

/** Runs a command in the clone, and returns its output. Those of the trial ask first, and get a yes. */
async function outputOf(command: string): Promise<string> {
  if (!command.includes("--trial")) return general(await clone.run("sh -c", command));
  const { shown, code } = await atTerminal(clone, command, "yes");
  expect(code, shown).toBe(0);
  return general(shown);
}

test("the README shows the output of a visit, both purges, a measurement and a dry run", () => {
  expect(steps.filter(({ lines }) => !patternOf(lines).test(""))).toHaveLength(5);
});

test("npm start runs the shop behind five regions", async () => {
  const started = clone.start(`${quote(/^npm start/m)} -- --port ${port}`);
  localRun = started;
  await started.until(() => started.output().includes("Meridian is ready"));
  expect(started.output()).toContain("starting 5 regions");
});

test.each(steps)("$command", async ({ command, lines }) => {
  expect(await outputOf(command)).toMatch(patternOf(lines));
  // A purge that follows another sooner gets no count of the entries that it removed.
  if (command.includes("purge")) await sleep(COUNT_ENTRIES_MILLIS);
});

test("each purge has removed something, so that no screen warns of it", async () => {
  const removed = async (): Promise<readonly number[]> => {
    const list = await clone.run("npx meridian purge list");
    return [...list.matchAll(/ (\d+) +admin /g)].map(([, entries]) => Number(entries));
  };
  await expect.poll(async () => (await removed()).map((entries) => entries > 0)).toEqual([true, true]);
});

test("the trial prints its addresses, and a command that removes it", async () => {
  const removal = "npx meridian undeploy --trial";
  const lines = [
    "The site: https://meridian-trial.team.workers.dev",
    "The dashboard: https://meridian-trial-control.team.workers.dev",
    `To remove: ${removal}`,
  ];
  expect(network.account.workers.size, "Workers after the dry run").toBe(0);
  expect(await outputOf(quote(/npx meridian deploy --trial/))).toMatch(patternOf(lines));
  expect(network.account.workers.size).toBe(2);
  await outputOf(removal);
  expect([network.account.workers.size, network.account.unknownCalls]).toEqual([0, []]);
});

test("init writes a site's configuration, and the shorter one builds in its place", async () => {
  const site = new Project(join(scratch, "my site"));
  await site.copyFrom(inject("installation"));
  site.variables = clone.variables;
  expect(await site.run(withoutNpx(quote(/^npx meridian init.*/m)))).toContain("Wrote meridian.config.ts");
  site.write("meridian.config.ts", quote(/(?<=^```ts\n).*?(?=^```)/ms));
  await site.run(withoutNpx("npx meridian build"));
});
