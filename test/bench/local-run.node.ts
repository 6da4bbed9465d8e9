// Starts `meridian up` as a user does, in a process tree of its own, so that a benchmark can measure all of its
// processes and none of its own work. The measurements read /proc, so they need Linux.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { type PortPlan, portPlan } from "../../control-plane/local/prepare/ports.ts";
import { StateFolder } from "../../control-plane/local/state/state-folder.node.ts";
import { listProcesses, type Process } from "../../control-plane/local/supervision/processes.node.ts";
import { moduleFile } from "../../control-plane/package/locations.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";

export interface LocalRun {
  readonly ports: PortPlan;
  readonly configFile: string;
  /** The admin token. */
  readonly token: string;
  /** The launcher, and the processes that it has started and that are still running. */
  readonly processes: readonly Process[];
  stop(): Promise<void>;
}

/** Which checkout's code runs, and where the search for free ports begins. */
export interface Placement {
  readonly checkout?: string | undefined;
  readonly firstPort?: number | undefined;
}

const MAIN = "control-plane/cli/main.node.ts";

/** A configuration as a file of this name has it. */
export const configText = (input: ConfigInput, name: string): string =>
  name.endsWith(".json")
    ? JSON.stringify(input)
    : `import { defineConfig } from "meridian";\nexport default defineConfig(${JSON.stringify(input)});\n`;

/** Starts a run with these options of `up`, and with the example's configuration unless there is an `input`. */
export async function startLocalRun(
  options: readonly string[],
  input?: ConfigInput,
  name = "config.json",
  { checkout, firstPort = 19_420 }: Placement = {},
): Promise<LocalRun> {
  if (process.platform !== "linux") throw new Error("this benchmark needs Linux");
  const folder = await mkdtemp(join(tmpdir(), "meridian-bench-"));
  const ports = portPlan(await freeFrontDoor(firstPort));
  const config = input === undefined ? moduleFile("config/example.config.ts") : join(folder, name);
  if (input !== undefined) await writeFile(config, configText(input, name));
  const state = join(folder, "state");
  const own = ["--port", `${ports.frontDoor}`, "--state", state, "--config", config];
  const main = checkout === undefined ? moduleFile(MAIN) : join(checkout, MAIN);
  const launcher = spawn(process.execPath, [main, "up", ...own, ...options], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(launcher, "exit");
  const kill = (): boolean => launcher.kill();
  process.once("exit", kill);
  launcher.once("exit", () => process.off("exit", kill));
  await new Promise<void>((resolve, reject) => {
    createInterface(launcher.stdout).on("line", (line) => line.includes("Meridian is ready") && resolve());
    void ended.then(() => reject(new Error("the local run did not start")));
  });
  return {
    ports,
    configFile: config,
    token: await new StateFolder(state).token(),
    processes: (await listProcesses()).filter(({ pid, parent }) => pid === launcher.pid || parent === launcher.pid),
    async stop() {
      launcher.kill();
      await ended;
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Whether a process is a region's. */
export const isRuntime = ({ command }: Process): boolean => /workerd\S* serve/.test(command);

/** The processor time of these processes so far. Node runs the doors and the links. */
export function cpuMicrosByProgram(processes: readonly Process[]): Record<"workerd" | "Node", number> {
  const micros = { workerd: 0, Node: 0 };
  for (const one of processes) micros[isRuntime(one) ? "workerd" : "Node"] += cpuMicrosOf(one.pid) ?? 0;
  return micros;
}
