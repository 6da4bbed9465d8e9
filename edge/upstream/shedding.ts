// Which requests are not sent to a node that has more of them than it can process. They would queue before the Durable
// Object, and after some seconds clients have left before it responds: it works, but for nobody. So once responses are
// late, each makes room for about one further request, as acknowledgements do in TCP, and the sender refuses the rest
// at once. Senders need not know of each other. It reads no clock and sends nothing. **Decided: only a queue that grows
// is an overload.** Refusing does not shorten any other delay, so it would never stop. The node must be busy, and for
// half a second all its responses must be later than the first late ones. A restart or a slow platform does not cause
// that.

import { LIMITS } from "../../config/limits.ts";
import { between, type EpochMillis, type Millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** So many late responses in a row set the usual delay. */
const FIRST_RESPONSES = 4;
/** So many responses in a row that are clearly later than usual, over this time, are an overload. */
export const LATE_RESPONSES = 6;
const LATE_FOR_MILLIS = 500;
/** If refusing has not brought one response in time for this long, and the delay does not grow, there was no queue. */
const IN_VAIN_MILLIS = 15_000;
/** A constant delay varies by less than this. */
const LATER_BY_MILLIS = 50;
/** An isolate with fewer requests a second has no queue: that is a hundredth of what a Durable Object can serve. */
export const IDLE_PER_SECOND = 10;
/** The most requests that one response makes room for. */
const ROOM_MADE = 2;
/** So much room that no request has used shows that the overload is over. */
const ROOM_UNUSED = 20;

/** The requests of one isolate to one node. */
export class Shedding {
  /** How many requests may be sent; undefined while the node is not overloaded. */
  #room: number | undefined;
  #sentAt: EpochMillis | undefined;
  #respondedAt: EpochMillis | undefined;
  /** When the queue last grew, or was short enough. */
  #movedAt = 0;
  /** Late responses without one in time among them, and the longest delay that is accounted for. */
  #late = 0;
  #usual = 0;
  /** The latest responses, if all of them were clearly later than that. */
  #later: { readonly count: number; readonly since: EpochMillis; readonly longest: number } | undefined;

  /** Whether a request may be sent now. If so, it takes the room for it. */
  admits(now: EpochMillis): boolean {
    // Requests whose clients leave never make room again. So one is sent now and then, even if there is none.
    const isQuiet = this.#sentAt === undefined || between(this.#sentAt, now) >= EDGE_LIMITS.queuedMillis;
    if (this.#room !== undefined && this.#room < 1 && !isQuiet) return false;
    if (this.#room !== undefined) this.#room = Math.max(0, this.#room - 1);
    this.#sentAt = now;
    return true;
  }

  /** Whether the node has just responded to another request, so that it is busy if it does not respond to this one. */
  isResponding(now: EpochMillis): boolean {
    return this.#respondedAt !== undefined && between(this.#respondedAt, now) < LIMITS.aliveProbeAfterMillis;
  }

  /** Records how long a response took, without the time that the node reports as its own. */
  responded(took: Millis, now: EpochMillis): void {
    this.#respondedAt = now;
    const hasGrown = this.#hasQueueGrown(took, now);
    // mutant: no-shedding
    if (hasGrown) this.#room ??= 0;
    if (hasGrown || took <= EDGE_LIMITS.queuedMillis) this.#movedAt = now;
    if (this.#room === undefined) return;
    // The queue is held at the length at which a response makes room for exactly one request.
    this.#room += Math.min(ROOM_MADE, EDGE_LIMITS.queuedMillis / Math.max(1, took));
    // Nobody needs the room any more, so the node can process what it gets. Or refusing does not help.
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

/** The requests that the shards of an isolate begin. They share its processor, and so its queue. */
export class Arrivals {
  #second = 0;
  #counts = { before: 0, present: 0 };

  /** Counts a request, and returns the load of this second and the one before. */
  add(now: EpochMillis): "idle" | "busy" {
    const second = Math.floor(now / 1_000);
    if (second !== this.#second)
      this.#counts = { before: second === this.#second + 1 ? this.#counts.present : 0, present: 0 };
    this.#second = second;
    return Math.max(this.#counts.before, ++this.#counts.present) < IDLE_PER_SECOND ? "idle" : "busy";
  }
}

/** The requests of one isolate to each node, by the node's name: at most one record for each configured shard. */
export class SheddingByNode {
  readonly #nodes = new Map<string, Shedding>();

  of(node: string): Shedding {
    const shedding = this.#nodes.get(node) ?? new Shedding();
    this.#nodes.set(node, shedding);
    return shedding;
  }
}
