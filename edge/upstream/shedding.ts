// Load shedding: a sender refuses requests for an overloaded node. They would queue before its Durable Object until
// their clients had left, so the node would work for nobody. During an overload, each response makes room for about one
// further request, as acknowledgements do in TCP, and the rest are refused at once. Senders need not know of each
// other. This file reads no clock and sends nothing.
// **Decided: only a growing queue is an overload.** Refusing does not shorten any other delay, so it would never stop.
// The node must be busy, and for half a second all its responses must be slower than the first late ones. A restart or
// a slow platform does not cause that.

import { LIMITS } from "../../config/limits.ts";
import { between, type EpochMillis, type Millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/**
 * How many responses in a row over `queuedMillis` set the baseline delay. Only a delay that grows beyond the baseline
 * counts as overload.
 */
const FIRST_RESPONSES = 4;
/**
 * An overload begins after this many responses in a row, over `LATE_FOR_MILLIS`, that are clearly slower than the
 * baseline.
 */
export const LATE_RESPONSES = 6;
const LATE_FOR_MILLIS = 500;
/**
 * Shedding stops if a node's delay stays high but steady for this long. A queue would have shrunk or grown, so the
 * delay has another cause.
 */
const IN_VAIN_MILLIS = 15_000;
/** How much a node's delay must grow to suggest a growing queue. Smaller rises are ordinary jitter. */
const LATER_BY_MILLIS = 50;
/**
 * Below this many requests a second, an isolate is assumed to have no queue. A Durable Object can serve a hundred times
 * as many.
 */
export const IDLE_PER_SECOND = 10;
/** During an overload, each response from the node earns the sender credit for at most this many more requests. */
const ROOM_MADE = 2;
/** Shedding stops once a sender has saved up credit for more than this many requests: the overload is over. */
const ROOM_UNUSED = 20;

/** Decides which of one isolate's requests are sent to one node. */
export class Shedding {
  /** How many more requests may be sent; undefined while the node is not overloaded. */
  #room: number | undefined;
  #sentAt: EpochMillis | undefined;
  #respondedAt: EpochMillis | undefined;
  /**
   * When the node's delay last grew or was within `queuedMillis`. A delay that stays high and steady ends the shedding.
   */
  #movedAt = 0;
  /** How many responses in a row were late. `#usual` is their baseline delay. */
  #late = 0;
  #usual = 0;
  /** The current streak of responses that are clearly slower than `#usual`, if any. */
  #later: { readonly count: number; readonly since: EpochMillis; readonly longest: number } | undefined;

  /** Whether a request may be sent now. During an overload, that uses up one permitted request. */
  admits(now: EpochMillis): boolean {
    // An abandoned request brings no response, and so permits no further request. One is therefore sent now and then
    // anyway.
    const isQuiet = this.#sentAt === undefined || between(this.#sentAt, now) >= EDGE_LIMITS.queuedMillis;
    if (this.#room !== undefined && this.#room < 1 && !isQuiet) return false;
    if (this.#room !== undefined) this.#room = Math.max(0, this.#room - 1);
    this.#sentAt = now;
    return true;
  }

  /**
   * Whether the node has just responded to any request. If so, its silence on another request means that it is busy,
   * not lost.
   */
  isResponding(now: EpochMillis): boolean {
    return this.#respondedAt !== undefined && between(this.#respondedAt, now) < LIMITS.aliveProbeAfterMillis;
  }

  /** Records how long a response took, less the processing time that the node reports. */
  responded(took: Millis, now: EpochMillis): void {
    this.#respondedAt = now;
    const hasGrown = this.#hasQueueGrown(took, now);
    // mutant: no-shedding
    if (hasGrown) this.#room ??= 0;
    if (hasGrown || took <= EDGE_LIMITS.queuedMillis) this.#movedAt = now;
    if (this.#room === undefined) return;
    // A fast response makes room for more than one request, and a slow one for less. So the delay levels off at
    // `queuedMillis`.
    this.#room += Math.min(ROOM_MADE, EDGE_LIMITS.queuedMillis / Math.max(1, took));
    // Shedding stops if the room goes unused, or if refusing has not shortened the delay.
    if (this.#room > ROOM_UNUSED || now - this.#movedAt > IN_VAIN_MILLIS) this.#room = undefined;
  }

  #hasQueueGrown(took: Millis, now: EpochMillis): boolean {
    this.#late = took > EDGE_LIMITS.queuedMillis ? this.#late + 1 : 0;
    const { count = 0, since = now, longest = 0 } = this.#later ?? {};
    if (this.#late <= FIRST_RESPONSES) this.#usual = Math.max(took, this.#late > 1 ? this.#usual : 0);
    else if (took <= this.#usual) this.#usual = Math.max(this.#usual, longest);
    const isLater = took > this.#usual + LATER_BY_MILLIS;
    const hasGrown = isLater && count + 1 >= LATE_RESPONSES && between(since, now) >= LATE_FOR_MILLIS;
    if (hasGrown) this.#usual = Math.max(longest, took);
    this.#later = isLater && !hasGrown ? { count: count + 1, since, longest: Math.max(longest, took) } : undefined;
    return hasGrown;
  }
}

/** Counts the requests that arrive at an isolate's shards. The shards share its processor, and so its queue. */
export class Arrivals {
  #second = 0;
  #counts = { before: 0, present: 0 };

  /** Counts a request. Returns "idle" if both this second and the last had fewer than `IDLE_PER_SECOND`. */
  add(now: EpochMillis): "idle" | "busy" {
    const second = Math.floor(now / 1_000);
    if (second !== this.#second)
      this.#counts = { before: second === this.#second + 1 ? this.#counts.present : 0, present: 0 };
    this.#second = second;
    return Math.max(this.#counts.before, ++this.#counts.present) < IDLE_PER_SECOND ? "idle" : "busy";
  }
}

/** The `Shedding` for each node, by the node's name: at most one for each configured shard. */
export class SheddingByNode {
  readonly #nodes = new Map<string, Shedding>();

  of(node: string): Shedding {
    return this.#nodes.getOrInsertComputed(node, () => new Shedding());
  }
}
