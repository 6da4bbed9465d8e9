// Runs the example origin as a separate process: starts it, waits until it listens, stops it, and reports if it exits
// by itself. It exits when the launcher is gone, because the channel between the two then closes.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { COMPILE_CACHE, moduleFile } from "../package/locations.node.ts";
import { becomesFree, PortInUse } from "./prepare/free-ports.node.ts";
import { openLog } from "./state/log-file.node.ts";
import type { Child } from "./supervision/supervised.node.ts";

const MAIN = moduleFile("origin/example/main.node.ts");

/** The ports of the example shop's two servers. */
interface ExamplePorts {
  readonly port: number;
  readonly copyPort: number;
}

/** The example origin's process; its output is in its log file. */
export class ExampleOrigin implements Child {
  readonly name = "the example origin";
  readonly url: string;
  readonly #ports: ExamplePorts;
  readonly #logFile: string;
  readonly #onLost: (why: string) => void;
  #child: ChildProcess | undefined;

  constructor(ports: ExamplePorts, logFile: string, onLost: (why: string) => void) {
    this.url = `http://127.0.0.1:${ports.port}`;
    this.#ports = ports;
    this.#logFile = logFile;
    this.#onLost = onLost;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Rejects when the process ends before it listens. */
  async start(): Promise<void> {
    const { port, copyPort } = this.#ports;
    for (const own of [port, copyPort]) if (!(await becomesFree(own))) throw new PortInUse(own, "example origin");
    const child = this.#spawn();
    this.#child = child;
    const ended = once(child, "exit");
    const state = await Promise.race([once(child, "message").then(() => "listening"), ended.then(() => "ended")]);
    if (state === "ended") {
      this.#child = undefined;
      throw new Error(`the example origin did not start on port ${port}: see ${this.#logFile}`);
    }
    void ended.then(() => {
      // `stop` clears `#child` first, so a mismatch means that the exit was intended.
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#onLost(`its process exited; see ${this.#logFile}`);
    });
  }

  async stop(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || hasEnded(child)) return;
    const ended = once(child, "exit");
    child.kill("SIGTERM");
    // The process gets only a second, because open downloads would delay its exit until they end.
    await Promise.race([ended, sleep(1000, undefined, { ref: false })]);
    if (!hasEnded(child)) child.kill("SIGKILL");
    await ended;
  }

  #spawn(): ChildProcess {
    const { port, copyPort } = this.#ports;
    // If the log cannot be opened, as on a full disk, the origin runs without it.
    const log = openLog(this.#logFile)?.descriptor;
    const output = log ?? "ignore";
    const child = spawn(process.execPath, [MAIN, "--port", `${port}`, "--copy-port", `${copyPort}`], {
      stdio: ["ignore", output, output, "ipc"],
      env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...process.env },
    });
    if (log !== undefined) closeSync(log);
    return child;
  }
}

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;
