// Prepares `wrangler dev`, as part of its build command: Meridian's secrets if nobody has given them (dev-vars.node.ts),
// and the example origin if the configuration uses it. Other wrangler commands need neither.

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { printable } from "../../../config/runtime/text/printable.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { moduleFile, shown } from "../../package/locations.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import { appendLines } from "../state/append-lines.node.ts";
import { listProcesses } from "../supervision/processes.node.ts";
import { devSecrets, hasOnlyOwnSecrets, writeDevVars } from "./dev-vars.node.ts";
import { isExampleOrigin } from "./effective-config.ts";
import { isFree } from "./free-ports.node.ts";
import { DEFAULT_FRONT_DOOR, portPlan } from "./ports.ts";

const EXAMPLE_ORIGIN = moduleFile("origin/example/main.node.ts");

const say = (line: string): void => console.log(printable(line));

/** Keeps wrangler's secrets and state out of git, by adding the lines that the folder's .gitignore lacks. */
export function ignoreWranglerFiles(folder: string): void {
  const file = join(folder, ".gitignore");
  const rules = existsSync(file) ? readTextLeniently(file) : "";
  const names = rules.split("\n").map((line) => line.trim().replaceAll(/^\/|[/*]$/g, ""));
  const missing = [".dev.vars", ".wrangler"].filter((name) => !names.includes(name));
  // The call is needed even if no line is missing: it converts a UTF-16 file, which git cannot read.
  if (appendLines(file, missing) === "converted") say(`saved ${shown(file)} as UTF-8, because git cannot read UTF-16`);
  if (missing.length > 0) say(`added ${missing.join(" and ")} to ${shown(file)}`);
}

/**
 * Starts the example origin for as long as wrangler runs. If its port is taken, a local run has probably started it.
 */
async function startExampleOrigin(): Promise<void> {
  const { exampleOrigin: port, exampleCopy } = portPlan(DEFAULT_FRONT_DOOR);
  const wrangler = await findWrangler();
  if (!(await isFree(port)) || !(await isFree(exampleCopy))) return;
  if (wrangler === undefined) {
    return say(`start the example origin:  node "${EXAMPLE_ORIGIN}" --copy-port ${exampleCopy}`);
  }
  const words = [EXAMPLE_ORIGIN, "--port", `${port}`, "--copy-port", `${exampleCopy}`, "--until", `${wrangler}`];
  spawn(process.execPath, words, { stdio: "ignore" }).unref();
  say(`example origin on http://127.0.0.1:${port}`);
}

/** The nearest ancestor of this process that is wrangler. */
async function findWrangler(): Promise<number | undefined> {
  const processes = new Map((await listProcesses()).map((one) => [one.pid, one]));
  let current = processes.get(process.ppid);
  while (current !== undefined && !current.command.includes("wrangler-dist/cli.js")) {
    current = processes.get(current.parent);
  }
  return current?.pid;
}

export async function prepareWranglerDev(config: Config): Promise<void> {
  const folder = dirname(wranglerFile());
  ignoreWranglerFiles(folder);
  // Without this folder, wrangler keeps its caches in node_modules.
  await mkdir(join(folder, ".wrangler", "cache"), { recursive: true });
  if ((process.env.MERIDIAN_DEV_SECRETS ?? process.env.CLUSTER_KEY) === undefined) {
    await writeDevVars(folder, await devSecrets(say));
    if (hasOnlyOwnSecrets(folder) && existsSync(join(folder, ".env")))
      say("wrangler reads no .env beside .dev.vars, which has Meridian's secrets. Use: npx meridian wrangler dev");
  }
  if (Object.values(config.origins).some(isExampleOrigin)) await startExampleOrigin();
  say("control API and dashboard: host control.localhost, same port as the CDN; admin token: .meridian/token");
}
