// Which requests are not sent to a node that has more of them than it can process. They would queue before the Durable
// Object, and after some seconds clients have left before it answers: it works, but for nobody. So once responses are
// late, each makes room for about one further request, as acknowledgements do in TCP, and the sender refuses the rest
// at once. Senders need not know of each other. It reads no clock and sends nothing. **Decided: a node is overloaded
// after several late responses in a row, over half a second.** After a restart, responses are late for a moment, and
// clients had better wait for them.

import { LIMITS } from "../../config/limits.ts";
import { between, type EpochMillis, type Millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** So many late responses in a row, over this time, are an overload. */
export const LATE_RESPONSES = 10;
const LATE_FOR_MILLIS = 500;
/** The most requests that one response makes room for. */
const ROOM_MADE = 2;
/** So much room that no request has used shows that the overload is over. */
const ROOM_UNUSED = 20;

/** The requests of one isolate to one node. */
export class Shedding {
  /** How many requests may be sent; undefined while the node is not overloaded. */
  #room: number | undefined;
  #sentAt: EpochMillis | undefined;
  #answeredAt: EpochMillis | undefined;
  /** Late responses without one in time among them, and when the first of them arrived. */
  #late = 0;
  #lateSince: EpochMillis | undefined;

  /** Whether a request may be sent now. If so, it takes the room for it. */
  admits(now: EpochMillis): boolean {
    // Requests whose clients leave never make room again. So one is sent now and then, even if there is none.
    const isQuiet = this.#sentAt === undefined || between(this.#sentAt, now) >= EDGE_LIMITS.queuedMillis;
    if (this.#room !== undefined && this.#room < 1 && !isQuiet) return false;
    if (this.#room !== undefined) this.#room = Math.max(0, this.#room - 1);
    this.#sentAt = now;
    return true;
  }

  /** Whether the node has just answered another request, so that it is busy if it does not answer this one. */
  isAnswering(now: EpochMillis): boolean {
    return this.#answeredAt !== undefined && between(this.#answeredAt, now) < LIMITS.aliveProbeAfterMillis;
  }

  /** Records how long a response took, without the time that the node reports as its own. */
  answered(took: Millis, now: EpochMillis): void {
    this.#answeredAt = now;
    const isLate = took > EDGE_LIMITS.queuedMillis;
    this.#late = isLate ? this.#late + 1 : 0;
    this.#lateSince = isLate ? (this.#lateSince ?? now) : undefined;
    const isOverloaded = this.#late >= LATE_RESPONSES && between(this.#lateSince ?? now, now) >= LATE_FOR_MILLIS;
    if (this.#room === undefined && isOverloaded) this.#room = 0;
    if (this.#room === undefined) return;
    // The queue is held at the length at which a response makes room for exactly one request.
    this.#room += Math.min(ROOM_MADE, EDGE_LIMITS.queuedMillis / Math.max(1, took));
    // Nobody needs the room any more, so the node can process what it gets.
    if (this.#room > ROOM_UNUSED) this.#room = undefined;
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
