// A deployment with its clients on virtual time: 200 isolates all over the world ask at random, and everything billed
// is counted.

import { dataCentre } from "../../config/runtime/world/data-centres.ts";
import { roundTrip } from "../../config/runtime/world/distance.ts";
import { REGIONS, type RegionId } from "../../config/runtime/world/regions.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import type { StartIsolate } from "./isolate.node.ts";
import { type Edge, FREE, Platform } from "./platform.node.ts";
import { Usage } from "./usage.ts";

export interface Load {
  readonly regions: readonly RegionId[];
  /** Shards in each region. */
  readonly shards: number;
  /** Client requests a second, in all. */
  readonly rate: number;
  /** The share of requests whose response is stored in the client's region, 0 to 1. */
  readonly hits: number;
}

/**
 * The world in which deployments of the same regions are measured, one after the other: its time, and isolates of the
 * edge.
 */
export interface World {
  readonly time: VirtualTime;
  readonly start: StartIsolate;
  readonly edges: readonly Edge[];
}

/** Where clients are, by the platform's code of a data centre. */
const COLOS = ["AMS", "LHR", "FRA", "CDG", "EWR", "ORD", "IAD", "LAX", "SEA", "DFW", "SIN", "NRT", "HKG", "SYD", "GRU"];
/** Objects that are requested again and again; every region has them after `warmUp`. */
const POPULAR = 40;
/** How long after a miss the same object is requested again in the same place, in milliseconds. */
const AGAIN_AFTER = 2_000;
const BODY = "x".repeat(2_000);

/** Where a region or a data centre is. */
const placeOf = (name: string) => REGIONS[name as RegionId]?.place ?? dataCentre(name)?.place ?? REGIONS.weur.place;

/** Starts a world with this many isolates of the edge. */
export function newWorld(start: StartIsolate, isolates: number): World {
  const time = new VirtualTime();
  const chances = new Chances(1);
  const edges = Array.from({ length: isolates }, (_, index) => ({
    colo: COLOS[index % COLOS.length] as string,
    script: start({ time, chance: chances.of(`edge ${index}`), fetch, timers: FREE }),
  }));
  return { time, start, edges };
}

export class Run {
  readonly time: VirtualTime;
  readonly usage = new Usage();
  readonly platform: Platform;
  readonly #load: Load;
  readonly #edges: readonly Edge[];
  readonly #chances = new Chances(1);
  #unique = 0;
  /** Objects that were requested once, by data centre. */
  readonly #requestedOnce = new Map<string, { readonly path: string; readonly at: number }[]>();
  /** Client requests that were not answered with 200. */
  failed = 0;

  constructor({ time, start, edges }: World, load: Load) {
    this.#load = load;
    this.#edges = edges;
    this.time = time;
    const { usage } = this;
    // Like nearly every page, they are selected by a field of the request.
    const headers = { "cache-control": "max-age=86400", "content-length": `${BODY.length}`, vary: "accept-encoding" };
    this.platform = new Platform({
      time,
      usage,
      start,
      chances: this.#chances,
      config: {
        // The origin keeps up with all misses. Otherwise requests would time out in its queue and be repeated.
        origins: { site: { url: "https://origin.test", shield: load.regions[0], maxConcurrent: 64 } },
        regions: Object.fromEntries(load.regions.map((region) => [region, { shards: load.shards }])),
        routes: [{ name: "all", origin: "site", compress: "off" }],
      },
      origin: () => new Response(BODY, { headers }),
      oneWay: (from, to) => (from === to ? 1 : Math.ceil(roundTrip(placeOf(from), placeOf(to)) / 2)),
    });
  }

  /** Every data centre requests each popular object once. Nothing of that is counted. */
  async warmUp(): Promise<void> {
    for (let index = 0; index < POPULAR; index++) {
      for (const edge of this.#edges.slice(0, COLOS.length)) void this.#ask(edge, `popular/${index}`);
      await this.pass(200);
    }
    await this.pass(60_000);
    this.forget();
  }

  /** Counts from now on. */
  forget(): void {
    this.platform.bill();
    Object.assign(this.usage, new Usage());
  }

  /** `count` client requests, at random moments. */
  async clients(count: number): Promise<void> {
    const chance = this.#chances.of("clients");
    let { now: at } = this.time;
    for (let asked = 0; asked < count; asked++) {
      at += (-Math.log(1 - chance.number()) * 1000) / this.#load.rate;
      await this.time.run(Math.round(at));
      // A few isolates serve most clients, and a few objects are most popular.
      const edge = this.#edges[Math.floor(this.#edges.length * chance.number() ** 1.5)];
      const popular = `popular/${Math.floor(POPULAR * chance.number() ** 2)}`;
      if (edge === undefined) continue;
      if (!chance.is(this.#load.hits)) void this.#ask(edge, this.#newPath(edge));
      else void this.#ask(edge, (chance.is(0.5) ? this.#pathAgain(edge) : undefined) ?? popular);
    }
    this.platform.bill();
  }

  #newPath({ colo }: Edge): string {
    // Every second miss is for a new page, which costs a scout before its fill. A static file needs none.
    const path = `unique/${this.#unique}${this.#unique++ % 2 === 0 ? "" : ".jpg"}`;
    const before = this.#requestedOnce.get(colo) ?? [];
    this.#requestedOnce.set(colo, [...before, { path, at: this.time.now }]);
    return path;
  }

  /** An object that the region stored a while ago: only what is requested again is written to disk. */
  #pathAgain({ colo }: Edge): string | undefined {
    const [oldest, ...others] = this.#requestedOnce.get(colo) ?? [];
    if (oldest === undefined || this.time.now - oldest.at < AGAIN_AFTER) return undefined;
    this.#requestedOnce.set(colo, others);
    return oldest.path;
  }

  /**
   * A client of the first isolate asks for something that is stored nowhere, and disconnects after `patience`
   * milliseconds.
   */
  async leavingClient(patience: number): Promise<void> {
    const controller = new AbortController();
    const [edge] = this.#edges;
    if (edge !== undefined) void this.platform.serve(edge, `unique/${this.#unique++}`, controller.signal);
    await this.pass(patience);
    controller.abort();
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  async #ask(edge: Edge, path: string): Promise<void> {
    const { status } = await this.platform.serve(edge, path);
    if (status !== 200) this.failed += 1;
  }
}
