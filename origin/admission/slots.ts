// Lets requests wait for the gate's decisions: a promise for each request, one timer for the queue, and a way to
// cancel. It decides nothing itself. Invariant: an admitted request returns its slot exactly once.

import { between, millis } from "../../config/runtime/units.ts";
import type { CancelSignal, OriginPorts } from "../ports.ts";
import { Gate, type GateEvent, type GateLimits, type Rank, type Share } from "./gate.ts";

export type SlotOutcome =
  /** `leave` returns the slot, and `release` only some of its shares. */
  | { readonly kind: "admitted"; readonly leave: () => void; readonly release: (shares: readonly Share[]) => void }
  | { readonly kind: "cancelled" | "queue-full" | "queue-timeout" };

/** A request that has asked for a slot. */
export interface Place {
  readonly outcome: Promise<SlotOutcome>;
  /** Whether the gate has not decided at once. */
  readonly isWaiting: boolean;
  /** Cancels the request, unless the gate has decided. */
  readonly withdraw: () => void;
}

export class Slots {
  readonly #gate: Gate;
  readonly #ports: Pick<OriginPorts<never, never>, "now" | "after" | "count">;
  readonly #waiters = new Map<number, (decided: SlotOutcome["kind"]) => void>();
  #lastId = 0;
  #cancelWake: (() => void) | undefined;

  constructor(limits: GateLimits, ports: Pick<OriginPorts<never, never>, "now" | "after" | "count">) {
    this.#gate = new Gate(limits);
    this.#ports = ports;
  }

  get running(): number {
    return this.#gate.running;
  }

  get waiting(): number {
    return this.#gate.waiting;
  }

  held(share: Share): number {
    return this.#gate.held(share);
  }

  queued(share: Share): number {
    return this.#gate.queued(share);
  }

  /** Admits the waiters whose shares have room by now. */
  recheck(): void {
    this.#step({ kind: "recheck" });
  }

  /**
   * Waits for a slot, within all of the request's shares; a higher `rank` waits less. An admitted request must call
   * `leave` once.
   */
  take(signal: CancelSignal | undefined, rank: Rank = 0, shares: readonly Share[] = []): Promise<SlotOutcome> {
    return this.queue(signal, rank, shares).outcome;
  }

  /** The same as `take`, for a request that may stop waiting for reasons of its own. */
  queue(signal: CancelSignal | undefined, rank: Rank, shares: readonly Share[]): Place {
    const id = ++this.#lastId;
    const { promise: outcome, resolve } = Promise.withResolvers<SlotOutcome>();
    const withdraw = (): void => {
      // The gate decides first: if this waiter has timed out as well, the gate reports that, and the next line finds
      // no waiter.
      this.#step({ kind: "cancel", id });
      this.#waiters.get(id)?.("cancelled");
    };
    this.#waiters.set(id, (decided) => {
      this.#waiters.delete(id);
      signal?.removeEventListener("abort", withdraw);
      const leave = () => this.#step({ kind: "leave", id });
      const release = (shares: readonly Share[]): void => this.#step({ kind: "release", id, shares });
      resolve(decided === "admitted" ? { kind: decided, leave, release } : { kind: decided });
    });
    if (signal?.aborted) withdraw();
    else this.#step({ kind: "arrive", id, rank, shares });
    const isWaiting = this.#waiters.has(id);
    if (isWaiting) {
      this.#ports.count("queued");
      signal?.addEventListener("abort", withdraw);
    }
    return { outcome, isWaiting, withdraw };
  }

  #step(event: GateEvent): void {
    for (const effect of this.#gate.step(event, this.#ports.now())) {
      const waiter = this.#waiters.get(effect.id);
      if (waiter === undefined) throw new Error("the gate decided about a request that is not waiting");
      waiter(effect.kind === "admit" ? "admitted" : effect.reason);
    }
    this.#cancelWake?.();
    const { wakeAt } = this.#gate;
    if (wakeAt === undefined) {
      this.#cancelWake = undefined;
      return;
    }
    const delay = millis(Math.max(0, between(this.#ports.now(), wakeAt)));
    this.#cancelWake = this.#ports.after(delay, () => this.#step({ kind: "tick" }));
  }
}
