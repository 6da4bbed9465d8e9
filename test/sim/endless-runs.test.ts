// Every simulated run ends. One that would not is a finding, and `npm run simulate` names its seed and fails.

import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { simulatorWith } from "./bundle.node.ts";
import { MAX_EVENTS_AT_ONCE } from "./checks/progress.ts";
import type { Step } from "./plan.ts";

const { planOf, simulate } = await simulatorWith(undefined);

test("a run ends although rounding leaves a hub's clock a millisecond short of its alarm", async () => {
  const plan = planOf(583_034_326, "webhooks");
  expect((await simulate(plan)).findings).toEqual([]);
});

test("a hub that wakes many times a second ends the run with a finding", async () => {
  const plan = planOf(1, "quiet-repairs");
  // These hubs' pauses of a minute last 60 ms.
  const regions = plan.regions.map((one) => ({ ...one, clocks: { ...one.clocks, hub: { skew: 0, drift: 999 } } }));
  const { findings } = await simulate({ ...plan, regions });
  expect(findings.at(-1)?.check).toBe("too-many-alarms");
});

test("time that stands still ends the run with a finding", async () => {
  const steps = Array.from({ length: 2 * MAX_EVENTS_AT_ONCE }, (): Step => ({ at: 5_000, kind: "drop", object: 0 }));
  const { findings, events } = await simulate({ ...planOf(1, "quiet-repairs"), steps });
  expect(findings.map(({ check }) => check)).toEqual(["time-stands-still"]);
  expect(events).toBeLessThan(steps.length);
});

test.each([
  ["loops without yielding", "loop", "--first 8 --seeds 3 --limit 1"],
  ["loops through promises", "promises", "--seed 8 --limit 1"],
  // The limit is far above what the seed before it takes.
  ["waits for ever, after a seed that ends", "waiting", "--first 7 --seeds 3 --limit 15"],
])("the command names a seed that %s, and fails", { timeout: 120_000 }, (_, fault, flags) => {
  const command = fileURLToPath(new URL("./simulate.node.ts", import.meta.url));
  const NODE_OPTIONS = `--import ${new URL("./endless-seed.node.ts", import.meta.url)}`;
  const { status, stdout } = spawnSync(process.execPath, [command, "--family", "webhooks", ...flags.split(" ")], {
    env: { ...process.env, NODE_OPTIONS, ENDLESS_SEED: "8", ENDLESS_BY: fault },
    encoding: "utf8",
    timeout: 100_000,
  });
  expect(stdout).toContain("Seed 8 does not end");
  expect(status).toBe(1);
});

test.each([
  ["--help", 0, "stdout", "--seeds N"],
  ["--seedz 3", 2, "stderr", "Unknown option '--seedz'"],
  ["--seeds many", 2, "stderr", "--seeds takes a whole number, not many"],
] as const)("the command with %s exits with %i and no stack trace", { timeout: 60_000 }, (flags, status, to, text) => {
  const command = fileURLToPath(new URL("./simulate.node.ts", import.meta.url));
  const run = spawnSync(process.execPath, [command, ...flags.split(" ")], { encoding: "utf8" });
  expect(run).toMatchObject({ status, [to]: expect.stringContaining(text) });
  expect(run.stderr).not.toMatch(/^ +at /m);
});
