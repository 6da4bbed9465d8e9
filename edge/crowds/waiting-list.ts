// The waiting list for equal requests of one isolate. A few *leaders* hold a slot and fetch from the region, and the
// *followers* wait in the order of their arrival. The list knows nothing of HTTP.
//
// Requests of a Worker are separate invocations, and the platform may terminate any of them without running more of its
// code: the request *vanishes*. So a follower waits on a promise and a timer of its own, and other requests only
// resolve that promise with plain data. A slot lapses unless its leader renews it. Invariant: whichever requests
// vanish, every remaining follower is woken with a `Call`.

import type { After } from "../../config/runtime/time/timers.ts";
import { addMillis, type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import type { Hold } from "../body/flight-memory.ts";
import { EDGE_LIMITS } from "../limits.ts";

/**
 * A fetching request must keep confirming that it is alive. After this much silence, a waiting request may replace it.
 */
export const SLOT_LAPSES_MILLIS = 3_000;
/** How many followers are woken before the isolate does other work. Serving that many takes about 50 ms. */
export const CALLED_TOGETHER = 256;

/** A leader's right to fetch from the region. */
export interface Slot {
  lapsesAt: EpochMillis;
  /** Called when the last waiting request leaves. Set only after the fetching request's own client has left. */
  onUnwanted?: () => void;
}

/**
 * Why a follower stops waiting: it becomes a leader ("lead"), it gets a `ListEvent` from a leader ("event"), or its
 * client has disconnected or its deadline has passed ("gone").
 */
export type Call<ListEvent> =
  | { readonly kind: "lead"; readonly slot: Slot }
  | { readonly kind: "event"; readonly event: ListEvent }
  | { readonly kind: "gone" };

/** What a waiting list must know of a follower. */
export interface Waiting {
  readonly deadline: EpochMillis;
  /** The memory that the follower takes while it waits. */
  readonly bytes: number;
}

export class WaitingList<Follower extends Waiting, ListEvent> {
  /** How many requests may fetch at once. The others wait. */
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

  /** Gives a request the right to fetch. Undefined if `width` requests are fetching already. */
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

  /** Removes a leader, and makes the longest-waiting followers leaders, as far as `width` allows. */
  leave(slot: Slot): void {
    this.#slots.delete(slot);
    this.advance();
  }

  /** Makes the longest-waiting followers leaders, as far as `width` allows. */
  advance(): void {
    for (const follower of this.#followers.keys()) {
      const slot = this.enter();
      if (slot === undefined) return;
      this.#call(follower, { kind: "lead", slot });
    }
    if (this.#slots.size === 0) this.#onEmpty();
  }

  /**
   * Waits as a follower until a `Call` ends the wait. `after` and `signal` must belong to the follower's own
   * invocation.
   */
  wait(follower: Follower, after: After, signal: CancelSignal | undefined): Promise<Call<ListEvent>> {
    if (signal?.aborted) return Promise.resolve({ kind: "gone" });
    const { promise, resolve } = Promise.withResolvers<Call<ListEvent>>();
    const giveUp = (): void => this.#call(follower, { kind: "gone" });
    let stopTimer = (): void => undefined;
    const check = (): void => {
      // The longer the waiting list, the less often each follower checks, because one check is enough to replace a
      // leader.
      const pause = Math.min(EDGE_LIMITS.slotRenewedMillis + 5 * this.followers, EDGE_LIMITS.lineCheckedMillis);
      stopTimer = after(millis(Math.max(0, Math.min(pause, follower.deadline - this.#now()))), () => {
        if (!this.#followers.has(follower)) return;
        // The follower tries to become a leader itself, because those before it may have been terminated too.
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
    // This runs in the follower's invocation, the only one that may touch the follower's timer and signal.
    return promise.finally(() => {
      stopTimer();
      signal?.removeEventListener("abort", giveUp);
    });
  }

  /**
   * Wakes each waiting request for which `eventFor` returns an event. Pauses between batches, so that the isolate can
   * do other work and `eventFor` can notice an expired response. `after` must belong to the caller's invocation.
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

  /**
   * Removes the requests that the platform has terminated: followers past their deadline, and leaders that stopped
   * renewing.
   */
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
    // Notify the leaders only if the last follower is "gone". A follower that an event has woken may return, and a new
    // leader still wants the fill.
    if (call.kind === "gone" && this.followers === 0) for (const slot of this.#slots) slot.onUnwanted?.();
  }
}
