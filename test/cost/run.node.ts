// A deployment with its clients on virtual time: 200 isolates all over the world get visits, and everything billed is
// counted. A run is too short to fill caches as hours would. So it is told where the objects of its requests are stored,
// and requests objects that it has put there.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type BrowserHeaders, navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { emulatedStore } from "./data-centre.ts";
import type { StartIsolate } from "./isolate.node.ts";
import { type Edge, FREE, Platform } from "./platform.node.ts";
import { Usage } from "./usage.ts";
import { requestsOfVisits } from "./visits.ts";

export interface Load {
  readonly regions: readonly RegionId[];
  /** Shards in each region. */
  readonly shards: number;
  /** Client requests a second, in all. */
  readonly rate: number;
  /** The share of requests whose response is stored in the client's region, 0 to 1. */
  readonly hits: number;
  /** The share of these whose response is in the client's data centre too; all by default. */
  readonly near?: number;
  /** The route's setting; its default if absent. */
  readonly edgeLeaseSeconds?: number | undefined;
}

/** The world in which a deployment is measured: its script, and how many isolates the edge has. */
export interface World {
  readonly start: StartIsolate;
  readonly isolates: number;
}

/** Where clients are, by the platform's code of a data centre. */
export const COLOS = [
  "AMS",
  "LHR",
  "FRA",
  "CDG",
  "EWR",
  "ORD",
  "IAD",
  "LAX",
  "SEA",
  "DFW",
  "SIN",
  "NRT",
  "HKG",
  "SYD",
  "GRU",
];
/** Objects that are requested again and again; every data centre has them after `fillCaches`. */
const POPULAR = 20;
/** How long after a miss the same object is requested again in the same place, in milliseconds. */
const AGAIN_AFTER = 2_000;
const BODY = "x".repeat(2_000);
/** Web servers give a static file a strong entity tag. */
const FILE = { "content-type": "image/jpeg", etag: '"1"' };

export class Run {
  readonly time = new VirtualTime();
  readonly usage = new Usage();
  readonly platform: Platform;
  readonly #load: Load;
  readonly #edges: readonly Edge[];
  readonly #chances = new Chances(1);
  #unique = 0;
  /** Objects that were requested once, by data centre. */
  readonly #requestedOnce = new Map<string, { readonly path: string; readonly at: number }[]>();
  /** Objects that all regions have, and how many of them each data centre has requested. */
  readonly #regional = { stored: 0, requested: new Map<string, number>() };
  /** Client requests that did not get a 200. */
  failed = 0;

  constructor({ start, isolates }: World, load: Load) {
    this.#load = load;
    const { time, usage } = this;
    const { edgeLeaseSeconds } = load;
    const maxConcurrent = Math.ceil(256 / load.shards);
    // Like nearly every page, they are selected by a request header.
    const headers = { "cache-control": "max-age=86400", "content-length": `${BODY.length}`, vary: "accept-encoding" };
    this.platform = new Platform({
      time,
      usage,
      start,
      chances: this.#chances,
      config: {
        // The origin keeps up with all misses. Otherwise requests would time out in its queue and be repeated.
        origins: { site: { url: "https://origin.test", shield: load.regions[0], maxConcurrent } },
        regions: Object.fromEntries(load.regions.map((region) => [region, { shards: load.shards }])),
        routes: [{ name: "all", origin: "site", compress: "off", ...(edgeLeaseSeconds && { edgeLeaseSeconds }) }],
      },
      origin: ({ method, url }) =>
        new Response(method === "HEAD" ? null : BODY, { headers: { ...headers, ...(url.endsWith(".jpg") && FILE) } }),
    });
    this.#edges = Array.from({ length: isolates }, (_, index) =>
      this.#startEdge(COLOS[index % COLOS.length] as string, `edge ${index}`),
    );
  }

  #startEdge(colo: string, name: string): Edge {
    const { time, start } = this.platform.parts;
    const fetch = this.platform.fetching(FREE);
    return { colo, script: start({ time, chance: this.#chances.of(name), fetch, timers: FREE }) };
  }

  /**
   * Puts the popular objects into every data centre, and `regional` others into every region. Each is requested twice,
   * because a first response is neither copied nor written to disk. Nothing of that is counted.
   */
  async fillCaches(regional = 0): Promise<void> {
    const centres = this.#edges.slice(0, COLOS.length);
    const byRegion = new Map<string | null, string>();
    for (let index = 0; index < 2 * POPULAR; index++) {
      for (const edge of centres) {
        const response = this.#visit(edge, `popular/${index % POPULAR}`);
        void response.then(({ headers }) => byRegion.set(headers.get("meridian-region"), edge.colo));
      }
      await this.pass(200);
    }
    const strangers = [...byRegion.values()].map((colo) => ({
      ...this.#startEdge(colo, colo),
      store: emulatedStore(this.time),
    }));
    for (let index = 0; index < 2 * regional; index++) {
      for (const edge of strangers) void this.#visit(edge, `regional/${index % regional}`);
      await this.pass(200);
    }
    this.#regional.stored = regional;
    // Objects that hibernated would begin with full budgets for writing, which a short run would take for the rule.
    await this.pass(3_000);
    this.forget();
  }

  /** Counts from now on. */
  forget(): void {
    this.platform.bill();
    Object.assign(this.usage, new Usage());
  }

  /** `count` single requests, at random moments. */
  async clients(count: number): Promise<void> {
    const chance = this.#chances.of("clients");
    let { now: at } = this.time;
    for (let sent = 0; sent < count; sent++) {
      at += (-Math.log(1 - chance.number()) * 1000) / this.#load.rate;
      await this.time.run(Math.round(at));
      const edge = chance.pick(this.#edges);
      void this.#visit(edge, this.#pathFor(edge));
    }
    this.platform.bill();
  }

  /** Visits (visits.ts), of which the first `uncounted` milliseconds are forgotten, and `counted` more follow. */
  async visits(uncounted: number, counted: number): Promise<void> {
    const chance = this.#chances.of("visits");
    const { now: begin } = this.time;
    const edges = new Map<number, Edge>();
    this.time.at(uncounted, () => this.forget());
    for (const { at, visit, isDocument } of requestsOfVisits(this.#load.rate, uncounted + counted, chance)) {
      await this.time.run(begin + at);
      // Two visits meet in one of 200 equal isolates as often as in one of the model's 2,400 unequal ones.
      const edge = edges.get(visit) ?? chance.pick(this.#edges);
      edges.set(visit, edge);
      void this.#visit(
        edge,
        this.#pathFor(edge),
        isDocument ? navigationHeaders(visit) : subresourceHeaders("image", visit),
      );
    }
    await this.time.run(begin + uncounted + counted);
    this.platform.bill();
  }

  /** An object that is stored where the load says. */
  #pathFor(edge: Edge): string {
    const chance = this.#chances.of("paths");
    const { hits, near = 1 } = this.#load;
    if (!chance.is(hits)) return this.#newPath(edge);
    if (chance.is(near)) return `popular/${Math.floor(POPULAR * chance.number() ** 2)}`;
    return this.#pathAgain(edge) ?? this.#regionalPath(edge);
  }

  #regionalPath({ colo }: Edge): string {
    const { stored, requested } = this.#regional;
    const index = requested.get(colo) ?? 0;
    if (index >= stored) throw new Error(`the ${stored} regional objects are too few for ${colo}`);
    requested.set(colo, index + 1);
    return `regional/${index}`;
  }

  #newPath({ colo }: Edge): string {
    // Every second miss is for a new page, and the others are for static files.
    const path = `unique/${this.#unique}${this.#unique++ % 2 === 0 ? "" : ".jpg"}`;
    const before = this.#requestedOnce.get(colo) ?? [];
    this.#requestedOnce.set(colo, [...before, { path, at: this.time.now }]);
    return path;
  }

  /** An object that was first requested a while ago. Its second request is usually its fill, and writes it to disk. */
  #pathAgain({ colo }: Edge): string | undefined {
    const [oldest, ...others] = this.#requestedOnce.get(colo) ?? [];
    if (oldest === undefined || this.time.now - oldest.at < AGAIN_AFTER) return undefined;
    this.#requestedOnce.set(colo, others);
    return oldest.path;
  }

  /**
   * A client of the first isolate requests something that is stored nowhere, and disconnects after `timeout`
   * milliseconds.
   */
  async leavingClient(timeout: number): Promise<void> {
    const controller = new AbortController();
    const [edge] = this.#edges;
    if (edge !== undefined) void this.platform.serve(edge, `unique/${this.#unique++}`, { signal: controller.signal });
    await this.pass(timeout);
    controller.abort();
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  async #visit(edge: Edge, path: string, headers?: BrowserHeaders): Promise<Response> {
    const response = await this.platform.serve(edge, path, { headers });
    if (response.status !== 200) this.failed += 1;
    await response.arrayBuffer();
    return response;
  }
}
