// Measures page views (`--page`). `warm` is a later visitor. Each round follows a pause, so that the edge has no lease,
// as when a visit begins. `cold` is a region's first visitor, after one visitor in another region. `direct` is the
// origin without the CDN.
//
// **Decided: `cold` views name another port in `Host`.** The port is part of the cache key, but routes ignore it. So
// the site starts with an empty cache, and nothing is purged. A query parameter would not do: it changes TTLs, and no
// region is warmed with a page that has a query. Only a local run accepts such a host. `Meridian-Probe` names the real
// host, under which the run counts these requests.

import { randomInt } from "node:crypto";
import { PROBE_HEADER } from "../../config/runtime/metrics/measuring-agent.ts";
import { millis } from "../../config/runtime/units.ts";
import { fetchResponse } from "../site/fetch-response.node.ts";
import { htmlOf } from "../site/response.ts";
import { processClock } from "./clock.node.ts";
import { LATENCY_LIMITS } from "./limits.ts";
import { ConnectionPool } from "./load.ts";
import {
  addressOf,
  inLanes,
  type MeasureOptions,
  measuredUrl,
  startReport,
  VISIT_PAUSE_MILLIS,
} from "./measure.node.ts";
import { filesOfPage, nameOfFile, type PagePart } from "./page-files.ts";
import { filesAtOnce, load, type ViewRequest, viewPage } from "./page-view.node.ts";
import type { ProbePlace } from "./places.ts";
import { type Probe, type ProbeKind, planFirstVisitors, planProbes } from "./plan.ts";
import { Prober } from "./probe.node.ts";
import type { LatencyResult } from "./report.ts";
import { browserHeaders } from "./request-headers.ts";
import { Collector, type ViewResult } from "./summary.ts";

/** Uncounted views from each place. A page is usually stored at its second request, and copied to the edge later. */
const UNCOUNTED_VIEWS = 3;
/** The ports that `cold` views name. No connection is made to them. */
const UNUSED_PORTS = [10_000, 65_536] as const;
/** An earlier view may have named the same port by chance, so several are tried. */
const PORT_ATTEMPTS = 3;

export interface PageOptions extends Omit<MeasureOptions, "perSecond"> {
  /** Set if the CDN is the local run. */
  readonly local?: {
    /** A place in each region. One of them visits before another region's first visitor. */
    readonly places: readonly ProbePlace[];
    /** The origin that serves a file for a place, and the file's path there. */
    readonly originOf: (path: string, place: ProbePlace) => Promise<ProbePlace["origin"]>;
  };
}

/** Finds the page's files and measures its views. Failed views appear in the report. */
export async function measurePage(options: PageOptions): Promise<LatencyResult> {
  const { places, directOrigin, local, concurrency, samples, clock = processClock() } = options;
  const finish = startReport(options);
  const found = await findFiles(options);
  if (found.kind === "refused") return found;
  const visitor = new Visitor(options, found.files);
  const pause = (): Promise<void> => clock.until(millis(clock.now() + VISIT_PAUSE_MILLIS));
  const collector = new Collector(places);
  const kinds: ProbeKind[] = directOrigin === undefined ? ["warm"] : ["warm", "direct"];
  const plan = planProbes({ places: places.length, kinds, samples, random: Math.random });
  const coldRounds = local ? Math.min(samples, LATENCY_LIMITS.firstVisitors) : 0;
  let done = 0;
  const count = (probe: Probe, result: ViewResult): void => {
    collector.add(probe, result);
    options.onProgress(++done, plan.length + coldRounds * places.length);
  };

  for (const round of Map.groupBy(plan, ({ round }) => round).values()) {
    if (done > 0) await pause();
    await inLanes(round, concurrency, async (probe) => {
      const place = places[probe.place] as ProbePlace;
      if (probe.round === 0 && probe.kind === "warm")
        for (let made = 1; made < UNCOUNTED_VIEWS; made++) await visitor.view("warm", place);
      count(probe, await visitor.view(probe.kind, place));
    });
  }
  const whyNoCold = local
    ? await measureFirstVisitors([...places, ...local.places], places.length, coldRounds, visitor, pause, count)
    : "a deployment's cache could be emptied only by a purge. Measure the local run for that";
  await visitor.close();

  const files = found.files.map(({ path }) => nameOfFile(path, options.headers));
  const report = finish({ concurrency, page: { files }, places: collector.reports() });
  const ofCold =
    whyNoCold === undefined ? [] : [`A region's first visitor (cold) could not be measured: ${whyNoCold}.`];
  return { kind: "measured", report: { ...report, notes: [...report.notes, ...found.notes, ...ofCold] } };
}

/** Measures `cold` views from the first `measured` places. Returns the reason if that is impossible. */
async function measureFirstVisitors(
  places: readonly ProbePlace[],
  measured: number,
  rounds: number,
  visitor: Visitor,
  pause: () => Promise<void>,
  count: (probe: Probe, result: ViewResult) => void,
): Promise<string | undefined> {
  const regions: (string | undefined)[] = [];
  for (const place of places) regions.push(await visitor.regionOf(place));
  for (let round = 1; round <= rounds; round++) {
    for (const { earlier, visitors } of planFirstVisitors(regions, measured)) {
      const start = await viewEmptyCache(visitor, places[earlier ?? visitors[0] ?? 0] as ProbePlace);
      if ("problem" in start) return `it needs an empty cache, and so names another port in Host, but ${start.problem}`;
      // Warming needs a moment to reach the other regions.
      if (earlier !== undefined) await pause();
      for (const place of visitors) {
        const view =
          earlier === undefined ? start.view : await visitor.view("cold", places[place] as ProbePlace, start.port);
        count({ place, kind: "cold", round, sequence: 0 }, view);
      }
    }
  }
  return undefined;
}

/** Finds a port under which nothing of the page is cached, and makes the very first view there. */
async function viewEmptyCache(
  visitor: Visitor,
  place: ProbePlace,
): Promise<{ readonly port: number; readonly view: ViewResult } | { readonly problem: string }> {
  for (let attempt = 1; ; attempt++) {
    const port = randomInt(...UNUSED_PORTS);
    const view = await visitor.view("cold", place, port);
    if (view.kind === "failed") return { problem: `that view failed (${view.reason})` };
    const hit = [view.page, ...view.files].find(({ observation }) => observation.outcome.kind === "hit");
    if (hit === undefined) return { port, view };
    if (attempt === PORT_ATTEMPTS) return { problem: `${hit.name} was already cached there` };
  }
}

type FoundFiles =
  | { readonly kind: "found"; readonly files: readonly PagePart[]; readonly notes: readonly string[] }
  | Extract<LatencyResult, { kind: "refused" }>;

/** Reads the page from the first place, and tries each of its files. A browser shows a page without a broken file. */
async function findFiles(options: PageOptions): Promise<FoundFiles> {
  const { origin, path, host, places } = options;
  const url = new URL(measuredUrl(origin, path, host));
  const place = places[0] as ProbePlace;
  const { headers } = requestOf(options, { path, destination: "document" }, "warm", place);
  const page = await fetchResponse({ server: origin, path, headers });
  if ("code" in page || page.status >= 300) {
    const reason = "code" in page ? page.clause : `status ${page.status}`;
    return { kind: "refused", detail: `${url} cannot be loaded as a browser would (${reason}).` };
  }
  if (htmlOf(page) === "")
    return { kind: "refused", detail: `${url} is no HTML page. Name one with --path, or leave out --page.` };
  const { files: named, notes } = filesOfPage(page, url);
  if (!page.isWhole) notes.push("The page is long, so only the files in its first MiB were found.");
  const prober = new Prober(origin);
  const files: PagePart[] = [];
  const broken: string[] = [];
  for (const file of named) {
    const request = requestOf(options, file, "warm", place);
    const result = await load(prober, request);
    if (result.kind === "failed") broken.push(`${request.name} (${result.reason})`);
    else files.push(file);
  }
  await prober.close();
  if (broken.length > 0) notes.push(`Left out, because they did not load: ${broken.join(", ")}.`);
  return { kind: "found", files, notes };
}

function requestOf(options: PageOptions, part: PagePart, kind: ProbeKind, place: ProbePlace): ViewRequest {
  const { target, headers } = addressOf(options, part.path, kind, place);
  const referer = measuredUrl(options.origin, options.path, options.host);
  return {
    name: nameOfFile(part.path, options.headers),
    target,
    headers: {
      ...browserHeaders(part.destination, referer),
      ...(options.local && kind !== "direct" && { [PROBE_HEADER]: "?1" }),
      ...headers,
    },
  };
}

type Browser = readonly [Prober, ...Prober[]];

/** Views one page from any place, through the CDN or directly. It holds the connections of all concurrent views. */
class Visitor {
  readonly #options: PageOptions;
  readonly #page: PagePart;
  readonly #files: readonly PagePart[];
  readonly #connections: Prober[] = [];
  readonly #cdn: ConnectionPool<Browser>;
  readonly #direct: ConnectionPool<Browser>;

  constructor(options: PageOptions, files: readonly PagePart[]) {
    this.#options = options;
    this.#page = { path: options.path, destination: "document" };
    this.#files = files;
    this.#cdn = this.#browsersFor(options.origin);
    this.#direct = this.#browsersFor(options.directOrigin ?? options.origin);
  }

  /** With `port`, the view names that port in `Host`. */
  async view(kind: ProbeKind, place: ProbePlace, port?: number): Promise<ViewResult> {
    const { origin, host, local } = this.#options;
    const site = new URL(measuredUrl(origin, "/", host));
    const headers = { ...this.#options.headers, [PROBE_HEADER]: `host=${site.host}` };
    const options =
      port === undefined ? this.#options : { ...this.#options, host: `${site.hostname}:${port}`, headers };
    const files: ViewRequest[] = [];
    for (const file of this.#files) {
      const ofFile = kind === "direct" && place.origin ? await local?.originOf(file.path, place) : undefined;
      files.push(requestOf(options, file, kind, { ...place, origin: ofFile }));
    }
    const page = requestOf(options, this.#page, kind, place);
    return (kind === "direct" ? this.#direct : this.#cdn).lend((browser) => viewPage(browser, page, files));
  }

  /** The region that serves the page to a place; undefined if the place does not get it. */
  async regionOf(place: ProbePlace): Promise<string | undefined> {
    const page = await this.#cdn.lend(([first]) => load(first, requestOf(this.#options, this.#page, "warm", place)));
    return page.kind === "loaded" ? page.observation.region : undefined;
  }

  async close(): Promise<void> {
    await Promise.all(this.#connections.map((connection) => connection.close()));
  }

  #browsersFor(server: string): ConnectionPool<Browser> {
    const length = filesAtOnce(server, this.#files.length) - 1;
    const browsers = Array.from(
      { length: this.#options.concurrency },
      (): Browser => [new Prober(server), ...Array.from({ length }, () => new Prober(server))],
    );
    this.#connections.push(...browsers.flat());
    return new ConnectionPool(browsers);
  }
}
