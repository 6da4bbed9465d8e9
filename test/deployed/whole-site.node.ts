// The whole deployed script on virtual time: edges, objects, and the control API with `explain`, `prefetch` and `tail`.
// As on Cloudflare, an isolate serves both the site and the control host. A story chooses a *world*: one isolate in each
// data centre, thirty that take turns, or a new one for each request.

import { hash } from "node:crypto";
import type { DataCentreStore } from "../../edge/store/data-centre-store.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { emulatedStore } from "../cost/data-centre.ts";
import { controlScript, type Surroundings, scriptOf } from "../cost/isolate.node.ts";
import { FREE, Platform, passUntil, waited } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { type BrowserHeaders, navigationHeaders } from "../fixtures/browser-headers.ts";
import { refuseUnknownOptions } from "../fixtures/known-options.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";

export const WORLDS = ["one", "thirty", "new"] as const;
type World = (typeof WORLDS)[number];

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
    `export { explain } from "./edge/serve/explain/explain.worker.ts";
     export { prefetchUrl, purgedUrls } from "./edge/serve/prefetch.worker.ts";`,
  ),
  controlScript(),
]);

const TOKEN = "the-token-of-this-site";
const API_TOKENS = JSON.stringify([{ name: "admin", sha256: hash("sha256", TOKEN), scopes: ["admin"] }]);

const ignore = (): undefined => undefined;

/** A page that may be cached for an hour, unless `headers` say otherwise. */
export const page = (text = "a page", headers: Record<string, string> = {}, status = 200): Response =>
  new Response(text, { status, headers: { "content-type": "text/html", "cache-control": "max-age=3600", ...headers } });

/** A server that accepts the request, and never responds. */
export const hang = ({ signal }: Request): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));

interface WholeSiteOptions {
  readonly world: World;
  /** By default: one origin in Virginia, three regions with one shard each, and one route. */
  readonly config?: object;
  /** Responds like every server outside: origins, issuers and collectors. */
  readonly respond?: (request: Request, site: WholeSite) => Response | Promise<Response>;
  readonly storeOf?: (time: VirtualTime) => DataCentreStore;
}

export interface Visitor {
  readonly from?: string;
  /** A lasting isolate of that data centre, whatever the world is. */
  readonly isolate?: string;
  readonly method?: string;
  readonly body?: string | ReadableStream<Uint8Array>;
  readonly headers?: BrowserHeaders;
  /** Fires when the visitor leaves. */
  readonly signal?: AbortSignal;
}

export interface Visited {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** Milliseconds until the response's headers. */
  readonly took: number;
}

interface Isolate {
  readonly around: Surroundings;
  readonly script: ReturnType<typeof startScript>;
  readonly env: object;
  api?: ReturnType<typeof startApi>;
}

export class WholeSite {
  readonly time = new VirtualTime();
  readonly platform: Platform;
  /** The requests that have reached servers outside. */
  readonly fetched: Request[] = [];
  /** The regions whose objects respond to no call. */
  readonly silent = new Set<string>();
  readonly #options: WholeSiteOptions;
  readonly #config: object;
  readonly #isolates = new Map<string, Isolate>();
  readonly #stores = new Map<string, DataCentreStore>();
  #requests = 0;

  /** A deployment whose hubs have joined. */
  static async start(options: WholeSiteOptions): Promise<WholeSite> {
    const site = new WholeSite(options);
    await site.get("/start", { isolate: "first" });
    await site.pass(30_000);
    site.fetched.length = 0;
    return site;
  }

  constructor(options: WholeSiteOptions) {
    const { config, respond = () => page() } = options;
    this.#options = options;
    this.#config = {
      origins: { site: { url: "https://origin.test", place: "enam" } },
      regions: { enam: { shards: 1 }, weur: { shards: 1 }, apac: { shards: 1 } },
      routes: [{ name: "all", origin: "site" }],
      ...config,
    };
    this.platform = new Platform({
      time: this.time,
      usage: new Usage(),
      chances: new Chances(1),
      start: startScript,
      config: this.#config,
      connections: ORIGIN_LIMITS.platformConnections,
      origin: (request) => {
        this.fetched.push(request);
        return respond(request, this);
      },
    });
    this.platform.isSilent = (name) => this.silent.has(name.split(":")[1] ?? "");
  }

  /** A new visitor's request. It ends only while time passes. */
  async visit(path: string, visitor: Visitor = {}): Promise<Visited> {
    refuseUnknownOptions(visitor, ["from", "isolate", "method", "body", "headers", "signal"]);
    const { from = "IAD", isolate, method = "GET", body, signal } = visitor;
    const { script, env } = this.#isolateIn(from, isolate);
    const headers = {
      ...navigationHeaders(this.#requests),
      "cf-connecting-ip": `198.51.100.${this.#requests % 250}`,
      ...(typeof body === "string" && { "content-length": `${body.length}` }),
      ...visitor.headers,
    };
    const request = new Request(new URL(path, SITE_URL), { method, headers, body, duplex: "half" });
    if (signal !== undefined) Object.defineProperty(request, "signal", { value: signal });
    Object.defineProperty(request, "cf", { value: { colo: from } });
    const sentAt = this.time.now;
    const response = await script.serve(request, env, ignore, ignore);
    const took = this.time.now - sentAt;
    return { status: response.status, headers: response.headers, text: await response.text(), took };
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

  /** Calls the control API, with a POST if there is a body. The response's body arrives only while time passes. */
  control(path: string, body?: object, from = "IAD"): Promise<Response> {
    const request = new Request(`https://control.site.test${path}`, {
      method: body === undefined ? "GET" : "POST",
      headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" },
      body: body && JSON.stringify(body),
    });
    return this.sendToControl(request, from);
  }

  /** Like `control`, for a request with its own credentials, or none. */
  sendToControl(request: Request, from = "IAD"): Promise<Response> {
    const isolate = this.#isolateIn(from);
    const { script, env } = isolate;
    isolate.api ??= startApi(isolate.around);
    const edge = {
      explain: (query: object) => script.explain(env, query, ignore),
      prefetchUrl: (query: object) => script.prefetchUrl(env, query, ignore),
      purgedUrls: (url: string) => script.purgedUrls(env, url),
      ownCode: [],
    };
    return this.until(isolate.api.controlFetch(request, env, { waitUntil: ignore }, edge));
  }

  /** The text of the control API's response. Rejects if that is an error. */
  async text(path: string, body?: object): Promise<string> {
    const response = await this.control(path, body);
    const text = await this.until(response.text());
    if (!response.ok) throw new Error(`${path} got a ${response.status}: ${text}`);
    return text;
  }

  /** Like `config apply --canary none`, and the half minute after it. */
  async apply(change: object): Promise<void> {
    const { routes, origins, actions } = { ...this.#config, ...change } as Record<string, unknown>;
    await this.text("/v1/config/versions", { routes, origins, actions, canary: "none" });
    await this.pass(30_000);
  }

  /** Ends after this many milliseconds, while somebody else lets time pass. */
  wait(duration: number): Promise<void> {
    return waited(this.time, duration);
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  /** Lets time pass until `work` has ended. */
  until<Result>(work: Promise<Result>): Promise<Result> {
    return passUntil(this.time, work);
  }

  /** The isolate for a data centre's next request. */
  #isolateIn(colo: string, lasting?: string): Isolate {
    const { world, storeOf = emulatedStore } = this.#options;
    const turn = ++this.#requests;
    const name = `${colo} ${lasting ?? { one: 0, thirty: turn % 30, new: turn }[world]}`;
    const known = this.#isolates.get(name);
    if (known !== undefined) return known;
    const { platform, time } = this;
    const store = this.#stores.get(colo) ?? storeOf(time);
    this.#stores.set(colo, store);
    const around = { time, chance: platform.parts.chances.of(name), fetch: platform.fetching(FREE), timers: FREE };
    const env = { ...platform.env(colo, FREE, "edge"), API_TOKENS, STORE: store };
    const isolate = { around, script: startScript(around), env };
    if (world !== "new" || lasting !== undefined) this.#isolates.set(name, isolate);
    return isolate;
  }
}
