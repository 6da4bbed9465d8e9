// Which requests the front door sends to a region, and which wait at the door. A region is one process, and it
// processes every request that it was sent, even if the client has left meanwhile: it notices that only once it has no
// other work. So a region with too many requests would work for nobody, until long after the load has ended. At the
// door, a request whose client leaves costs nothing. **Decided: only a few requests at a time may need the process.**
// Requests that wait for an origin do not count. The door recognizes them by a probe that is sent after them: once the
// process has answered it, it has done for them what it could. So the door neither measures how fast a region is, nor
// limits how many requests wait for a slow origin.

import { between, type EpochMillis } from "../../../../config/runtime/units.ts";
import { LOCAL_LIMITS } from "../limits.ts";

/** What a request does next. `silent`: the region does not answer. `left`: its client has left. */
export type Turn = "send" | "overloaded" | "silent" | "left";

export interface QueuePlace {
  /** Never rejects. */
  readonly turn: Promise<Turn>;
  /** Must be called when the client leaves. That frees no place at the region, which processes the request anyway. */
  readonly leave: () => void;
  /** Must be called when the region has answered. */
  readonly answered: () => void;
}

interface Queued {
  readonly since: EpochMillis;
  readonly resolve: (turn: Turn) => void;
}

/** The requests of one door to one region. */
export class RegionQueue {
  readonly #now: () => EpochMillis;
  readonly #probe: () => Promise<boolean>;
  /** Requests that were sent, and may still need the process. */
  readonly #sent = new Set<Queued>();
  /** Oldest first; at most one for each connection of the door. */
  readonly #waiting: Queued[] = [];
  /** When the region last kept up with its clients: only late requests were waiting, or none. */
  #keptUpAt: EpochMillis;
  #isProbing = false;

  /** `probe` sends a request that needs only the process. It returns whether the process has answered in time. */
  constructor(now: () => EpochMillis, probe: () => Promise<boolean>) {
    this.#now = now;
    this.#probe = probe;
    this.#keptUpAt = now();
  }

  /** Queues a request. */
  enter(): QueuePlace {
    const { promise: turn, resolve } = Promise.withResolvers<Turn>();
    const queued: Queued = { since: this.#now(), resolve };
    if (this.#waiting.length === 0) this.#keptUpAt = queued.since;
    this.#waiting.push(queued);
    this.#advance();
    return {
      turn,
      leave: () => {
        const index = this.#waiting.indexOf(queued);
        if (index >= 0) this.#waiting.splice(index, 1);
        resolve("left");
      },
      answered: () => {
        if (this.#sent.delete(queued)) this.#advance();
      },
    };
  }

  #advance(): void {
    const now = this.#now();
    /** The index of the oldest request that is not late; -1 if there is none. */
    const timely = (): number =>
      this.#waiting.findIndex(({ since }) => between(since, now) <= LOCAL_LIMITS.regionQueueMillis);
    while (this.#sent.size < LOCAL_LIMITS.regionRequests) {
      // Late requests come last. If the oldest always came first, all would be late, and their clients about to leave.
      const [next] = this.#waiting.splice(Math.max(0, timely()), 1);
      if (next === undefined) break;
      this.#sent.add(next);
      next.resolve("send");
    }
    // After a burst, however large, late requests have their turn. In an overload, newer ones always come first.
    const firstTimely = timely();
    if (firstTimely < 0) this.#keptUpAt = now;
    else if (between(this.#keptUpAt, now) > LOCAL_LIMITS.regionOverloadMillis) {
      for (const { resolve } of this.#waiting.splice(0, firstTimely)) resolve("overloaded");
    }
    if (this.#waiting.length > 0 && !this.#isProbing) void this.#waitForProcess();
  }

  async #waitForProcess(): Promise<void> {
    this.#isProbing = true;
    const before = [...this.#sent];
    const isAlive = await this.#probe();
    this.#isProbing = false;
    for (const queued of before) this.#sent.delete(queued);
    if (!isAlive) for (const { resolve } of this.#waiting.splice(0)) resolve("silent");
    this.#advance();
  }
}
