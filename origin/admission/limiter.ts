// Limits concurrent requests to an origin: a limit, a bounded queue and a maximum wait. The highest rank goes first, so
// that after a purge of everything the most wanted responses return soonest; but every fourth slot goes to the longest
// waiter, so that no request starves. A full queue refuses the lowest rank. Requests with a common property (client,
// page, upload) are limited to a share of the slots and of the queue, so that one slow page, one client or many uploads
// leave slots for all others. A share may also have a condition, such as room under an adaptive limit.
// This file does not look at requests, keeps no timer and reads no clock. Invariants: the limit and the shares are
// never exceeded; a request waits only while all slots, or one of its shares, are taken; every arrival is admitted,
// refused or cancelled, once.

import { addMillis, type EpochMillis, epochMillis, type Millis } from "../../config/runtime/units.ts";

/** The limits of a limiter; `maxQueued` may be 0. */
export interface LimiterLimits {
  readonly maxConcurrent: number;
  readonly maxQueued: number;
  readonly queueTimeout: Millis;
  /**
   * With `progress`, the timeout begins again whenever a request is admitted, so a queue that moves refuses no request.
   */
  readonly timeoutFrom?: "arrival" | "progress";
}

/** After this many slots have been assigned by rank, the longest waiter gets one, regardless of its rank. */
const SLOTS_BY_RANK = 3;

/** A quota for a group of requests, such as those of one client. It allows at least one slot, and by default all. */
export interface Share {
  readonly name: string;
  readonly owner?: string | undefined;
  /** How many slots this group of requests may hold at once. */
  readonly max?: number;
  /** How many of the share's requests may wait in the queue. */
  readonly maxWaiting?: number;
  /** A further condition for a slot. After the condition has changed, a `recheck` event admits the waiters. */
  readonly hasRoom?: () => boolean;
}

/** A waiter's priority: any number but NaN. A function is for a rank that changes while the request waits. */
export type Rank = number | (() => number);

const present = (rank: Rank): number => (typeof rank === "number" ? rank : rank());

/**
 * An input to the limiter. `arrive`: higher ranks go first (default 0), then earlier arrivals. `leave` frees a slot.
 * `cancel` removes a request if it is waiting. `release` takes a running request out of some quotas, but admits no
 * waiter.
 */
export type LimiterEvent =
  | { readonly kind: "arrive"; readonly id: number; readonly rank?: Rank; readonly shares?: readonly Share[] }
  | { readonly kind: "leave"; readonly id: number }
  | { readonly kind: "cancel"; readonly id: number }
  | { readonly kind: "release"; readonly id: number; readonly shares: readonly Share[] }
  | { readonly kind: "recheck" | "tick" };

export type LimiterEffect =
  | { readonly kind: "admit"; readonly id: number }
  | { readonly kind: "refuse"; readonly id: number; readonly reason: "queue-full" | "queue-timeout" };

interface Waiting {
  readonly id: number;
  readonly until: EpochMillis;
  readonly rank: Rank;
  readonly shares: readonly Share[];
}

/** Counts requests by quota, such as one client's. */
class ShareCounts {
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
export class Limiter {
  readonly #limits: LimiterLimits;
  readonly #running = new Map<number, readonly Share[]>();
  /** A Map preserves the order of arrival and removes a cancelled waiter at once. */
  readonly #waiting = new Map<number, Waiting>();
  readonly #turnsHeld = new ShareCounts();
  readonly #waitingByShare = new ShareCounts();
  /** How many slots in a row were assigned by rank instead of by waiting time. */
  #byRank = 0;
  #latestDeadline = epochMillis(0);
  /** With `timeoutFrom: "progress"`, each admission postpones all timeouts until this time. */
  #movingUntil = epochMillis(0);

  constructor(limits: LimiterLimits) {
    this.#limits = limits;
  }

  get running(): number {
    return this.#running.size;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** How many running requests count against a quota, such as one client's. */
  held(share: Share): number {
    return this.#turnsHeld.of(share);
  }

  /** How many running requests count against any quota that `matches`. */
  heldWhere(matches: (share: Share) => boolean): number {
    return [...this.#running.values()].filter((shares) => shares.some(matches)).length;
  }

  /** How many waiting requests count against a quota. */
  queued(share: Share): number {
    return this.#waitingByShare.of(share);
  }

  /** When the next waiter times out and a `tick` is due; undefined while the queue is empty. */
  get wakeAt(): EpochMillis | undefined {
    for (const { until } of this.#waiting.values()) return epochMillis(Math.max(until, this.#movingUntil));
    return undefined;
  }

  /** Processes one event at the time `now` and returns its effects. Throws if a request without a slot leaves. */
  step(event: LimiterEvent, now: EpochMillis): LimiterEffect[] {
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
      case "release":
        this.#release(event.id, event.shares);
        break;
      case "recheck":
        effects.push(...this.#next());
        break;
      case "tick":
        break;
    }
    if (this.#limits.timeoutFrom === "progress" && effects.some(({ kind }) => kind === "admit"))
      this.#movingUntil = addMillis(now, this.#limits.queueTimeout);
    return effects;
  }

  #arrive(id: number, rank: Rank, shares: readonly Share[], now: EpochMillis): LimiterEffect[] {
    const hasSlot = this.#running.size < this.#limits.maxConcurrent;
    if (hasSlot && shares.every((share) => this.#hasRoom(share))) return [this.#admit(id, shares)];
    const refused: LimiterEffect = { kind: "refuse", id, reason: "queue-full" };
    if (shares.some((share) => this.#waitingByShare.of(share) >= (share.maxWaiting ?? Number.POSITIVE_INFINITY)))
      return [refused];
    const effects: LimiterEffect[] = [];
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
    this.#waiting.set(id, { id, until: this.#latestDeadline, rank, shares });
    this.#waitingByShare.add(shares, 1);
    return effects;
  }

  #release(id: number, shares: readonly Share[]): void {
    const held = this.#running.get(id);
    if (held === undefined) return;
    const remaining = held.filter((share) => !shares.includes(share));
    this.#turnsHeld.add(held, -1);
    this.#admit(id, remaining);
  }

  #hasRoom(share: Share): boolean {
    return this.#turnsHeld.of(share) < (share.max ?? Number.POSITIVE_INFINITY) && (share.hasRoom?.() ?? true);
  }

  /** Admits waiting requests to the free slots, as far as their quotas allow. */
  #next(): LimiterEffect[] {
    if (this.#running.size >= this.#limits.maxConcurrent) return [];
    let chosen: { readonly id: number; readonly rank: number; readonly shares: readonly Share[] } | undefined;
    const isByAge = this.#byRank >= SLOTS_BY_RANK;
    // Most waiters of a long queue have the same first share, so a full share is checked only once.
    const full = new Set<string | undefined>();
    for (const { id, shares, rank: own } of this.#waiting.values()) {
      if (full.has(shares[0]?.name)) continue;
      const rank = present(own);
      if (chosen !== undefined && rank <= chosen.rank) continue;
      const lacking = shares.find((share) => !this.#hasRoom(share));
      if (lacking !== undefined) full.add(lacking.name);
      else chosen = { id, rank, shares };
      if (isByAge && chosen !== undefined) break;
    }
    if (chosen === undefined) return [];
    this.#byRank = isByAge ? 0 : this.#byRank + 1;
    this.#forget(chosen.id);
    return [this.#admit(chosen.id, chosen.shares), ...this.#next()];
  }

  #admit(id: number, shares: readonly Share[]): LimiterEffect {
    this.#running.set(id, shares);
    this.#turnsHeld.add(shares, 1);
    return { kind: "admit", id };
  }

  #expire(now: EpochMillis): LimiterEffect[] {
    const effects: LimiterEffect[] = [];
    for (const [id, { until }] of this.#waiting) {
      if (until > now || this.#movingUntil > now) break;
      this.#forget(id);
      effects.push({ kind: "refuse", id, reason: "queue-timeout" });
    }
    return effects;
  }

  #forget(id: number): void {
    this.#waitingByShare.add(this.#waiting.get(id)?.shares ?? [], -1);
    this.#waiting.delete(id);
  }
}
