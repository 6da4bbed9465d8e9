// A fake deployment for `meridian latency`: a server that may place clients by `Meridian-From`, with a cache in each
// region, and an origin. Both record their requests. They respond at once, since times are not tested.

import type { IncomingMessage, RequestListener } from "node:http";
import { type LocalServer, startServer } from "../../fixtures/local-server.node.ts";

export interface Behaviour {
  /** Whether the deployment uses the place that a client states. Longitudes above 60 go to apac, others to enam. */
  readonly places: boolean;
  /** Whether the route's cache key keeps the query. */
  readonly keepsQuery?: boolean;
  /** Makes edges keep copies of hits, under a lease that every response of a region brings. */
  readonly leases?: { readonly now: () => number; readonly lastFor: number };
  /** Breaks the connection instead of sending a response. */
  readonly breaks?: (request: IncomingMessage) => boolean;
}

export class FakeDeployment {
  readonly requests: { readonly url: string; readonly from: string | undefined }[] = [];
  readonly directRequests: string[] = [];
  readonly #servers: LocalServer[] = [];
  readonly #cached = new Set<string>();
  readonly #copied = new Set<string>();
  /** By the place of an edge. */
  readonly #leasedUntil = new Map<string | undefined, number>();

  /** Starts both and returns their addresses. */
  async start(behaviour: Behaviour): Promise<{ readonly cdn: string; readonly origin: string }> {
    const cdn = await this.#listen((request, response) => {
      if (behaviour.breaks?.(request)) return void request.socket.destroy();
      const from = request.headers["meridian-from"]?.toString();
      const url = request.url ?? "";
      this.requests.push({ url, from });
      const longitude = Number(from?.split(/[, ]/)[1] ?? (from === "JP" ? 139 : 0));
      const region = behaviour.places && longitude > 60 ? "apac" : "enam";
      const key = `${region} ${behaviour.keepsQuery === false ? url.split("?")[0] : url}`;
      const hit = this.#cached.has(key);
      this.#cached.add(key);
      response.writeHead(200, {
        "meridian-region": region,
        "cache-status": this.#cacheStatus(hit, from, url, behaviour),
        "server-timing": hit ? "edge;dur=1" : "edge;dur=1, origin;dur=5",
      });
      response.end("a page");
    });
    const origin = await this.#listen((request, response) => {
      this.directRequests.push(request.url ?? "");
      response.end("a page");
    });
    return { cdn, origin };
  }

  #cacheStatus(hit: boolean, from: string | undefined, url: string, { leases }: Behaviour): string {
    const isCopied = this.#copied.has(`${from} ${url}`);
    if (leases !== undefined) {
      if (isCopied && leases.now() < (this.#leasedUntil.get(from) ?? 0)) return "meridian-edge; hit; ttl=60";
      this.#leasedUntil.set(from, leases.now() + leases.lastFor);
      if (hit) this.#copied.add(`${from} ${url}`);
    }
    if (!hit) return "meridian-shield; fwd=uri-miss, meridian-shard; fwd=uri-miss";
    return isCopied ? "meridian-shard; hit; ttl=60; detail=confirmed" : "meridian-shard; hit; ttl=60";
  }

  stop(): void {
    for (const server of this.#servers) server.stop();
  }

  async #listen(listener: RequestListener): Promise<string> {
    const server = await startServer(listener);
    this.#servers.push(server);
    return server.url;
  }
}
