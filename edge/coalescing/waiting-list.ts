// The requests of one isolate that ask the same question: a few *leaders* have a slot and ask the region, and the
// *followers* wait in the order of their arrival. It knows nothing of HTTP.
//
// Requests of a Worker are separate invocations, and the platform may end each without running any more of its code. So
// a follower waits on a promise and a timer of its own, others only resolve that promise with plain data, and a slot
// lapses unless its leader renews it. Invariant: whichever requests vanish, every other one gets a call.

import type { After } from "../../config/runtime/time/timers.ts";
import { addMillis, type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import type { Hold } from "../body/flight-memory.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** A leader that has not renewed its slot for this long has vanished: it has missed two renewals. */
export const SLOT_LAPSES_MILLIS = 3_000;
/** Followers that are answered before the isolate does other work: they take it about 50 ms. */
export const CALLED_TOGETHER = 256;

/** The right to ask the region. */
export interface Slot {
  lapsesAt: EpochMillis;
  /** Set once the leader's own client has left. It is called when no follower waits either. */
  onUnwanted?: () => void;
}

/** Why a follower stops waiting: it gets a slot, `CrowdEvent` from a leader, or its client or its time is gone. */
export type Call<ListEvent> =
  | { readonly kind: "lead"; readonly slot: Slot }
  | { readonly kind: "event"; readonly event: ListEvent }
  | { readonly kind: "gone" };

/** What a waiting list must know of a follower. */
export interface Waiting {
  readonly deadline: EpochMillis;
  /** The memory that it takes. */
  readonly bytes: number;
}

export class WaitingList<Follower extends Waiting, ListEvent> {
  /** How many leaders may ask at once. */
  width: number;
  readonly #now: () => EpochMillis;
  readonly #hold: Hold;
  readonly #onEmpty: () => void;
  readonly #slots = new Set<Slot>();
  readonly #followers = new Map<Follower, (call: Call<ListEvent>) => void>();

  /** `onEmpty` is called when the last request has left the waiting list. */
  constructor(width: number, now: () => EpochMillis, hold: Hold, onEmpty: () => void) {
    this.width = width;
    this.#now = now;
    this.#hold = hold;
    this.#onEmpty = onEmpty;
  }

  get leaders(): number {
    return this.#slots.size;
  }

  get followers(): number {
    return this.#followers.size;
  }

  /** A slot, if one is free. */
  enter(): Slot | undefined {
    if (this.#slots.size >= this.width) this.#dropLapsed();
    if (this.#slots.size >= this.width) return undefined;
    const slot = { lapsesAt: this.#now() };
    this.renew(slot);
    this.#slots.add(slot);
    return slot;
  }

  renew(slot: Slot): void {
    slot.lapsesAt = addMillis(this.#now(), millis(SLOT_LAPSES_MILLIS));
  }

  /** Returns a slot, and gives the free ones to the followers that have waited longest. */
  leave(slot: Slot): void {
    this.#slots.delete(slot);
    this.advance();
  }

  /** Gives the free slots to the followers that have waited longest. */
  advance(): void {
    for (const follower of this.#followers.keys()) {
      const slot = this.enter();
      if (slot === undefined) return;
      this.#call(follower, { kind: "lead", slot });
    }
    if (this.#slots.size === 0) this.#onEmpty();
  }

  /** Waits for a call. `after` and `signal` must be the follower's own. */
  wait(follower: Follower, after: After, signal: CancelSignal | undefined): Promise<Call<ListEvent>> {
    if (signal?.aborted) return Promise.resolve({ kind: "gone" });
    const { promise, resolve } = Promise.withResolvers<Call<ListEvent>>();
    const giveUp = (): void => this.#call(follower, { kind: "gone" });
    let stopTimer = (): void => undefined;
    const check = (): void => {
      // The longer the waiting list, the rarer each follower's checks: one of them is enough to replace a leader.
      const pause = Math.min(EDGE_LIMITS.slotRenewedMillis + 5 * this.followers, EDGE_LIMITS.lineCheckedMillis);
      stopTimer = after(millis(Math.max(0, Math.min(pause, follower.deadline - this.#now()))), () => {
        if (!this.#followers.has(follower)) return;
        // The follower takes a slot itself, because those before it may have vanished as well.
        const isLate = this.#now() >= follower.deadline;
        const slot = isLate ? undefined : this.enter();
        if (isLate) giveUp();
        else if (slot === undefined) check();
        else this.#call(follower, { kind: "lead", slot });
      });
    };
    check();
    this.#followers.set(follower, resolve);
    this.#hold(follower.bytes);
    signal?.addEventListener("abort", giveUp);
    // This runs in the follower's invocation, the only one that may touch its timer and signal.
    return promise.finally(() => {
      stopTimer();
      signal?.removeEventListener("abort", giveUp);
    });
  }

  /**
   * Calls the present followers for which `eventFor` has news, some at a time. In between the isolate does its other
   * work, and a response that has expired is offered to no more of them. `after` is the leader's.
   */
  async tell(eventFor: (follower: Follower) => ListEvent | undefined, after: After): Promise<void> {
    let called = 0;
    for (const follower of [...this.#followers.keys()]) {
      const event = this.#followers.has(follower) ? eventFor(follower) : undefined;
      if (event === undefined) continue;
      this.#call(follower, { kind: "event", event });
      called += 1;
      if (called % CALLED_TOGETHER === 0) await new Promise<void>((go) => after(millis(1), go));
    }
  }

  /** Forgets requests that have vanished. */
  sweep(): void {
    const now = this.#now();
    for (const follower of this.#followers.keys()) if (now >= follower.deadline) this.#call(follower, { kind: "gone" });
    this.#dropLapsed();
    if (this.#slots.size + this.#followers.size === 0) this.#onEmpty();
  }

  #dropLapsed(): void {
    const now = this.#now();
    for (const slot of this.#slots) if (now >= slot.lapsesAt) this.#slots.delete(slot);
  }

  #call(follower: Follower, call: Call<ListEvent>): void {
    const resolve = this.#followers.get(follower);
    if (resolve === undefined) return;
    this.#followers.delete(follower);
    this.#hold(-follower.bytes);
    resolve(call);
    // A follower that is called for another reason may return, and a new leader is about to join the fill.
    if (call.kind === "gone" && this.followers === 0) for (const slot of this.#slots) slot.onUnwanted?.();
  }
}
