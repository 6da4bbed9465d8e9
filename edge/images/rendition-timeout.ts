// Limits how long visitors wait for a rendition at a shard. A transformation is billed even if nobody waits any more.
// So the request stays in its flight, and the late result is stored under the usual checks of purges.
// The time counts from a key's first request: once a rendition is overdue, further visitors get the original at once.

import type { After } from "../../config/runtime/time/timers.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { discard } from "../body/source.ts";
import { Cancellation, waitFor } from "../coalescing/in-flight.ts";
import type { TierResponse } from "../tier/tier.ts";
import { IMAGE_LIMITS } from "./limits.ts";

interface Clock {
  readonly now: () => EpochMillis;
  readonly after: After;
}

/** The deadlines of the renditions that visitors are waiting for at one shard. */
export class RenditionWaits {
  readonly #clock: Clock;
  /**
   * The deadline of each rendition in progress, by cache key. Each has a flight, so the limit on flights bounds the
   * map.
   */
  readonly #dueAt = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the result of `respond`, or undefined after the deadline. Late calls are cancelled, except the first for
   * `key`, so that the rendition is still stored.
   */
  async inTime(
    key: string,
    respond: (signal: Cancellation) => Promise<TierResponse>,
  ): Promise<TierResponse | undefined> {
    const { now, after } = this.#clock;
    const isFirst = !this.#dueAt.has(key);
    const dueAt = this.#dueAt.getOrInsertComputed(key, () => now() + IMAGE_LIMITS.renditionTimeoutMillis);
    const signal = new Cancellation();
    const pending = respond(signal).finally(() => isFirst && this.#dueAt.delete(key));
    const response = await waitFor(pending, millis(Math.max(0, dueAt - now())), after);
    if (response !== undefined) return response;
    if (!isFirst) signal.abort();
    void pending.then(({ body }) => discard(body));
    return undefined;
  }
}
