// Supervises one process of the local run: restarts it when it exits by itself, as restart-policy.ts decides. It is
// independent of the process's kind. A pause never delays the end of a run, since `stop` cancels it.

import { performance } from "node:perf_hooks";
import { millis } from "../../../config/runtime/units.ts";
import { type Occurrence, STOPPED, type Supervision, type SupervisionEvent, supervise } from "./restart-policy.ts";

/** A supervised process's operations. `start` and `stop` wait for each other, and `stop` may be called at any time. */
export interface Child {
  /** Name for messages: `region weur`. */
  readonly name: string;
  /** Rejects if the process does not start. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

export class Supervised {
  readonly #child: Child;
  readonly #hear: (event: SupervisionEvent) => void;
  #state: Supervision = STOPPED;
  #timer: NodeJS.Timeout | undefined;

  constructor(child: Child, hear: (event: SupervisionEvent) => void) {
    this.#child = child;
    this.#hear = hear;
  }

  get state(): Supervision["kind"] {
    return this.#state.kind;
  }

  /** Starts the process on request. A failure rejects, and is not retried, since the caller is waiting. */
  async start(): Promise<void> {
    this.#enter("start-wanted");
    try {
      await this.#child.start();
    } catch (error) {
      this.#enter("stop-wanted");
      throw error;
    }
    this.#enter("started");
  }

  /** Stops the process on request, so it is not restarted. */
  async stop(): Promise<void> {
    this.#enter("stop-wanted");
    await this.#child.stop();
  }

  lost(why: string): void {
    const before = this.#state;
    this.#enter("lost");
    const after = this.#state;
    if (after === before) return;
    if (after.kind === "failed") this.#hear({ kind: "failed", why, losses: after.losses });
    if (after.kind !== "waiting") return;
    this.#hear({ kind: "lost", why, pause: after.pause });
    this.#timer = setTimeout(() => void this.#startAgain(), after.pause);
  }

  async #startAgain(): Promise<void> {
    this.#enter("due");
    if (this.#state.kind !== "starting") return;
    try {
      await this.#child.start();
    } catch (error) {
      // Clean up after a failed start before the next one.
      await this.#child.stop();
      this.lost((error as Error).message);
      return;
    }
    // If `stop` was called meanwhile, it waits for this start and then ends the process.
    if (this.#state.kind !== "starting") return;
    this.#enter("started");
    this.#hear({ kind: "restarted" });
  }

  #enter(occurrence: Occurrence): void {
    const before = this.#state;
    this.#state = supervise(before, occurrence, millis(performance.now()));
    if (this.#state !== before) clearTimeout(this.#timer);
  }
}
