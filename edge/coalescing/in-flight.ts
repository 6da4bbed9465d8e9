// Request coalescing, also known as singleflight or collapsed forwarding: concurrent requests for one key share one
// piece of work, such as a fetch from the origin. `InFlight` is the table of that work. A caller uses it like this:
//
//   1. `find(key)`. If there is work that the request may join, pass the work's promise to `waitFor`.
//      The table holds no results: the caller's `Work` has that promise, which all of its requests await.
//   2. Otherwise start the work, unless the table `isFull`, and call `register(work, key)`.
//   3. When the work is over, call `end(work)`. The next request for the key starts new work.
//
// Nothing is awaited between steps 1 and 2, so two requests cannot both start the work. Unlike in Go's singleflight,
// work can stop accepting requests while it runs: the caller's `mayJoin` refuses a fetch whose URL has been purged.
//
// This file knows nothing of HTTP. A shard, which is one of a region's cache servers, has three such tables: for cache
// misses (edge/shard/fetch/flights.ts), for the parts of large files (edge/shard/segments/segment-owner.ts), and for
// bodies that are being compressed (edge/shard/upstream/negotiation.ts). Equal requests also wait for each other
// before they reach a shard, in the Worker that took them (edge/crowds/crowds.ts).

import type { After } from "../../config/runtime/time/timers.ts";
import type { Millis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import { flightMemory } from "../body/flight-memory.ts";

export class InFlight<Key, Work extends object> {
  readonly #max: number;
  readonly #mayJoin: (work: Work) => boolean;
  readonly #byKey = new Map<Key, Work>();
  /** All work under way, with the keys it was registered under, even where newer work has replaced it. */
  readonly #keysOf = new Map<Work, Key[]>();

  /** At most `max` pieces of work at once. `mayJoin` is called for a piece of work before a request joins it. */
  constructor(max: number, mayJoin: (work: Work) => boolean) {
    this.#max = max;
    this.#mayJoin = mayJoin;
  }

  get size(): number {
    return this.#keysOf.size;
  }

  /** Whether no more work may begin: there is too much of it, or no memory for it in the isolate. */
  get isFull(): boolean {
    return this.#keysOf.size >= this.#max || flightMemory.isFull;
  }

  has(work: Work): boolean {
    return this.#keysOf.has(work);
  }

  /** Everything under way, in the order in which it began. */
  [Symbol.iterator](): IterableIterator<Work> {
    return this.#keysOf.keys();
  }

  /** The work under way for a key, if a request may join it now. */
  find(key: Key): Work | undefined {
    const work = this.#byKey.get(key);
    return work !== undefined && this.#mayJoin(work) ? work : undefined;
  }

  /** Registers work, such as a fetch, under `key`, replacing any older work there. Work may have several keys. */
  register(work: Work, key: Key): void {
    this.#byKey.set(key, work);
    this.#keysOf.getOrInsert(work, []).push(key);
  }

  /** Registers work without a key. No request can join it, but it counts towards `max`. */
  registerUnkeyed(work: Work): void {
    this.#keysOf.set(work, []);
  }

  /** Removes work that has ended. Newer work under the same keys stays. */
  end(work: Work): void {
    for (const key of this.#keysOf.get(work) ?? []) if (this.#byKey.get(key) === work) this.#byKey.delete(key);
    this.#keysOf.delete(work);
  }
}

/**
 * Waits for `head`, the shared work's result, such as a response whose headers have arrived. Resolves to undefined
 * after `timeout`, or when `signal` fires. The work itself continues, because other requests may be waiting for it.
 */
export function waitFor<Result>(
  head: Promise<Result>,
  timeout: Millis,
  after: After,
  signal?: CancelSignal,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const leave = () => {
      cancel();
      resolve(undefined);
    };
    const stopTimer = after(timeout, leave);
    const cancel = () => {
      stopTimer();
      signal?.removeEventListener("abort", leave);
    };
    if (signal?.aborted) return leave();
    signal?.addEventListener("abort", leave);
    head.then(
      (result) => {
        cancel();
        resolve(result);
      },
      (cause) => {
        cancel();
        reject(cause);
      },
    );
  });
}

/** An `AbortController` for pure code, which cannot use the platform's. */
export class Cancellation implements CancelSignal {
  readonly #listeners = new Set<() => void>();
  #aborted = false;

  get aborted(): boolean {
    return this.#aborted;
  }

  addEventListener(_type: "abort", listener: () => void): void {
    this.#listeners.add(listener);
  }

  removeEventListener(_type: "abort", listener: () => void): void {
    this.#listeners.delete(listener);
  }

  abort(): void {
    if (this.#aborted) return;
    this.#aborted = true;
    for (const listener of this.#listeners) listener();
    this.#listeners.clear();
  }
}
