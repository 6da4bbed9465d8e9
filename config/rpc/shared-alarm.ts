// A Durable Object's only alarm, shared by the object's own work and by calls that wait for a new chain
// (call-depth.ts). Invariant: while the work is due or running, the platform has an alarm set or a handler running, and
// so repeats the work after a crash. The platform runs one handler at a time. So a handler whose work is still running
// returns when calls need an alarm, and the next handler waits for that work instead.

import { addMillis, type EpochMillis, epochMillis, millis } from "../runtime/units.ts";

export interface AlarmPorts {
  now(): EpochMillis;
  /** Sets the platform's alarm, replacing an earlier one. */
  setAlarm(at: EpochMillis): void;
  /** The object's own work. It may run early, and must be harmless if there is nothing to do. */
  work(): Promise<void>;
}

export class SharedAlarm {
  readonly #ports: AlarmPorts;
  /** When the work is due. An earlier instance may have set an alarm for it, so the first alarm runs it. */
  #dueAt: EpochMillis | undefined = epochMillis(0);
  /** The platform's alarm is set for waiting calls. */
  #isBorrowed = false;
  /** Work whose end no handler has seen. */
  #running: Promise<void> | undefined;
  #endHandler = (): void => undefined;

  constructor(ports: AlarmPorts) {
    this.#ports = ports;
  }

  /** Has the work run at `at` or soon after, replacing an earlier time. */
  set(at: EpochMillis): void {
    this.#dueAt = at;
    if (!this.#isBorrowed) this.#ports.setAlarm(at);
  }

  /** Has the alarm fire now, without changing when the work runs. */
  borrow(): void {
    if (this.#isBorrowed) return;
    this.#isBorrowed = true;
    // The clock may still show the time of the running alarm, and setting that again would change nothing.
    this.#ports.setAlarm(addMillis(this.#ports.now(), millis(1)));
    this.#endHandler();
  }

  /** The platform's handler. Rejects if the work does, so that the platform retries it. */
  async fired(): Promise<void> {
    const dueAt = this.#dueAt;
    const isDue = !this.#isBorrowed || (dueAt !== undefined && dueAt <= this.#ports.now());
    this.#isBorrowed = false;
    const interrupted = new Promise<void>((resolve) => {
      this.#endHandler = resolve;
    });
    if (isDue) this.#start();
    else if (dueAt !== undefined) this.#ports.setAlarm(dueAt);
    const running = this.#running;
    if (running === undefined) return;
    const ended = running.then(
      () => undefined,
      () => undefined,
    );
    await Promise.race([ended, interrupted]);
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
