// Runs the simulator's jobs in a process of their own (jobs.node.ts), one at a time. A crash fails only its job, and the
// next job starts a new process. **Decided: no worker threads.** V8 sometimes ends the whole process when threads that
// compile much code start and stop ("Check failed: jit_page.has_value()").

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { SmallCase } from "./cases.ts";
import type { Exploration } from "./interleavings.ts";
import type { Batch, Hunt, Job, Outcome } from "./jobs.node.ts";

const SCRIPT = fileURLToPath(new URL("./jobs.node.ts", import.meta.url));

/** Nearly all objects of a run die with it, so a young generation that holds a whole run saves most collections. */
const V8_FLAGS = ["--min-semi-space-size=64", "--max-semi-space-size=64"];

export class Runner {
  #child: ChildProcess | undefined;

  /** Runs seeds until one has a finding. Rejects with what the process wrote if it crashes. */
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
      const crash = (code: number | null, signal: string | null): void =>
        reject(new Error(`the simulator ended with ${signal ?? code} in ${JSON.stringify(job)}: ${written}`));
      child.stderr?.on("data", write);
      child.once("close", crash).once("message", (result) => {
        child.off("close", crash).stderr?.off("data", write);
        resolve(result as Result);
      });
      child.send(job);
    });
  }
}
