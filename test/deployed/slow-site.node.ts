// A site in three regions whose origin is near the shield in Virginia, and takes as long as its story says.
// Its stories are played twice. In the second run (world-of-run.ts), each request meets a new isolate of the edge.

import type { StartIsolate } from "../cost/isolate.node.ts";
import { ORIGIN_MILLIS, unlessAborted } from "../cost/platform.node.ts";
import type { IsolateLimit } from "./isolate-limits.ts";
import { oneRoute, type Visited, type Visitor, WholeSite } from "./whole-site.node.ts";
import { worldOfRun } from "./world-of-run.ts";

/** A data centre in each region. */
export const DATA_CENTRES = ["IAD", "AMS", "NRT"] as const;

/** Marks the requests that an edge sends itself. */
const FROM_EDGE = "x-from-edge";

const marking =
  (send: typeof fetch): typeof fetch =>
  (url, init) =>
    send(url, { ...init, headers: [...new Headers(init?.headers), [FROM_EDGE, "1"]] });

/** How the origin responds. By default it sends a cacheable page at once. */
interface Page {
  /** In milliseconds, with the way there and back. */
  readonly takes?: number;
  readonly status?: number;
  readonly cacheControl?: string;
  /** The response has this media type, and no length. */
  readonly streams?: string;
  /** By default the path. */
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface SiteOptions {
  readonly shards?: number;
  /** The origin renders so many pages at once, and queues the others. It also finishes cancelled ones. */
  readonly workers?: number;
  /** Settings of the origin and of the route. */
  readonly origin?: object;
  readonly route?: object;
  readonly otherOrigins?: object;
  /** Cloudflare responds to the objects' requests with this status and these headers, if there are any. */
  readonly forObjects?: () => ResponseInit | undefined;
  /** The story needs an isolate's memory, so the second run keeps its isolates too. Names the manual's limit. */
  readonly lastingIsolates?: IsolateLimit;
  readonly pageAt: (path: string, request: Request) => Page;
}

export const slowest = (visits: readonly Visited[]): number => Math.max(...visits.map(({ took }) => took));

export class SlowSite extends WholeSite {
  /** The paths that were requested from the origin, and the most requests that the origin had at once. */
  readonly requests: string[] = [];
  mostAtOnce = 0;
  /** How many requests `forObjects` has responded to. */
  intercepted = 0;
  #atOnce = 0;
  readonly #workersFreeAt: number[] | undefined;

  /** A deployment whose hubs have joined. */
  static override async start(start: StartIsolate, options: SiteOptions): Promise<SlowSite> {
    const site = new SlowSite(start, options);
    for (const from of DATA_CENTRES) await site.get(`/start/${from}`, { from });
    await site.pass(5_000);
    site.requests.length = 0;
    site.mostAtOnce = 0;
    return site;
  }

  constructor(start: StartIsolate, options: SiteOptions) {
    const { shards = 1, workers, origin, otherOrigins, route, pageAt, forObjects, lastingIsolates } = options;
    super({
      world: worldOfRun(lastingIsolates),
      script: start,
      config: {
        origins: { site: { url: "https://origin.test", shield: "enam", ...origin }, ...otherOrigins },
        regions: { enam: { shards }, weur: { shards }, apac: { shards } },
        ...oneRoute(route),
      },
      edgeFetch: marking,
      respond: (request) => {
        const instead = request.headers.has(FROM_EDGE) ? undefined : forObjects?.();
        if (instead === undefined) return this.#respond(request, pageAt);
        this.intercepted += 1;
        return Promise.resolve(new Response("Just a moment", instead));
      },
    });
    this.#workersFreeAt = workers === undefined ? undefined : Array(workers).fill(0);
  }

  /** `count` visitors who come `apart` milliseconds after each other, by default to /a. */
  visits(
    count: number,
    apart: number,
    visitorOf: (index: number) => Visitor & { readonly path?: string } = () => ({}),
  ): Promise<Visited[]> {
    const visitors = Array.from({ length: count }, (_, index) => ({ after: index * apart, ...visitorOf(index) }));
    return Promise.all(visitors.map(({ path = "/a", ...visitor }) => this.visit(path, visitor)));
  }

  /** Occupies the next free worker, and returns how long the page takes with the wait for it. */
  #render(takes: number): number {
    const freeAt = this.#workersFreeAt?.sort((one, other) => one - other);
    if (freeAt === undefined) return takes;
    freeAt[0] = Math.max(freeAt[0] ?? 0, this.time.now) + takes;
    return freeAt[0] - this.time.now;
  }

  async #respond(request: Request, pageAt: SiteOptions["pageAt"]): Promise<Response> {
    const { url, signal, method } = request;
    const path = new URL(url).pathname;
    const {
      takes = 0,
      status = 200,
      cacheControl = "max-age=3600",
      streams,
      body = path,
      headers: more,
    } = pageAt(path, request);
    this.requests.push(path);
    this.mostAtOnce = Math.max(this.mostAtOnce, ++this.#atOnce);
    await unlessAborted(signal, this.wait(this.#render(takes) - ORIGIN_MILLIS)).finally(() => {
      this.#atOnce -= 1;
    });
    const content = streams
      ? { "content-type": streams }
      : { "content-type": "text/html", "content-length": `${body.length}` };
    const headers = { "cache-control": cacheControl, ...content, ...more };
    return new Response(method === "HEAD" || status === 304 ? null : body, { status, headers });
  }
}
