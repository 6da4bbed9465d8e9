// A *refill* fetches popular URLs again after a purge. A refiller is the Durable Object that does so in one region. The
// control API would be too slow: it can wait for only six responses at once, and each would travel to the region and back.
// A refiller stores nothing. ../worker.ts runs it inside the meters' class, because a class of its own would need a
// migration in every wrangler.toml.
// An order begins when the previous one has ended or run out of time, so simultaneous refills do not add up at the origin.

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

/** Responds to a `RefillOrder` with its queries' results. One that has no result in time is null, or missing at the end. */
export class Refiller {
  readonly #env: Environment;
  #previousOrder: Promise<unknown> = Promise.resolve();

  constructor(_ctx: DurableObjectState, env: Environment) {
    this.#env = env;
  }

  /** The response's headers are sent at once, so that the caller's connection is free for other refillers. */
  async fetch(request: Request): Promise<Response> {
    const order = await request.json<RefillOrder>();
    const giveUpAt = now() + order.withinMillis;
    const results: Prefetched[] = [];
    // The order ends with its last result, or at its deadline. Its time in the queue counts towards that.
    const ended = Promise.withResolvers<void>();
    const cancelTimer = after(order.withinMillis, ended.resolve);
    void this.#previousOrder.then(() => this.#run(order, giveUpAt, results)).then(ended.resolve);
    this.#previousOrder = ended.promise;
    const body = new ReadableStream<Uint8Array>({
      async start(controller) {
        await ended.promise;
        cancelTimer();
        controller.enqueue(new TextEncoder().encode(JSON.stringify(results)));
        controller.close();
      },
    });
    return new Response(body, { headers: { "content-type": "application/json" } });
  }

  /** Puts each result at its query's index. A query that times out is tried once more. Never rejects. */
  async #run({ queries, concurrency }: RefillOrder, giveUpAt: number, results: Prefetched[]): Promise<void> {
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
