// Which requests the front door sends to a region, and which wait at the door. A region is one process, and it
// processes every request that it was sent, even if the client has left meanwhile: it notices that only once it has no
// other work. So a region with too many requests would work for nobody, until long after the load has ended. At the
// door, a request whose client leaves costs nothing. **Decided: only a few requests at a time may need the process.**
// Requests that wait for an origin do not count. The door recognizes them by a probe that is sent after them: once the
// process has answered it, it has done for them what it could. So the door neither measures how fast a region is, nor
// limits how many requests wait for a slow origin.
//
// Many requests for one URL that wait for an origin are a *crowd*. They pile up at the door because they arrive at
// once, and one fill answers all. So they are no overload: they wait in a queue of their own, after all others.

import { between, type EpochMillis } from "../../../../config/runtime/units.ts";

/**
 * Requests that may need a region's process at the same time: enough that it always has work, and so few that it
 * answers the last one long before its client leaves.
 */
export const REGION_REQUESTS = 8;
/**
 * A request that has waited longer than this at the front door comes last, and is refused if the region is
 * overloaded. Requests to a shard may queue for as long (`queuedMillis`).
 */
export const REGION_QUEUE_MILLIS = 600;
/**
 * A region is overloaded if new requests have had to wait for this long without a pause: longer than a process may
 * stall before it counts as unresponsive.
 */
export const REGION_OVERLOAD_MILLIS = 3_000;
/**
 * A probe costs as much as several hits. So it waits while answers free slots: until a pause of this length passes
 * without one, but for no more than so many pauses.
 */
export const PROBE_PAUSE_MILLIS = 5;
export const PROBE_PAUSES = 20;
/** So many requests for one URL that wait for an origin are a crowd. Hits rarely wait, and never so many. */
const CROWD_REQUESTS = 64;
/** So is one such request, if so many more for its URL wait at the door. */
const CROWD_WAITING_REQUESTS = 512;
/** How long after its fill a crowd's requests are no overload: a busy process answers a full door in that time. */
const CROWD_MILLIS = 20_000;
/**
 * Requests of a crowd that a region gets before it answers one; the others wait at the door, without a second
 * connection. It is as many as an edge sends straight to an origin, so long polls are not held back.
 */
export const CROWD_PARKED_REQUESTS = 4_096;

/** What a request does next. `silent`: the region does not answer. `left`: its client has left. */
export type Turn = "send" | "overloaded" | "silent" | "left";

export interface QueueSlot {
  /** Never rejects. */
  readonly turn: Promise<Turn>;
  /**
   * Must be called when the client leaves or the request fails. That frees no slot at the region, which processes the
   * request anyway.
   */
  readonly leave: () => void;
  /** Must be called when the region has answered. */
  readonly answered: () => void;
}

interface Queued {
  readonly url: string;
  readonly since: EpochMillis;
  readonly resolve: (turn: Turn) => void;
}

/** The requests for one URL, once one of them has waited for an origin. */
interface OfOneUrl {
  /** Those that the region has, and that do not need its process. */
  readonly parked: Set<Queued>;
  /** Those of a crowd that wait at the door, oldest first. */
  readonly waiting: Queued[];
  /** When so many were last parked that they were a crowd. */
  crowdedAt: EpochMillis | undefined;
}

/** The requests of one door to one region. */
export class RegionQueue {
  readonly #now: () => EpochMillis;
  readonly #probe: () => Promise<boolean>;
  readonly #pause: () => Promise<void>;
  /** Requests that were sent, and may still need the process; false once their client has left. */
  readonly #sent = new Map<Queued, boolean>();
  /** Oldest first; at most one for each connection of the door. */
  #waiting: Queued[] = [];
  /** URLs with parked requests, and those of crowds. */
  readonly #urls = new Map<string, OfOneUrl>();
  readonly #crowds = new Map<string, OfOneUrl>();
  /** When the region last kept up with its clients: only late requests were waiting, or none. */
  #keptUpAt: EpochMillis;
  #isProbing = false;
  /** Whether an answer has freed a slot since the last probe or pause began. */
  #isMoving = false;

  /**
   * `probe` sends a request that needs only the process. It returns whether the process has answered in time. `pause`
   * waits for PROBE_PAUSE_MILLIS.
   */
  constructor(now: () => EpochMillis, probe: () => Promise<boolean>, pause: () => Promise<void>) {
    this.#now = now;
    this.#probe = probe;
    this.#pause = pause;
    this.#keptUpAt = now();
  }

  /** Queues a request. */
  enter(url: string): QueueSlot {
    const { promise: turn, resolve } = Promise.withResolvers<Turn>();
    const queued: Queued = { url, since: this.#now(), resolve };
    if (this.#waiting.length === 0) this.#keptUpAt = queued.since;
    const crowd = this.#crowds.get(url);
    (crowd !== undefined && this.#isCrowded(crowd) ? crowd.waiting : this.#waiting).push(queued);
    this.#advance();
    let isAnswered = false;
    return {
      turn,
      leave: () => {
        if (isAnswered) return;
        for (const waiting of [this.#waiting, this.#crowds.get(url)?.waiting ?? []]) {
          const index = waiting.indexOf(queued);
          if (index >= 0) waiting.splice(index, 1);
        }
        if (this.#sent.has(queued)) this.#sent.set(queued, false);
        resolve("left");
        if (this.#unpark(queued)) this.#advance();
      },
      answered: () => {
        isAnswered = true;
        this.#isMoving ||= this.#sent.has(queued);
        if (this.#sent.delete(queued) || this.#unpark(queued)) this.#advance();
      },
    };
  }

  #advance(): void {
    const now = this.#now();
    while (this.#sent.size < REGION_REQUESTS) {
      const waiting = this.#nextQueue();
      // Late requests come last. If the oldest always came first, all would be late, and their clients about to leave.
      const [next] = waiting?.splice(Math.max(0, firstTimely(waiting, now)), 1) ?? [];
      if (next === undefined) break;
      this.#sent.set(next, true);
      next.resolve("send");
    }
    // After a burst, however large, late requests have their turn. In an overload, newer ones always come first.
    const timely = firstTimely(this.#waiting, now);
    if (timely < 0) this.#keptUpAt = now;
    const isOverloaded = between(this.#keptUpAt, now) > REGION_OVERLOAD_MILLIS;
    if (isOverloaded) dismiss(this.#waiting.splice(0, timely), "overloaded");
    for (const [url, crowd] of this.#crowds) {
      if (this.#isCrowded(crowd)) continue;
      if (isOverloaded) dismiss(crowd.waiting.splice(0), "overloaded");
      if (crowd.waiting.length === 0) this.#crowds.delete(url);
    }
    if (this.#nextQueue() !== undefined && !this.#isProbing) void this.#waitForProcess();
  }

  /** The queue whose turn it is; undefined if no request may be sent. */
  #nextQueue(): Queued[] | undefined {
    if (this.#waiting.length > 0) return this.#waiting;
    for (const { waiting, parked } of this.#crowds.values())
      if (waiting.length > 0 && parked.size < CROWD_PARKED_REQUESTS) return waiting;
    return undefined;
  }

  #isCrowded({ parked, crowdedAt }: OfOneUrl): boolean {
    if (parked.size >= CROWD_REQUESTS) return true;
    return crowdedAt !== undefined && between(crowdedAt, this.#now()) <= CROWD_MILLIS;
  }

  #park(queued: Queued): void {
    const { url } = queued;
    const ofUrl = this.#urls.get(url) ??
      this.#crowds.get(url) ?? { parked: new Set(), waiting: [], crowdedAt: undefined };
    this.#urls.set(url, ofUrl);
    ofUrl.parked.add(queued);
    // While a crowd connects, the door itself is busy and parks few requests. So those that wait here count as well.
    const isFew = ofUrl.parked.size < CROWD_REQUESTS;
    const waiting = isFew ? this.#waiting.filter((other) => other.url === url).length : 0;
    if (waiting >= CROWD_WAITING_REQUESTS) ofUrl.crowdedAt = this.#now();
    else if (ofUrl.parked.size !== CROWD_REQUESTS) return;
    this.#crowds.set(url, ofUrl);
    for (const other of this.#waiting) if (other.url === url) ofUrl.waiting.push(other);
    this.#waiting = this.#waiting.filter((other) => other.url !== url);
  }

  /** Whether the request was parked. */
  #unpark(queued: Queued): boolean {
    const ofUrl = this.#urls.get(queued.url);
    if (ofUrl === undefined || !ofUrl.parked.has(queued)) return false;
    if (ofUrl.parked.size >= CROWD_REQUESTS) ofUrl.crowdedAt = this.#now();
    ofUrl.parked.delete(queued);
    if (ofUrl.parked.size === 0) this.#urls.delete(queued.url);
    return true;
  }

  async #waitForProcess(): Promise<void> {
    this.#isProbing = true;
    for (let pauses = 0; this.#isMoving && pauses < PROBE_PAUSES; pauses += 1) {
      this.#isMoving = false;
      await this.#pause();
    }
    this.#isMoving = false;
    const before = [...this.#sent.keys()];
    const isAlive = await this.#probe();
    this.#isProbing = false;
    for (const queued of before) {
      if (this.#sent.get(queued) === true) this.#park(queued);
      this.#sent.delete(queued);
    }
    if (!isAlive) {
      dismiss(this.#waiting.splice(0), "silent");
      for (const { waiting } of this.#crowds.values()) dismiss(waiting.splice(0), "silent");
    }
    this.#advance();
  }
}

function dismiss(requests: readonly Queued[], turn: Turn): void {
  for (const { resolve } of requests) resolve(turn);
}

/** The index of the oldest request that is not late; -1 if there is none. */
function firstTimely(waiting: readonly Queued[], now: EpochMillis): number {
  let [low, high] = [0, waiting.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (between((waiting[middle] as Queued).since, now) <= REGION_QUEUE_MILLIS) high = middle;
    else low = middle + 1;
  }
  return low === waiting.length ? -1 : low;
}
