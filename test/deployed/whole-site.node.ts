// The one harness that plays the deployed script on virtual time: edges, objects, and the control API with `explain`,
// `prefetch` and `tail`. As on Cloudflare, an isolate serves both the site and the control host. A story chooses a
// *world*: one isolate in each data centre, thirty that take turns, or a new one for each request.
// The other sites of this folder add only an origin and steps. They build no platform, and send through `send`.

import { hash } from "node:crypto";
import type { DataCentreStore } from "../../edge/store/data-centre-store.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { emulatedStore } from "../cost/data-centre.ts";
import { controlScript, type Loaded, type StartIsolate, type Surroundings, scriptOf } from "../cost/isolate.node.ts";
import { FREE, Platform, passUntil, type Stepping, waited } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { type BrowserHeaders, navigationHeaders } from "../fixtures/browser-headers.ts";
import { refuseUnknownOptions } from "../fixtures/known-options.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";

export const WORLDS = ["one", "thirty", "new"] as const;
export type World = (typeof WORLDS)[number];

export const SITE_URL = "https://www.site.test";

/** What the edge does for the control API. */
interface ForControl {
  explain(env: object, query: object, recordOf: () => undefined): Promise<unknown>;
  prefetchUrl(env: object, query: object, recordOf: () => undefined): Promise<unknown>;
  purgedUrls(env: object, url: string): readonly string[];
}

const [startScript, startApi] = await Promise.all([
  scriptOf<ForControl>(
    undefined,
    `export { explain } from "./edge/tools/explain/explain.worker.ts";
     export { prefetchUrl, purgedUrls } from "./edge/tools/prefetch.worker.ts";`,
  ),
  controlScript(),
]);

const TOKEN = "the-token-of-this-site";
const API_TOKENS = JSON.stringify([{ name: "admin", sha256: hash("sha256", TOKEN), scopes: ["admin"] }]);

/** The control API's calls are short, so time passes in smaller steps for them. */
export const CONTROL_STEPPING: Stepping = { step: 25 };

const ignore = (): undefined => undefined;

/** A page that may be cached for an hour, unless `headers` say otherwise. */
export const page = (text = "a page", headers: Record<string, string> = {}, status = 200): Response =>
  new Response(text, { status, headers: { "content-type": "text/html", "cache-control": "max-age=3600", ...headers } });

/** A server that accepts the request, and never responds. */
export const hang = ({ signal }: Request): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));

/** The settings of a site that has only this route. */
export const oneRoute = (route?: object) => ({ routes: [{ name: "all", origin: "site", ...route }] });

export interface WholeSiteOptions {
  readonly world: World;
  /** By default: one origin in Virginia, three regions with one shard each, and one route. */
  readonly config?: object;
  /** Responds like every server outside: origins, issuers and collectors. */
  readonly respond?: (request: Request, site: WholeSite) => Response | Promise<Response>;
  /** Another script, such as a mutant. The control API can explain and prefetch only with the default one. */
  readonly script?: StartIsolate;
  /** Wraps the `fetch` of the edges. That of the objects stays as it is. */
  readonly edgeFetch?: (send: typeof fetch) => typeof fetch;
  readonly storeOf?: (time: VirtualTime) => DataCentreStore;
  /** By default, each object has as many as on Cloudflare. */
  readonly connections?: "unlimited";
  readonly seed?: number;
}

/** Where a request arrives. */
export interface Ingress {
  /** The data centre, by default IAD. */
  readonly from?: string;
  /**
   * A number chooses among the world's isolates in that data centre, so the world `new` ignores it. A name is that of
   * an isolate that lasts in every world, and seeds its randomness.
   */
  readonly isolate?: number | string;
}

export interface Sent extends Ingress {
  readonly method?: string;
  readonly body?: string | ReadableStream<Uint8Array>;
  readonly headers?: BrowserHeaders;
  readonly country?: string;
  /** Fires when the client leaves. */
  readonly signal?: AbortSignal;
}

/** A browser that opens a page. Its `headers` come in addition to the usual ones. */
export interface Visitor extends Sent {
  /** Milliseconds until it comes. */
  readonly after?: number;
  /** Milliseconds from then until it disconnects. */
  readonly leavesAfter?: number;
}

export interface Visited {
  readonly status: number;
  readonly headers: Headers;
  readonly cacheStatus: string;
  readonly text: string;
  /** Milliseconds until the end of the response's body. */
  readonly took: number;
}

/** An isolate of the edge. It keeps the bindings of the deployment under which it has started. */
interface Isolate {
  readonly around: Surroundings;
  readonly script: Loaded & Partial<ForControl>;
  readonly env: object;
  api?: ReturnType<typeof startApi>;
}

export class WholeSite {
  readonly usage = new Usage();
  readonly time = new VirtualTime();
  readonly platform: Platform;
  /** The requests that have reached servers outside. */
  readonly fetched: Request[] = [];
  /** The regions whose objects respond to no call. */
  readonly silent = new Set<string>();
  readonly #options: WholeSiteOptions;
  readonly #isolates = new Map<string, Isolate>();
  readonly #stores = new Map<string, DataCentreStore>();
  #turns = 0;
  #visitors = 0;

  /** A deployment whose hubs have joined. */
  static async start(options: WholeSiteOptions): Promise<WholeSite> {
    const site = new WholeSite(options);
    await site.get("/start", { isolate: "first" });
    await site.pass(30_000);
    site.fetched.length = 0;
    return site;
  }

  constructor(options: WholeSiteOptions) {
    const { config, respond = () => page(), script = startScript, connections, seed = 1 } = options;
    this.#options = options;
    this.platform = new Platform({
      time: this.time,
      usage: this.usage,
      chances: new Chances(seed),
      start: script,
      config: {
        origins: { site: { url: "https://origin.test", place: "enam" } },
        regions: { enam: { shards: 1 }, weur: { shards: 1 }, apac: { shards: 1 } },
        ...oneRoute(),
        ...config,
      },
      connections: connections === "unlimited" ? undefined : ORIGIN_LIMITS.platformConnections,
      origin: (request) => {
        this.fetched.push(request);
        return respond(request, this);
      },
    });
    this.platform.isSilent = (name) => this.silent.has(name.split(":")[1] ?? "");
  }

  /** Gives further bindings to the isolates that start later. `place` is a data centre, or an object's region. */
  bind(bindingsIn: (place: string) => object): void {
    const envOf = this.platform.env.bind(this.platform);
    this.platform.env = (place, ...rest) => ({ ...envOf(place, ...rest), ...bindingsIn(place) });
  }

  /** Sends a request with only these headers to a path of the site, or to a URL. It ends only while time passes. */
  async send(path: string, sent: Sent = {}): Promise<Response> {
    refuseUnknownOptions(sent, ["from", "isolate", "method", "body", "headers", "country", "signal"]);
    const { from = "IAD", isolate, method = "GET", body, country, signal } = sent;
    const { script, env } = this.edge(from, isolate);
    const headers = { ...(typeof body === "string" && { "content-length": `${body.length}` }), ...sent.headers };
    const request = new Request(new URL(path, SITE_URL), { method, headers, body, duplex: "half" });
    // Node's copy of a signal misses the abort once its request is garbage-collected.
    if (signal !== undefined) Object.defineProperty(request, "signal", { value: signal });
    const cf = { colo: from, country, clientAcceptEncoding: sent.headers?.["accept-encoding"] };
    return script.serve(Object.assign(request, { cf }), env, ignore, ignore);
  }

  /** A new visitor's request. It ends only while time passes. */
  async visit(path: string, { after = 0, leavesAfter, ...sent }: Visitor = {}): Promise<Visited> {
    await this.wait(after);
    const visitor = ++this.#visitors;
    const sentAt = this.time.now;
    const response = await this.send(path, {
      ...sent,
      headers: { ...navigationHeaders(visitor), "cf-connecting-ip": `198.51.100.${visitor % 250}`, ...sent.headers },
      ...(leavesAfter !== undefined && { signal: this.#abortedAfter(leavesAfter) }),
    });
    const [{ status, headers }, text] = [response, await response.text()];
    return { status, headers, cacheStatus: headers.get("cache-status") ?? "", text, took: this.time.now - sentAt };
  }

  /** A visit, while time passes. */
  get(path: string, visitor?: Visitor): Promise<Visited> {
    return this.until(this.visit(path, visitor));
  }

  /** `count` visits, `apart` milliseconds after each other. No visitor waits for an earlier one. */
  steadily(count: number, apart: number, visit: (index: number) => Promise<Visited>): Promise<Visited[]> {
    const visits = Array.from({ length: count }, (_, index) => this.wait(index * apart).then(() => visit(index)));
    return this.until(Promise.all(visits));
  }

  /** Calls the control API, with a POST if there is a body. It ends only while time passes. */
  beginControl(path: string, body?: object, ingress?: Ingress): Promise<Response> {
    const request = new Request(`https://control.site.test${path}`, {
      method: body === undefined ? "GET" : "POST",
      headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" },
      body: body && JSON.stringify(body),
    });
    return this.#toControl(request, ingress);
  }

  /** The same, while time passes. The response's body arrives only while more time passes. */
  control(path: string, body?: object, ingress?: Ingress): Promise<Response> {
    return this.until(this.beginControl(path, body, ingress), CONTROL_STEPPING);
  }

  /** Like `control`, for a request with its own credentials, or none. */
  sendToControl(request: Request, ingress?: Ingress): Promise<Response> {
    return this.until(this.#toControl(request, ingress), CONTROL_STEPPING);
  }

  /** The text of the control API's response. Rejects if that is an error. */
  async text(path: string, body?: object): Promise<string> {
    const response = await this.control(path, body);
    const text = await this.until(response.text());
    if (!response.ok) throw new Error(`${path} got a ${response.status}: ${text}`);
    return text;
  }

  /**
   * `config apply`, by default with `--canary none`. The origins and routes that `version` lacks are those of the first
   * deployment. Returns the API's response as soon as a hub has accepted the version.
   */
  async submit(version: object, ingress?: Ingress) {
    const { origins, routes } = this.platform.parts.config as Record<string, unknown>;
    const response = await this.control(
      "/v1/config/versions",
      { origins, routes, canary: "none", ...version },
      ingress,
    );
    if (!response.ok) throw new Error(`config apply got a ${response.status}: ${await response.text()}`);
    return response.json();
  }

  /** `submit`, and the half minute after it. */
  async apply(version: object): Promise<void> {
    await this.submit(version);
    await this.pass(30_000);
  }

  /** Deploys the first configuration with this change. The objects restart, and keep their disks. Edges go on running. */
  deploy(change: object = {}): void {
    this.platform.deploy({ ...this.platform.parts.config, ...change });
  }

  /** Ends after this many milliseconds, while somebody else lets time pass. */
  wait(duration: number): Promise<void> {
    return waited(this.time, duration);
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  /** Lets time pass until `work` has ended. */
  until<Result>(work: Promise<Result>, stepping?: Stepping): Promise<Result> {
    return passUntil(this.time, work, stepping);
  }

  /** The isolate for a data centre's next request. */
  edge(colo: string, isolate?: Ingress["isolate"]): Isolate {
    const turn = ++this.#turns;
    const { world } = this.#options;
    const isNamed = typeof isolate === "string";
    if (world === "new" && !isNamed) return this.#startEdge(colo, `${colo} new ${turn}`);
    const key = `${colo} ${isolate ?? (world === "thirty" ? turn % 30 : 0)}`;
    const edge = this.#isolates.get(key) ?? this.#startEdge(colo, isNamed ? isolate : key);
    this.#isolates.set(key, edge);
    return edge;
  }

  /** The store of the isolate with this name. All isolates of a data centre share one. */
  protected storeFor(colo: string, _isolate: string): DataCentreStore {
    const store = this.#stores.get(colo) ?? (this.#options.storeOf ?? emulatedStore)(this.time);
    this.#stores.set(colo, store);
    return store;
  }

  #startEdge(colo: string, name: string): Isolate {
    const { platform, time } = this;
    const send = platform.fetching(FREE);
    const fetch = this.#options.edgeFetch?.(send) ?? send;
    const around = { time, chance: platform.parts.chances.of(name), fetch, timers: FREE };
    const env = { ...platform.env(colo, FREE, "edge"), API_TOKENS, STORE: this.storeFor(colo, name) };
    return { around, script: platform.parts.start(around), env };
  }

  #toControl(request: Request, { from = "IAD", isolate }: Ingress = {}): Promise<Response> {
    const edge = this.edge(from, isolate);
    const { env } = edge;
    const script = edge.script as ForControl;
    edge.api ??= startApi(edge.around);
    const ports = {
      explain: (query: object) => script.explain(env, query, ignore),
      prefetchUrl: (query: object) => script.prefetchUrl(env, query, ignore),
      purgedUrls: (url: string) => script.purgedUrls(env, url),
      ownCode: [],
    };
    return edge.api.controlFetch(Object.assign(request, { cf: { colo: from } }), env, { waitUntil: ignore }, ports);
  }

  #abortedAfter(duration: number): AbortSignal {
    const client = new AbortController();
    void this.wait(duration).then(() => client.abort());
    return client.signal;
  }
}
