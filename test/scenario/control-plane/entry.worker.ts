// The control plane alone in workerd, with its real Durable Objects and API. The edge is replaced by a shard with three
// entries, and by an explanation that repeats its request.

import { DurableObject } from "cloudflare:workers";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import type { Explanation } from "../../../config/runtime/explain/explanation-schema.ts";
import { API_LIMITS } from "../../../control-plane/api/limits.ts";
import { controlFetch, loadedWhenCreated, loadMeter } from "../../../control-plane/worker.ts";
import { liftTimeouts } from "../../../edge/local/lift-timeouts.ts";

export { Hub } from "../../../control-plane/worker.ts";
export const Meter = loadedWhenCreated(loadMeter);

liftTimeouts();
// A token regains no request during a test, however slow the machine is.
Object.assign(API_LIMITS, { apiRequestsPerSecond: 1 / 3_600 });

export class Shard extends DurableObject<Environment> {
  override async fetch(request: Request): Promise<Response> {
    if (new URL(request.url).pathname === "/dry-run") return Response.json({ v: 1, entries: 3, bytes: 300 });
    const { vector } = await request.json<{ vector: Record<string, number> }>();
    return Response.json({ v: 1, vector });
  }
}

export default {
  fetch: (request, env, ctx) => {
    // The messages that edges send to hubs and meters, because this script has no edge.
    const [, kind, path] = /^\/test\/(hub|meter)(\/.+)$/.exec(new URL(request.url).pathname) ?? [];
    if (kind !== undefined) {
      const node = kind === "hub" ? env.HUB.getByName("hub:weur") : env.METER.getByName("meter:weur");
      return node.fetch(`https://node${path}`, request);
    }
    return controlFetch(request, env, ctx, {
      explain: async ({ url }) => ({ kind: "explained", explanation: { url } as Explanation }),
      purgedUrls: (url) => [url],
      prefetchUrl: async () => ({ kind: "failed", detail: "there is no edge here" }),
      probe: () => Promise.reject(new Error("there is no edge here")),
      timeOrigins: () => Promise.reject(new Error("there is no edge here")),
    });
  },
} satisfies ExportedHandler<Environment>;
