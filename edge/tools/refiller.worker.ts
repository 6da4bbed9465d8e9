// A refiller is a Durable Object that prefetches a list of URLs in its region, for a refill. The control API could not
// do that quickly enough itself: an invocation waits for six responses at a time, and each request would travel to the
// region and back.
// A refiller stores nothing, and belongs to the meters' class, because another class would need a migration in every
// wrangler.toml.
// Invariant: a refiller works on one order at a time, so simultaneous refills do not add up at the origin.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import {
  isWorthRepeating,
  type Prefetched,
  type PrefetchQuery,
  type RefillOrder,
} from "../../config/runtime/prefetch.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import { WorkerPorts } from "../serve/ports.worker.ts";
import { prefetchUrl } from "./prefetch.worker.ts";

/** Responds to a `RefillOrder` with a result for each query, or null for a query that has no result in time. */
export class Refiller {
  readonly #env: Environment;
  #last: Promise<unknown> = Promise.resolve();

  constructor(_ctx: DurableObjectState, env: Environment) {
    this.#env = env;
  }

  /** The response's headers are sent at once, so that the caller's connection is free for other refillers. */
  async fetch(request: Request): Promise<Response> {
    const order = await request.json<RefillOrder>();
    const giveUpAt = now() + order.withinMillis;
    const results: Prefetched[] = [];
    const over = Promise.withResolvers<void>();
    const cancelTimer = after(order.withinMillis, over.resolve);
    void this.#last.then(() => this.#prefetchUrl(order, giveUpAt, results)).then(over.resolve);
    this.#last = over.promise;
    const body = new ReadableStream<Uint8Array>({
      async start(controller) {
        await over.promise;
        cancelTimer();
        controller.enqueue(new TextEncoder().encode(JSON.stringify(results)));
        controller.close();
      },
    });
    return new Response(body, { headers: { "content-type": "application/json" } });
  }

  /** Puts each result at its query's index. A query that times out is tried once more. Never rejects. */
  async #prefetchUrl({ queries, concurrency }: RefillOrder, giveUpAt: number, results: Prefetched[]): Promise<void> {
    const failed = (error: unknown): Prefetched => ({ kind: "failed", detail: String(error).slice(0, 200) });
    // The isolate may have served no client yet, and then knows only the compiled configuration.
    const ports = new WorkerPorts(this.#env);
    const renewed = ports.edge.version.renew(ports);
    const visit = (query: PrefetchQuery): Promise<Prefetched> =>
      Promise.resolve(renewed)
        .then(() => prefetchUrl(this.#env, query, () => undefined))
        .catch(failed);
    const waiting = queries.entries();
    const work = async (): Promise<void> => {
      for (const [index, query] of waiting) {
        if (now() >= giveUpAt) return;
        const first = await visit(query);
        results[index] = first;
        if (isWorthRepeating(first) && now() < giveUpAt) results[index] = await visit(query);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, work));
  }
}
