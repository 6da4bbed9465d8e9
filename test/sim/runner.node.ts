// Runs the simulator's jobs in a process of their own (jobs.node.ts), one at a time. A crash fails only its job, and the
// next job starts a new process. **Decided: no worker threads.** V8 sometimes ends the whole process when threads that
// compile much code start and stop ("Check failed: jit_page.has_value()").
// A seed's real time is limited from here, because a process in an endless loop runs no timer of its own.

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { SmallCase } from "./cases.ts";
import type { Exploration } from "./interleavings.ts";
import type { Batch, Hunt, Job, Outcome, SeedBegins } from "./jobs.node.ts";

const SCRIPT = fileURLToPath(new URL("./jobs.node.ts", import.meta.url));

/** Nearly all objects of a run die with it, so a young generation that holds a whole run saves most collections. */
const V8_FLAGS = ["--min-semi-space-size=64", "--max-semi-space-size=64"];

/** A seed computes for a few seconds at most. But the release gate gives it only the time that other tests leave. */
export const SEED_LIMIT_SECONDS = 600;

export class Runner {
  readonly #limitSeconds: number;
  #child: ChildProcess | undefined;

  constructor(limitSeconds = SEED_LIMIT_SECONDS) {
    this.#limitSeconds = limitSeconds;
  }

  /** Runs seeds until one has a finding, or exceeds the limit. Rejects with what the process wrote if it crashes. */
  seeds(batch: Batch, mutant?: Hunt): Promise<Outcome> {
    return this.#run({ kind: "seeds", batch, mutant });
  }

  /** Tries orders until one has a finding. Rejects like `seeds`. */
  orders(small: SmallCase, mutant?: Hunt): Promise<Exploration> {
    return this.#run({ kind: "orders", small, mutant });
  }

  /** Lets the process end. */
  close(): void {
    if (this.#child?.connected) this.#child.disconnect();
  }

  #run<Result>(job: Job): Promise<Result> {
    if (!this.#child?.connected) {
      const stdio = ["ignore", "inherit", "pipe", "ipc"] as const;
      this.#child = fork(SCRIPT, { execArgv: V8_FLAGS, serialization: "advanced", stdio: [...stdio] });
    }
    const child = this.#child;
    return new Promise((resolve, reject) => {
      let written = "";
      const write = (text: Buffer): void => {
        written += text;
      };
      let deadline: NodeJS.Timeout | undefined;
      const stopListening = (): void => {
        clearTimeout(deadline);
        child.off("close", crash).off("message", receive).stderr?.off("data", write);
      };
      const crash = (code: number | null, signal: string | null): void => {
        stopListening();
        reject(new Error(`the simulator ended with ${signal ?? code} in ${JSON.stringify(job)}: ${written}`));
      };
      const giveUp = (seed: number): void => {
        stopListening();
        child.kill("SIGKILL");
        this.#child = undefined;
        const failed = { seed, check: "never-ends", detail: `it still ran after ${this.#limitSeconds} s` } as const;
        resolve({ runs: 0, events: 0, requests: 0, purges: 0, edge: {}, failed } satisfies Outcome as Result);
      };
      const receive = (message: SeedBegins | object): void => {
        clearTimeout(deadline);
        if ("begins" in message) deadline = setTimeout(giveUp, 1_000 * this.#limitSeconds, message.begins);
        else {
          stopListening();
          resolve(message as Result);
        }
      };
      child.stderr?.on("data", write);
      child.once("close", crash).on("message", receive);
      child.send(job);
    });
  }
}
