// A site with `pageSeconds` on virtual time, and the steps of which stories are made.
// It records what each visitor got, so that `leaks` can compare that with whom the origin made it for.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { withSiteActions } from "../../../config/schema/site-actions.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { neverCachedRoutes, settingsText, unchangedRoutes, withSettings } from "../../../config/version/settings.ts";
import { emulatedStore } from "../../cost/data-centre.ts";
import type { Loaded } from "../../cost/isolate.node.ts";
import { FREE, Platform } from "../../cost/platform.node.ts";
import { Usage } from "../../cost/usage.ts";
import {
  fullScript,
  type OwnCode,
  plainScript,
  restartable,
  scriptWith,
  WorkerRequest,
} from "../../cost/ways/script.node.ts";
import { type BrowserHeaders, navigationHeaders } from "../../fixtures/browser-headers.ts";
import { Chances } from "../../sim/chance.ts";
import { VirtualTime } from "../../sim/scheduler.ts";
import { type Change, changesBody } from "./changes.ts";
import { ChangingOrigin, type Made, type PageOptions, SERIAL_HEADER } from "./origin.ts";

/** The TTLs of `init --cache-pages`. */
export const PAGE_TTL = { pageSeconds: 300, pageStaleSeconds: 3_600 };
const SITE = "https://www.site.test";
/** A visitor who comes later than this after a response's end cannot have waited for it. */
const IN_TRANSIT_MILLIS = 900;

export interface SiteOptions {
  /** The first has the origin and the shield. */
  readonly regions?: readonly RegionId[];
  readonly shards?: number;
  readonly route?: object;
  readonly page?: PageOptions;
  readonly ownCode?: OwnCode;
  /** What visitors are like, unless a step says otherwise. By default, browsers in Virginia that open the page. */
  readonly visitor?: Visitor;
}

export interface Visitor {
  readonly path?: string;
  readonly from?: string;
  readonly isolate?: number;
  readonly method?: string;
  readonly headers?: BrowserHeaders;
  readonly body?: string;
}

export interface Visit {
  readonly address: string;
  readonly from: string;
  readonly method: string;
  readonly arrivedAt: number;
  readonly isAfterChange: boolean;
  readonly status: number;
  readonly headers: Headers;
  readonly cacheStatus: string;
  /** The origin's response that the visitor got. */
  readonly made: Made | undefined;
}

/** An Images binding that only changes the media type. */
const transformer = (): object => ({
  transform: transformer,
  output: async ({ format }: { format: string }) => ({
    contentType: () => format,
    response: () => new Response("A smaller picture"),
  }),
});

export class Site {
  readonly origin: ChangingOrigin;
  readonly visits: Visit[] = [];
  readonly #time = new VirtualTime();
  readonly #platform: Platform;
  readonly #change: Change;
  readonly #options: SiteOptions;
  readonly #edges = new Map<string, Loaded>();
  readonly #stores = new Map<string, object>();
  #visitors = 0;
  #deployment = 0;

  /** A deployment whose hubs have joined. */
  static async start(change: Change, options: SiteOptions): Promise<Site> {
    const site = new Site(change, options);
    await site.#until(site.#send({ path: "/start", from: "IAD", method: "GET", body: undefined }));
    await site.pass(5_000);
    site.visits.length = 0;
    return site;
  }

  private constructor(change: Change, options: SiteOptions) {
    this.#change = change;
    this.#options = options;
    this.origin = new ChangingOrigin(this.#time, change, options.page);
    this.#platform = new Platform({
      time: this.#time,
      usage: new Usage(),
      chances: new Chances(1),
      start: restartable(options.ownCode ? scriptWith(options.ownCode) : plainScript, () => this.#deployment),
      connections: 6,
      config: this.#configWith(options.route),
      origin: (request) => this.origin.respond(request),
    });
    const envOf = this.#platform.env.bind(this.#platform);
    this.#platform.env = (...args) => ({ ...envOf(...args), IMAGES: { input: transformer } });
  }

  // Steps

  pass(millis: number): Promise<void> {
    return this.#time.run(this.#time.now + millis);
  }

  /** New visitors come one after the other. */
  async inTurn(count: number, visitor: Visitor = {}): Promise<void> {
    for (let left = count; left > 0; left--) await this.together([visitor]);
  }

  /** New visitors come `apart` milliseconds after each other, without waiting for each other. */
  async together(visitors: readonly Visitor[], apart = 50): Promise<void> {
    const visits: Promise<void>[] = [];
    for (const visitor of visitors) {
      visits.push(this.#send(visitor));
      await this.pass(apart);
    }
    await this.#until(Promise.all(visits));
    await this.pass(1_000);
  }

  change(): void {
    this.origin.hasChanged = true;
  }

  /** Purges everything, and waits until responses are stored again. */
  async purge(): Promise<void> {
    const purge = { scopes: [{ kind: "everything" }], severity: "hard", wait: "complete", timeoutSeconds: 30 };
    await this.#command("/purges", purge);
    await this.pass(15_000);
  }

  /** Purges everything, while the story goes on. */
  beginPurge(): Promise<void> {
    return this.#platform.purge("enam", { kind: "everything" });
  }

  /** What the control API sends to an edge for `prefetch`. With `like`, it is a refill. */
  async prefetch(query: { readonly like?: { readonly type: string } } = {}): Promise<void> {
    const edge = fullScript(this.#surroundings("prefetch"));
    await edge.prefetchUrl(this.#envOf("IAD"), { url: `${SITE}/tea`, region: "enam", ...query }, () => undefined);
  }

  restart(): void {
    this.#deployment += 1;
  }

  async growTo(shards: number): Promise<void> {
    await this.#command("/shards", { region: "enam", weights: Array(shards).fill(1), configured: [1] });
    await this.pass(10_000);
  }

  /** `config apply`, as the control API sends it to a hub. */
  async apply(route: object): Promise<void> {
    const before = withSiteActions(JSON.parse(compiledText(this.#platform.parts.config)).config);
    const settings = settingsText(this.#configWith(route));
    const after = withSettings(before, settings).config;
    const { settled } = await this.#until(this.#platform.beginLook("hub:enam", "/rollout"));
    const routes = { kept: unchangedRoutes(before, after), neverCached: neverCachedRoutes(before, after) };
    await this.#command("/versions", { settings, ...routes, replaces: settled });
    await this.pass(30_000);
  }

  /** The visits so far are not checked, because the site's owner allowed that sharing. */
  forgetVisits(): void {
    this.visits.length = 0;
  }

  // The verdict

  /** The changed responses that reached a visitor who must not get them, each as a sentence. */
  leaks(): string[] {
    const { isFor } = this.#change;
    const showsChange = ({ made, method }: Visit): boolean =>
      made?.isChanged === true && !(changesBody(this.#change) && [method, made.method].includes("HEAD"));
    return [...Map.groupBy(this.visits.filter(showsChange), ({ made }) => made as Made)].flatMap(([made, visits]) => {
      const isLate = visits.some(({ arrivedAt }) => arrivedAt > (made.endedAt as number) + IN_TRANSIT_MILLIS);
      const isOthers = made.madeFor !== null && visits.some(({ address }) => address !== made.madeFor);
      const isLeak = isFor === "waiting visitors" ? isLate : isFor === "nobody" || isOthers || visits.length > 1;
      const statuses = visits.slice(0, 8).map(({ cacheStatus }) => cacheStatus);
      return isLeak ? [`${isLate ? "stored" : "shared"} for ${visits.length} visitors: ${statuses.join(" | ")}`] : [];
    });
  }

  async #send(given: Visitor): Promise<void> {
    const usual = this.#options.visitor;
    const { path = "/tea", from = "IAD", isolate = 0, method = "GET", body } = { ...usual, ...given };
    const visitor = ++this.#visitors;
    const address = `198.18.${visitor >> 8}.${visitor & 255}`;
    const headers: BrowserHeaders = {
      ...navigationHeaders(),
      "cf-connecting-ip": address,
      ...(body !== undefined && { "content-length": `${body.length}` }),
      ...this.#change.visitorSends?.(visitor),
      ...usual?.headers,
      ...given.headers,
    };
    const cf = { colo: from, country: "US", clientAcceptEncoding: headers["accept-encoding"] };
    const request = new WorkerRequest(SITE + path, { method, headers, body, cf });
    const visit = { address, from, method, arrivedAt: this.#time.now, isAfterChange: this.origin.hasChanged };
    const ignore = (): undefined => undefined;
    const response = await this.#edge(`${from} ${isolate}`).serve(request, this.#envOf(from), ignore, ignore);
    await response.arrayBuffer();
    this.visits.push({
      ...visit,
      status: response.status,
      headers: response.headers,
      cacheStatus: response.headers.get("cache-status") ?? "",
      made: this.origin.made[Number(response.headers.get(SERIAL_HEADER)) - 1],
    });
  }

  #configWith(route: object | undefined): object {
    const { regions = ["enam"], shards = 1 } = this.#options;
    return {
      origins: { site: { url: "https://origin.test", place: "enam" } },
      regions: Object.fromEntries(regions.map((region) => [region, { shards }])),
      routes: [{ name: "all", origin: "site", ttl: PAGE_TTL, ...route }],
    };
  }

  #surroundings(name: string) {
    const { time, chances } = this.#platform.parts;
    return { time, chance: chances.of(name), fetch: this.#platform.fetching(FREE), timers: FREE };
  }

  #edge(name: string): Loaded {
    if (!this.#edges.has(name)) this.#edges.set(name, this.#platform.parts.start(this.#surroundings(name)));
    return this.#edges.get(name) as Loaded;
  }

  #envOf(dataCentre: string): object {
    if (!this.#stores.has(dataCentre)) this.#stores.set(dataCentre, emulatedStore(this.#time));
    return { ...this.#platform.env(dataCentre, FREE, "edge"), STORE: this.#stores.get(dataCentre) };
  }

  #command(path: string, command: object): Promise<void> {
    return this.#until(this.#platform.command("enam", path, { v: 1, by: "test", ...command }));
  }

  /** Lets time pass until `work` has ended. */
  async #until<Result>(work: Promise<Result>): Promise<Result> {
    let hasEnded = false;
    void Promise.allSettled([work]).then(() => {
      hasEnded = true;
    });
    const deadline = this.#time.now + 900_000;
    while (!hasEnded) {
      if (this.#time.now > deadline) throw new Error("no response in 15 minutes");
      await this.pass(50);
    }
    return work;
  }
}
