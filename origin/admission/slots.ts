// Lets requests wait for the limiter's decisions: a promise for each request, one timer for the queue, and a way to
// cancel. This file decides nothing itself. Invariant: an admitted request returns its slot exactly once.

import { between, millis } from "../../config/runtime/units.ts";
import type { CancelSignal, OriginPorts } from "../ports.ts";
import { Limiter, type LimiterEvent, type LimiterLimits, type Rank, type Share } from "./limiter.ts";

export type SlotOutcome =
  /** `leave` frees the slot. `release` keeps the slot, but takes the request out of some quotas. */
  | { readonly kind: "admitted"; readonly leave: () => void; readonly release: (shares: readonly Share[]) => void }
  | { readonly kind: "cancelled" | "queue-full" | "queue-timeout" };

/** A request that has applied for a slot. */
export interface Place {
  readonly outcome: Promise<SlotOutcome>;
  /** Whether the request was queued, because the limiter did not decide at once. */
  readonly isWaiting: boolean;
  /** Cancels the request, unless the limiter has decided. */
  readonly withdraw: () => void;
}

export class Slots extends Limiter {
  readonly #ports: Pick<OriginPorts<never, never>, "now" | "after" | "count">;
  readonly #waiters = new Map<number, (decided: SlotOutcome["kind"]) => void>();
  #lastId = 0;
  #cancelWake: (() => void) | undefined;

  constructor(limits: LimiterLimits, ports: Pick<OriginPorts<never, never>, "now" | "after" | "count">) {
    super(limits);
    this.#ports = ports;
  }

  /** Admits the waiting requests that their quotas now allow. */
  recheck(): void {
    this.#apply({ kind: "recheck" });
  }

  /** Waits for a slot, within all of the request's shares; a higher `rank` waits less. Call the slot's `leave` once. */
  take(signal: CancelSignal | undefined, rank: Rank = 0, shares: readonly Share[] = []): Promise<SlotOutcome> {
    return this.queue(signal, rank, shares).outcome;
  }

  /** Like `take`, for a request that may stop waiting for reasons of its own. */
  queue(signal: CancelSignal | undefined, rank: Rank, shares: readonly Share[]): Place {
    const id = ++this.#lastId;
    const { promise: outcome, resolve } = Promise.withResolvers<SlotOutcome>();
    const withdraw = (): void => {
      // The limiter decides first: if this waiter has also timed out, the limiter reports that, and the next line finds
      // no waiter.
      this.#apply({ kind: "cancel", id });
      this.#waiters.get(id)?.("cancelled");
    };
    this.#waiters.set(id, (decided) => {
      this.#waiters.delete(id);
      signal?.removeEventListener("abort", withdraw);
      const leave = () => this.#apply({ kind: "leave", id });
      const release = (shares: readonly Share[]): void => this.#apply({ kind: "release", id, shares });
      resolve(decided === "admitted" ? { kind: decided, leave, release } : { kind: decided });
    });
    if (signal?.aborted) withdraw();
    else this.#apply({ kind: "arrive", id, rank, shares });
    const isWaiting = this.#waiters.has(id);
    if (isWaiting) {
      this.#ports.count("queued");
      signal?.addEventListener("abort", withdraw);
    }
    return { outcome, isWaiting, withdraw };
  }

  #apply(event: LimiterEvent): void {
    for (const effect of this.step(event, this.#ports.now())) {
      const waiter = this.#waiters.get(effect.id);
      if (waiter === undefined) throw new Error("the limiter decided about a request that is not waiting");
      waiter(effect.kind === "admit" ? "admitted" : effect.reason);
    }
    this.#cancelWake?.();
    this.#cancelWake = undefined;
    const { wakeAt } = this;
    if (wakeAt === undefined) return;
    const delay = millis(Math.max(0, between(this.#ports.now(), wakeAt)));
    this.#cancelWake = this.#ports.after(delay, () => this.#apply({ kind: "tick" }));
  }
}
