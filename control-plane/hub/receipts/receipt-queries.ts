// Queries other regions' hubs for the state of purges. While a query to a region is pending, further purges are batched
// into the next one, so that hundreds of waiting clients cost a few messages. The region may hold a query open until
// its purges are applied; the number of open queries and of purges in each is bounded.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import type { AwaitResponse } from "../../purge/wire.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { PeerPort } from "../ports.ts";
import type { Completions } from "./completions.ts";

/**
 * The maximum number of this hub's long-polling queries at once. With one per other region, that is enough for nine
 * regions.
 */
const AWAIT_CONCURRENCY = 8;

/** Called with a region's response to a query for `dots`. */
export type OnResponse = (response: AwaitResponse, dots: readonly Dot[]) => void;

interface QueryBatch {
  readonly dots: Map<string, Dot>;
  /** How long the region may delay its response. */
  within: Millis;
  readonly responded: Promise<boolean>;
  readonly resolve: (responded: boolean) => void;
}

interface Queue {
  readonly region: RegionId;
  readonly kind: "held" | "at-once";
  next: QueryBatch | undefined;
  isQuerying: boolean;
}

export class ReceiptQueries {
  readonly #peers: PeerPort;
  readonly #onResponse: OnResponse;
  readonly #completions: Completions;
  /**
   * Each region's two queues, for long-polling queries and for immediate ones. The least recently served comes first.
   */
  readonly #queues = new Map<string, Queue>();
  #held = 0;

  constructor(peers: PeerPort, completions: Completions, onResponse: OnResponse) {
    this.#peers = peers;
    this.#completions = completions;
    this.#onResponse = onResponse;
  }

  /**
   * Queries a region for these purges. The region responds once they are applied there, or when `within` is over.
   * Resolves after `onResponse` was called for all, with whether the region responded.
   */
  query(region: RegionId, dots: readonly Dot[], within: Millis): Promise<boolean> {
    const queue = this.#queueOf(region, within > 0 ? "held" : "at-once");
    queue.next ??= newBatch();
    const batch = queue.next;
    for (const dot of dots) batch.dots.set(formatDot(dot), dot);
    batch.within = millis(Math.max(batch.within, within));
    this.#start();
    return batch.responded;
  }

  #start(): void {
    for (const [name, queue] of [...this.#queues]) {
      const { next } = queue;
      if (next === undefined || queue.isQuerying) continue;
      if (queue.kind === "held" && this.#held >= AWAIT_CONCURRENCY) continue;
      this.#queues.delete(name);
      this.#queues.set(name, queue);
      void this.#send(queue, next);
    }
  }

  async #send(queue: Queue, batch: QueryBatch): Promise<void> {
    queue.next = undefined;
    queue.isQuerying = true;
    if (queue.kind === "held") this.#held++;
    const responded = await this.#request(queue.region, batch);
    queue.isQuerying = false;
    if (queue.kind === "held") this.#held--;
    batch.resolve(responded);
    this.#start();
  }

  async #request(region: RegionId, batch: QueryBatch): Promise<boolean> {
    const dots = [...batch.dots.values()];
    try {
      for (let start = 0; start < dots.length; start += HUB_LIMITS.awaitDots) {
        const some = dots.slice(start, start + HUB_LIMITS.awaitDots);
        const complete = this.#completions.among(some);
        const request = { v: 1, dots: some, complete, timeoutMillis: batch.within } as const;
        this.#onResponse(await this.#peers.await(region, request), some);
      }
      return true;
    } catch {
      // Expected while a region is cut off; the receipt reports it.
      return false;
    }
  }

  #queueOf(region: RegionId, kind: Queue["kind"]): Queue {
    const name = `${region} ${kind}`;
    return this.#queues.getOrInsertComputed(name, () => ({ region, kind, next: undefined, isQuerying: false }));
  }
}

function newBatch(): QueryBatch {
  const { promise: responded, resolve } = Promise.withResolvers<boolean>();
  return { dots: new Map(), within: millis(0), responded, resolve };
}
