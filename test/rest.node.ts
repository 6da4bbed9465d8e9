// `npm run test:rest`: every test that `npm test` leaves out. The scenarios run one at a time and often wait, so other
// tests run beside them: the alerts, which wait for Prometheus, and the simulator, which only computes. The simulator
// has the lowest priority, so that the scenarios hardly notice it. The last line counts the tests of all three.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { closingLine, type Tally, tallyOf } from "./closing-line.ts";

const CONFIG = fileURLToPath(new URL("./vitest.config.ts", import.meta.url));
const VITEST = fileURLToPath(new URL("../node_modules/.bin/vitest", import.meta.url));
const LOWEST = ["nice", "-n", "19"];

/** Runs projects one after the other, and prints their output line by line except for the closing line. */
async function run(
  projects: readonly string[],
  prefix: readonly string[] = [],
): Promise<{ readonly code: number; readonly tally: Tally }> {
  const selection = projects.flatMap((project) => ["--project", project]);
  const [command = "", ...parameters] = [...prefix, VITEST, "run", "--config", CONFIG, ...selection];
  const child = spawn(command, parameters, {
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, ...(process.stdout.isTTY && { FORCE_COLOR: "1" }) },
  });
  const closed = once(child, "close") as Promise<[code: number | null]>;
  // Stays if the run ends without a closing line.
  let tally: Tally = { passed: 0, failed: 1, skipped: 0 };
  for await (const line of createInterface({ input: child.stdout })) {
    const counted = tallyOf(line);
    if (counted === undefined) console.log(line);
    else tally = counted;
  }
  const [code] = await closed;
  return { code: code ?? 1, tally };
}

const runs = await Promise.all([run(["scenario", "platform"]), run(["alerts"]), run(["proof"], LOWEST)]);
const sum = (kind: keyof Tally): number => runs.reduce((total, { tally }) => total + tally[kind], 0);
console.log(closingLine({ passed: sum("passed"), failed: sum("failed"), skipped: sum("skipped") }));
process.exitCode = Math.max(...runs.map(({ code }) => code));
