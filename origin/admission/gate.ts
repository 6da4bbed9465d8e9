// Limits concurrent requests to an origin: a limit, a bounded queue and a maximum wait. The highest rank goes first, so
// that after a purge of everything the most wanted responses return soonest; but every fourth slot goes to the longest
// waiter, so that no request starves. A full queue refuses the lowest rank. Requests with a common property (client,
// page, upload) are limited to a share of the slots and of the queue, so that one slow page, one client or many uploads
// leave slots for all others. A share may also have a ceiling that changes.
// It does not look at requests, keeps no timer and reads no clock: `step` takes an event
// and the time, and returns which requests are admitted and refused. Invariants: the limit and the shares are never
// exceeded; a request waits only while all slots, or one of its shares, are taken; every arrival is admitted, refused
// or cancelled, once.

import { addMillis, type EpochMillis, epochMillis, type Millis } from "../../config/runtime/units.ts";

/** The limits of a gate; `maxQueued` may be 0. */
export interface GateLimits {
  readonly maxConcurrent: number;
  readonly maxQueued: number;
  readonly queueTimeout: Millis;
  /** With `progress`, the timeout begins again whenever a request is admitted, so a queue that moves refuses nobody. */
  readonly timeoutFrom?: "arrival" | "progress";
}

/** Every this many slots the longest waiter gets one, regardless of rank. */
const SLOTS_BY_RANK = 3;

/** A property that several requests share, and how much of the gate they may use together. `most` is at least 1. */
export interface Share {
  readonly name: string;
  /** Slots at once, of `maxConcurrent`. */
  readonly most: number;
  /** The length of the queue. */
  readonly mostWaiting: number;
  /** Its most slots at present, whatever the limit. A `limit` event admits waiters after this has risen. */
  readonly ceiling?: () => number;
}

/** Any number but NaN. A function is for a rank that changes while the request waits. */
export type Rank = number | (() => number);

const present = (rank: Rank): number => (typeof rank === "number" ? rank : rank());

/**
 * `rank`: 0 if absent; of equal ranks the first to arrive goes first. `leave` returns an admitted request's slot.
 * `cancel` removes a waiting request and ignores any other id. `limit` changes the number of slots, at least 1, and
 * the shares in proportion; requests that hold one keep it.
 */
export type GateEvent =
  | { readonly kind: "arrive"; readonly id: number; readonly rank?: Rank; readonly shares?: readonly Share[] }
  | { readonly kind: "leave"; readonly id: number }
  | { readonly kind: "cancel"; readonly id: number }
  | { readonly kind: "limit"; readonly limit: number }
  | { readonly kind: "tick" };

export type GateEffect =
  | { readonly kind: "admit"; readonly id: number }
  | { readonly kind: "refuse"; readonly id: number; readonly reason: "queue-full" | "queue-timeout" };

interface Waiting {
  readonly until: EpochMillis;
  readonly rank: Rank;
  readonly shares: readonly Share[];
}

/** How many requests hold each share. Unused names are removed. */
class GateTally {
  readonly #held = new Map<string, number>();

  of(share: Share): number {
    return this.#held.get(share.name) ?? 0;
  }

  add(shares: readonly Share[], sign: 1 | -1): void {
    for (const share of shares) {
      const count = this.of(share) + sign;
      if (count === 0) this.#held.delete(share.name);
      else this.#held.set(share.name, count);
    }
  }
}

/** A limit on concurrent requests, with a queue. Each id is used for one arrival only. */
export class Gate {
  readonly #limits: GateLimits;
  /** The limit now, at least 1. */
  #limit: number;
  readonly #running = new Map<number, readonly Share[]>();
  /** A Map keeps the order of arrival and removes a cancelled waiter at once. */
  readonly #waiting = new Map<number, Waiting>();
  readonly #turnsHeld = new GateTally();
  readonly #waitingByShare = new GateTally();
  /** Consecutive slots that were decided by rank. */
  #byRank = 0;
  #latestDeadline = epochMillis(0);
  /** No waiter times out before this, because the queue has moved. */
  #movingUntil = epochMillis(0);

  constructor(limits: GateLimits) {
    this.#limits = limits;
    this.#limit = limits.maxConcurrent;
  }

  /** Number of requests that hold a slot. */
  get running(): number {
    return this.#running.size;
  }

  /** Number of requests that wait for a slot. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** Number of slots that a share holds. */
  held(share: Share): number {
    return this.#turnsHeld.of(share);
  }

  /** When the next waiter times out and a `tick` is due; undefined while the queue is empty. */
  get wakeAt(): EpochMillis | undefined {
    for (const { until } of this.#waiting.values()) return epochMillis(Math.max(until, this.#movingUntil));
    return undefined;
  }

  /** Processes one event at the time `now` and returns its effects. Throws if a request without a slot leaves. */
  step(event: GateEvent, now: EpochMillis): GateEffect[] {
    // Waiters that timed out before this event are refused first, so that a late timer cannot admit them.
    const effects = this.#expire(now);
    switch (event.kind) {
      case "arrive":
        effects.push(...this.#arrive(event.id, event.rank ?? 0, event.shares ?? [], now));
        break;
      case "leave": {
        const shares = this.#running.get(event.id);
        if (shares === undefined) throw new Error("a slot was returned twice");
        this.#running.delete(event.id);
        this.#turnsHeld.add(shares, -1);
        effects.push(...this.#next());
        break;
      }
      case "cancel":
        this.#forget(event.id);
        break;
      case "limit":
        this.#limit = event.limit;
        effects.push(...this.#next());
        break;
      case "tick":
        break;
    }
    if (this.#limits.timeoutFrom === "progress" && effects.some(({ kind }) => kind === "admit"))
      this.#movingUntil = addMillis(now, this.#limits.queueTimeout);
    return effects;
  }

  #arrive(id: number, rank: Rank, shares: readonly Share[], now: EpochMillis): GateEffect[] {
    if (this.#mayRun(shares)) return [this.#admit(id, shares)];
    const refused: GateEffect = { kind: "refuse", id, reason: "queue-full" };
    if (shares.some((share) => this.#waitingByShare.of(share) >= share.mostWaiting)) return [refused];
    const effects: GateEffect[] = [];
    if (this.#waiting.size >= this.#limits.maxQueued) {
      let lowest = { id, rank: Number.POSITIVE_INFINITY };
      for (const [id, waiter] of this.#waiting) {
        const rank = present(waiter.rank);
        if (rank <= lowest.rank) lowest = { id, rank };
      }
      if (lowest.rank >= present(rank)) return [refused];
      this.#forget(lowest.id);
      effects.push({ kind: "refuse", id: lowest.id, reason: "queue-full" });
    }
    // Even if the clock was set back, a later arrival must not time out first: the first in the queue is always due
    // next.
    const deadline = addMillis(now, this.#limits.queueTimeout);
    this.#latestDeadline = epochMillis(Math.max(deadline, this.#waiting.size === 0 ? 0 : this.#latestDeadline));
    this.#waiting.set(id, { until: this.#latestDeadline, rank, shares });
    this.#waitingByShare.add(shares, 1);
    return effects;
  }

  #mayRun(shares: readonly Share[]): boolean {
    if (this.#running.size >= this.#limit) return false;
    // A smaller limit leaves smaller shares, so that one slow page still cannot take all slots.
    const part = this.#limit / this.#limits.maxConcurrent;
    return shares.every((share) => {
      const held = this.#turnsHeld.of(share);
      if (share.ceiling !== undefined && held >= share.ceiling()) return false;
      return held < Math.max(1, Math.floor(share.most * part));
    });
  }

  /** The waiter that gets the slot that has become free, if one may have it. */
  #next(): GateEffect[] {
    if (this.#running.size >= this.#limit) return [];
    let chosen: { readonly id: number; readonly rank: number; readonly shares: readonly Share[] } | undefined;
    const isByAge = this.#byRank >= SLOTS_BY_RANK;
    for (const [id, waiter] of this.#waiting) {
      if (!this.#mayRun(waiter.shares)) continue;
      const rank = present(waiter.rank);
      if (chosen === undefined || rank > chosen.rank) chosen = { id, rank, shares: waiter.shares };
      if (isByAge) break;
    }
    if (chosen === undefined) return [];
    this.#byRank = isByAge ? 0 : this.#byRank + 1;
    this.#forget(chosen.id);
    return [this.#admit(chosen.id, chosen.shares), ...this.#next()];
  }

  #admit(id: number, shares: readonly Share[]): GateEffect {
    this.#running.set(id, shares);
    this.#turnsHeld.add(shares, 1);
    return { kind: "admit", id };
  }

  #expire(now: EpochMillis): GateEffect[] {
    const effects: GateEffect[] = [];
    for (const [id, { until }] of this.#waiting) {
      if (until > now || this.#movingUntil > now) break;
      this.#forget(id);
      effects.push({ kind: "refuse", id, reason: "queue-timeout" });
    }
    return effects;
  }

  /** Removes a waiter from the queue. */
  #forget(id: number): void {
    this.#waitingByShare.add(this.#waiting.get(id)?.shares ?? [], -1);
    this.#waiting.delete(id);
  }
}
