// Shares a Durable Object's only alarm between its scheduled work and outgoing calls that need an alarm to reset their
// depth (call-depth.ts). Invariant: while the work is due or running, an alarm is set or a handler is running, so the
// platform repeats the work after a crash. The platform runs one handler at a time. So when calls need an alarm, the
// running handler returns early, and the next one waits for the unfinished work.

import { addMillis, type EpochMillis, epochMillis, millis } from "../runtime/units.ts";

export interface AlarmPorts {
  now(): EpochMillis;
  /** Sets the platform's alarm, replacing an earlier one. */
  setAlarm(at: EpochMillis): void;
  /** The object's scheduled task. It may run early, and must be harmless if there is nothing to do. */
  work(): Promise<void>;
}

export class SharedAlarm {
  readonly #ports: AlarmPorts;
  /** When `work` is due. Initially that is at once, because an earlier instance may have scheduled it. */
  #dueAt: EpochMillis | undefined = epochMillis(0);
  /** Whether the alarm is set to reset the call depth (call-depth.ts) rather than for `work`. */
  #isBorrowed = false;
  /** The work in progress, until an alarm handler has seen it finish. */
  #running: Promise<void> | undefined;
  #endHandler = (): void => undefined;

  constructor(ports: AlarmPorts) {
    this.#ports = ports;
  }

  /** Schedules the work for `at` or soon after. Replaces any time set before. */
  set(at: EpochMillis): void {
    this.#dueAt = at;
    if (!this.#isBorrowed) this.#ports.setAlarm(at);
  }

  /**
   * Fires the alarm at once, in order to start a new chain of nested calls (call-depth.ts). The object's scheduled task
   * keeps its due time.
   */
  borrow(): void {
    if (this.#isBorrowed) return;
    this.#isBorrowed = true;
    // Add a millisecond: setting the time of the alarm that is running would have no effect.
    this.#ports.setAlarm(addMillis(this.#ports.now(), millis(1)));
    this.#endHandler();
  }

  /** Handles the alarm. Rejects if the work does, so that the platform retries it. */
  async fired(): Promise<void> {
    const dueAt = this.#dueAt;
    const isDue = !this.#isBorrowed || (dueAt !== undefined && dueAt <= this.#ports.now());
    this.#isBorrowed = false;
    const interrupted = Promise.withResolvers<void>();
    this.#endHandler = interrupted.resolve;
    if (isDue) this.#start();
    else if (dueAt !== undefined) this.#ports.setAlarm(dueAt);
    const running = this.#running;
    if (running === undefined) return;
    await Promise.race([Promise.allSettled([running]), interrupted.promise]);
    if (this.#isBorrowed) return;
    this.#running = undefined;
    return running;
  }

  /** Starts the work, after any that is still running. */
  #start(): void {
    this.#dueAt = undefined;
    const work = (): Promise<void> => this.#ports.work();
    this.#running = this.#running?.then(work, work) ?? work();
  }
}
