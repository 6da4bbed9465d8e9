// A site with `pageSeconds` on virtual time, and the steps of which stories are made.
// It records what each visitor got, so that `leaks` can compare that with whom the origin made it for.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { fullScript, type OwnCode, plainScript, restartable, scriptWith } from "../../cost/ways/script.node.ts";
import { type BrowserHeaders, navigationHeaders } from "../../fixtures/browser-headers.ts";
import type { IsolateLimit } from "../isolate-limits.ts";
import { oneRoute, SITE_URL, WholeSite } from "../whole-site.node.ts";
import { worldOfRun } from "../world-of-run.ts";
import { type Change, changesBody } from "./changes.ts";
import { ChangingOrigin, type Made, type PageOptions, SERIAL_HEADER } from "./origin.ts";

/** The TTLs of `init --cache-pages`. */
export const PAGE_TTL = { pageSeconds: 300, pageStaleSeconds: 3_600 };
/** A step that takes longer than 15 minutes has got no response. */
const STEPPING = { limit: 900_000 };
/** A visitor who comes later than this after a response's end cannot have waited for it. */
const IN_TRANSIT_MILLIS = 900;

export interface SiteOptions {
  /** The first has the origin and the shield. */
  readonly regions?: readonly RegionId[];
  readonly shards?: number;
  readonly route?: object;
  readonly page?: PageOptions;
  readonly ownCode?: OwnCode;
  /** The way leads through an isolate's memory, so the second run keeps its isolates too. Names the manual's limit. */
  readonly lastingIsolates?: IsolateLimit;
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

export class Site extends WholeSite {
  readonly origin: ChangingOrigin;
  readonly visits: Visit[] = [];
  readonly #change: Change;
  readonly #options: SiteOptions;
  #visitors = 0;
  #deployment = 0;

  /** A deployment whose hubs have joined. */
  static override async start(change: Change, options: SiteOptions): Promise<Site> {
    const site = new Site(change, options);
    await site.until(site.#record({ path: "/start", from: "IAD", method: "GET", body: undefined }), STEPPING);
    await site.pass(5_000);
    site.visits.length = 0;
    return site;
  }

  private constructor(change: Change, options: SiteOptions) {
    const { regions = ["enam"], shards = 1, ownCode } = options;
    super({
      world: worldOfRun(options.lastingIsolates),
      script: restartable(ownCode ? scriptWith(ownCode) : plainScript, () => this.#deployment),
      config: {
        regions: Object.fromEntries(regions.map((region) => [region, { shards }])),
        ...oneRoute({ ttl: PAGE_TTL, ...options.route }),
      },
      respond: (request) => this.origin.respond(request),
    });
    this.#change = change;
    this.#options = options;
    this.origin = new ChangingOrigin(this.time, change, options.page);
    this.bind(() => ({ IMAGES: { input: transformer } }));
  }

  // Steps

  /** New visitors come one after the other. */
  async inTurn(count: number, visitor: Visitor = {}): Promise<void> {
    for (let left = count; left > 0; left--) await this.together([visitor]);
  }

  /** New visitors come `apart` milliseconds after each other, without waiting for each other. */
  async together(visitors: readonly Visitor[], apart = 50): Promise<void> {
    const visits: Promise<void>[] = [];
    for (const visitor of visitors) {
      visits.push(this.#record(visitor));
      await this.pass(apart);
    }
    await this.until(Promise.all(visits), STEPPING);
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
    return this.platform.purge("enam", { kind: "everything" });
  }

  /** What the control API sends to an edge for `prefetch`. With `like`, it is a refill. */
  async prefetch(query: { readonly like?: { readonly type: string } } = {}): Promise<void> {
    const { around, env } = this.edge("IAD", "prefetch");
    const url = `${SITE_URL}${this.#options.visitor?.path ?? "/tea"}`;
    await fullScript(around).prefetchUrl(env, { url, region: "enam", ...query }, () => undefined);
  }

  restart(): void {
    this.#deployment += 1;
  }

  async growTo(shards: number): Promise<void> {
    await this.#command("/shards", { region: "enam", weights: Array(shards).fill(1), configured: [1] });
    await this.pass(10_000);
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

  async #record(given: Visitor): Promise<void> {
    const usual = this.#options.visitor;
    const { path = "/tea", from = "IAD", isolate = 0, method = "GET", body } = { ...usual, ...given };
    const visitor = ++this.#visitors;
    const address = `198.18.${visitor >> 8}.${visitor & 255}`;
    const headers: BrowserHeaders = {
      ...navigationHeaders(),
      "cf-connecting-ip": address,
      ...this.#change.visitorSends?.(visitor),
      ...usual?.headers,
      ...given.headers,
    };
    const visit = { address, from, method, arrivedAt: this.time.now, isAfterChange: this.origin.hasChanged };
    const response = await this.send(path, { from, isolate, method, headers, body, country: "US" });
    await response.arrayBuffer();
    this.visits.push({
      ...visit,
      status: response.status,
      headers: response.headers,
      cacheStatus: response.headers.get("cache-status") ?? "",
      made: this.origin.made[Number(response.headers.get(SERIAL_HEADER)) - 1],
    });
  }

  #command(path: string, command: object): Promise<void> {
    return this.until(this.platform.command("enam", path, { v: 1, by: "test", ...command }), STEPPING);
  }
}
