// A site on virtual time whose objects have six connections each: the deployed script in three regions, and an origin
// near the shield in Virginia that takes as long as its user says. In the second run (test/run/second-run.ts), each
// request meets a new isolate of the edge.

import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import type { StartIsolate } from "../cost/isolate.node.ts";
import { type Edge, FREE, ORIGIN_MILLIS, Platform, passUntil, unlessAborted, waited } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { type BrowserHeaders, navigationHeaders } from "../fixtures/browser-headers.ts";
import { refuseUnknownOptions } from "../fixtures/known-options.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { ISOLATE_LIMITS, type IsolateLimit } from "./isolate-limits.ts";

/** A data centre in each region. */
export const DATA_CENTRES = ["IAD", "AMS", "NRT"] as const;

/** Marks the requests that an edge sends itself. */
const FROM_EDGE = "x-from-edge";

export const IS_SECOND_RUN: boolean = process.env.MERIDIAN_TEST_NEW_ISOLATES === "1";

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

export interface Visitor {
  readonly from?: string;
  /** Of its data centre. The second run ignores it. */
  readonly isolate?: number;
  readonly method?: string;
  readonly headers?: BrowserHeaders;
  /** Milliseconds until it comes. */
  readonly after?: number;
  /** Milliseconds from then until it disconnects. */
  readonly leavesAfter?: number;
}

export interface Visited {
  readonly status: number;
  readonly cacheStatus: string;
  readonly text: string;
  readonly took: number;
}

export const slowest = (visits: readonly Visited[]): number => Math.max(...visits.map(({ took }) => took));

export class SlowSite {
  readonly time = new VirtualTime();
  readonly platform: Platform;
  /** The paths that were requested from the origin, and the most requests that the origin had at once. */
  readonly requests: string[] = [];
  mostAtOnce = 0;
  /** How many requests `forObjects` has responded to. */
  intercepted = 0;
  #atOnce = 0;
  #visitors = 0;
  #newIsolates = 0;
  readonly #keepsIsolates: boolean;
  readonly #workersFreeAt: number[] | undefined;
  readonly #edges = new Map<string, Edge>();

  /** A deployment whose hubs have joined. */
  static async start(start: StartIsolate, options: SiteOptions): Promise<SlowSite> {
    const site = new SlowSite(start, options);
    for (const from of DATA_CENTRES) await site.until(site.visit(`/start/${from}`, { from }));
    await site.pass(5_000);
    site.requests.length = 0;
    site.mostAtOnce = 0;
    return site;
  }

  constructor(start: StartIsolate, options: SiteOptions) {
    const { shards = 1, workers, origin, otherOrigins, route, pageAt, forObjects, lastingIsolates } = options;
    if (lastingIsolates !== undefined && !Object.hasOwn(ISOLATE_LIMITS, lastingIsolates))
      throw new Error(`test/deployed/isolate-limits.ts has no limit "${lastingIsolates}".`);
    this.#keepsIsolates = !IS_SECOND_RUN || lastingIsolates !== undefined;
    this.#workersFreeAt = workers === undefined ? undefined : Array(workers).fill(0);
    const config = {
      origins: { site: { url: "https://origin.test", shield: "enam", ...origin }, ...otherOrigins },
      regions: { enam: { shards }, weur: { shards }, apac: { shards } },
      routes: [{ name: "all", origin: "site", ...route }],
    };
    this.platform = new Platform({
      time: this.time,
      usage: new Usage(),
      chances: new Chances(1),
      start,
      config,
      connections: ORIGIN_LIMITS.platformConnections,
      origin: (request) => {
        const instead = request.headers.has(FROM_EDGE) ? undefined : forObjects?.();
        if (instead === undefined) return this.#respond(request, pageAt);
        this.intercepted += 1;
        return Promise.resolve(new Response("Just a moment", instead));
      },
    });
  }

  /** A new visitor's request. It ends only while time passes. */
  async visit(path: string, options: Visitor = {}): Promise<Visited> {
    refuseUnknownOptions(options, ["from", "isolate", "method", "headers", "after", "leavesAfter"]);
    const { from = "IAD", isolate = 0, method = "GET", headers, after = 0, leavesAfter } = options;
    await waited(this.time, after);
    const visitor = ++this.#visitors;
    const own = { ...navigationHeaders(visitor), "cf-connecting-ip": `198.51.100.${visitor % 250}`, ...headers };
    const startedAt = this.time.now;
    const sent = {
      method,
      headers: own,
      ...(leavesAfter !== undefined && { signal: this.#abortedAfter(leavesAfter) }),
    };
    const response = await this.platform.serve(this.edge(from, isolate), path.slice(1), sent);
    const [cacheStatus, text] = [response.headers.get("cache-status") ?? "", await response.text()];
    return { status: response.status, cacheStatus, text, took: this.time.now - startedAt };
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

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  /** Lets time pass until `work` has ended. */
  until<Result>(work: Promise<Result>): Promise<Result> {
    return passUntil(this.time, work);
  }

  /** The isolate for one request. */
  edge(colo: string, isolate: number): Edge {
    if (!this.#keepsIsolates) return this.#startEdge(colo, `${colo} new ${++this.#newIsolates}`);
    const name = `${colo} ${isolate}`;
    const edge = this.#edges.get(name) ?? this.#startEdge(colo, name);
    this.#edges.set(name, edge);
    return edge;
  }

  #startEdge(colo: string, name: string): Edge {
    const { time, chances, start } = this.platform.parts;
    const send = this.platform.fetching(FREE);
    const marking: typeof fetch = (url, init) =>
      send(url, { ...init, headers: [...new Headers(init?.headers), [FROM_EDGE, "1"]] });
    return { colo, script: start({ time, chance: chances.of(name), fetch: marking, timers: FREE }) };
  }

  #abortedAfter(duration: number): AbortSignal {
    const client = new AbortController();
    void waited(this.time, duration).then(() => client.abort());
    return client.signal;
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
    await unlessAborted(signal, waited(this.time, this.#render(takes) - ORIGIN_MILLIS)).finally(() => {
      this.#atOnce -= 1;
    });
    const content = streams
      ? { "content-type": streams }
      : { "content-type": "text/html", "content-length": `${body.length}` };
    const headers = { "cache-control": cacheControl, ...content, ...more };
    return new Response(method === "HEAD" || status === 304 ? null : body, { status, headers });
  }
}
