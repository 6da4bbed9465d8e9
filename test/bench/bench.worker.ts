// The deployed script with additional paths in the same process, so that the benchmark compares like with like. Paths
// that begin with `/bare` are the floors: what the runtime needs to move the bytes, without any cache logic.
// `/shard-alone` repeats the edge's last request to a shard, and `/hub/weur/purges` is a hub's own path.
// `/store-calls` counts the calls of the Cache API. Everything else is the deployed script.

import { DurableObject } from "cloudflare:workers";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { allowance } from "../../edge/shard/isolate.worker.ts";
import { CONTEXT_HEADER, META_HEADER, type RequestContext } from "../../edge/tier/wire.ts";
import edge from "../../edge/worker.ts";
import { storeCalls, withStore } from "./default-route.worker.ts";

export { Hub, Meter, Shard } from "../../edge/worker.ts";

// The rows for new URLs measure a scout together with its fill.
allowance.lift();

interface BenchEnvironment extends Environment {
  readonly CONSTANT: DurableObjectNamespace<Constant>;
  readonly ORIGIN_NEAR: Fetcher;
}

const BODY = new TextEncoder().encode("m".repeat(1024));

/** The path and query of a URL. Parsing the URL would add to every floor. */
const targetOf = (url: string): string => url.slice(url.indexOf("/", "https://".length));

/**
 * What the runtime needs for a hit's headers alone: reads those of the request, and sends as many as an edge hit has.
 */
function withHeaders(request: Request): Response {
  const received = [...request.headers].length;
  const headers = {
    age: `${received}`,
    "cache-control": "max-age=600",
    "content-length": `${BODY.byteLength}`,
    "content-type": "text/plain",
    date: "Mon, 21 Dec 2026 10:00:00 GMT",
    "Cache-Status": `meridian-edge;hit;ttl=${received}`,
    "Server-Timing": "edge;dur=0, route;dur=0",
    "Meridian-Region": "weur",
    "Meridian-Request-Id": crypto.randomUUID(),
    via: "1.1 meridian",
  };
  return new Response(BODY, { headers, encodeBody: "manual" });
}

/**
 * What the runtime needs for the messages of a shard's hit alone: reads the request's headers and context, and sends
 * headers and metadata.
 */
function withMeta(request: Request): Response {
  const received = [...request.headers].length;
  const context = JSON.parse(request.headers.get(CONTEXT_HEADER) ?? "{}") as Partial<RequestContext>;
  const now = Date.now();
  const meta = {
    v: 1,
    answered: { outcome: "hit", by: "shard" },
    cacheStatus: [`meridian-shard;hit;ttl=${received}`],
    seen: context.vector,
    vector: context.vector,
    bornAt: now,
    validFor: received,
    timings: { shard: 0 },
    copy: { vary: ["accept-encoding"], terms: { bornAt: now, freshFor: 600_000, staleFor: 0, revalidates: false } },
  };
  const headers = {
    "cache-control": "max-age=600",
    "content-length": `${BODY.byteLength}`,
    "content-type": "text/plain",
    date: "Mon, 21 Dec 2026 10:00:00 GMT",
    [META_HEADER]: JSON.stringify(meta),
  };
  return new Response(BODY, { headers, encodeBody: "manual" });
}

/** The origin's response, fetched as the shard does it, read whole and passed on. */
async function fromOrigin(env: BenchEnvironment, path: string): Promise<Response> {
  const response = await env.ORIGIN_NEAR.fetch(`http://origin.test${path}`);
  return new Response(await response.arrayBuffer(), response);
}

export class Constant extends DurableObject<BenchEnvironment> {
  #page: ArrayBuffer | undefined;

  override async fetch(request: Request): Promise<Response> {
    switch (targetOf(request.url)) {
      case "/bare-object":
        return new Response(BODY);
      case "/bare-object-page":
        this.#page ??= await (await fromOrigin(this.env, "/page")).arrayBuffer();
        return new Response(this.#page);
      case "/bare-object-fetch":
        return fromOrigin(this.env, "/bare");
      case "/bare-object-fetch-twice":
        await fromOrigin(this.env, "/bare");
        return fromOrigin(this.env, "/bare");
      case "/bare-object-fetch-page":
        return fromOrigin(this.env, "/page");
      case "/bare-object-relay": {
        const response = await this.env.CONSTANT.getByName("far").fetch("https://node/bare-object-fetch");
        return new Response(await response.arrayBuffer(), response);
      }
      default:
        return withMeta(request);
    }
  }
}

/** The edge's last request to a shard. */
let lastShardRequest: { readonly object: string; readonly url: string; readonly init: RequestInit } | undefined;

/** The environment, which records requests to shards. */
const watched = (env: BenchEnvironment): BenchEnvironment => ({
  ...env,
  SHARD: {
    getByName: (object: string, options?: DurableObjectNamespaceGetDurableObjectOptions) => {
      const stub = env.SHARD.getByName(object, options);
      return {
        fetch(url: string, init: RequestInit) {
          if (url.endsWith("/request")) lastShardRequest = { object, url, init: { ...init, signal: null } };
          return stub.fetch(url, init);
        },
      };
    },
  } as unknown as DurableObjectNamespace,
});

export default {
  async fetch(request, env, ctx) {
    const target = targetOf(request.url);
    if (target === "/bare") return new Response(BODY);
    if (target === "/bare-fields") return withHeaders(request);
    if (target === "/hub/weur/purges") return env.HUB.getByName("hub:weur").fetch("https://node/purges", request);
    if (target === "/bare-fetch") return fromOrigin(env, "/bare");
    if (target === "/shard-alone" || target === "/bare-object-facts") {
      if (lastShardRequest === undefined) return new Response("nothing was asked of a shard yet", { status: 500 });
      const object =
        target === "/shard-alone" ? env.SHARD.getByName(lastShardRequest.object) : env.CONSTANT.getByName("bare");
      const { headers, body, status } = await object.fetch(lastShardRequest.url, lastShardRequest.init);
      return new Response(body, { status, headers, encodeBody: "manual" });
    }
    if (target.startsWith("/bare-object")) return env.CONSTANT.getByName("bare").fetch(request);
    if (target === "/store-calls") return Response.json(storeCalls);
    return edge.fetch(request, target === "/watched" ? watched(env) : (withStore(target, env) ?? env), ctx);
  },
} satisfies ExportedHandler<BenchEnvironment>;
