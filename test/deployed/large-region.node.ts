// One region with any number of shards and isolates of the edge: the deployed script on virtual time. It lists the calls
// that reach each object. Objects have six connections each by default, and are never overloaded.

import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { emulatedStore } from "../cost/data-centre.ts";
import type { ObjectClass, StartIsolate } from "../cost/isolate.node.ts";
import { type Edge, FREE, Platform, passUntil, waited } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";

const ISOLATES_PER_DATA_CENTRE = 20;

export interface Call {
  /** The object's name, such as `shard:enam:3`. */
  readonly to: string;
  readonly path: string;
  readonly at: number;
}

interface RegionOptions {
  readonly shards: number;
  readonly isolates: number;
  /** By default one route that caches everything. */
  readonly routes?: readonly object[];
  /** The platform has no limit on connections, and the deployment says so. */
  readonly connections?: "unlimited";
}

interface Visitor {
  readonly isolate?: number;
  readonly method?: string;
  readonly address?: string;
  /** Milliseconds until it comes. */
  readonly after?: number;
}

/** Every path is a page that may be cached for an hour, and accepts POSTs. */
const origin = async ({ method }: Request): Promise<Response> =>
  new Response("tea", {
    headers: { "content-type": "text/html", "cache-control": method === "POST" ? "no-store" : "public, max-age=3600" },
  });

export class LargeRegion {
  readonly time = new VirtualTime();
  readonly platform: Platform;
  readonly calls: Call[] = [];
  readonly #edges: readonly Edge[];

  /** A region whose hub has started, and whose calls so far are forgotten. */
  static async start(start: StartIsolate, options: RegionOptions): Promise<LargeRegion> {
    const region = new LargeRegion(start, options);
    await region.platform.look("hub:enam", "/state");
    await region.pass(5_000);
    region.calls.length = 0;
    return region;
  }

  constructor(start: StartIsolate, { shards, isolates, routes, connections }: RegionOptions) {
    const { time } = this;
    const chances = new Chances(1);
    this.platform = new Platform({
      time,
      usage: new Usage(),
      chances,
      start: (around) => {
        const script = start(around);
        const watched = (kind: "Shard" | "Hub" | "Meter") => this.#watched(script[kind], connections);
        return { ...script, Shard: watched("Shard"), Hub: watched("Hub"), Meter: watched("Meter") };
      },
      config: {
        origins: { site: { url: "https://origin.test", shield: "enam" } },
        regions: { enam: { shards } },
        routes: routes ?? [{ name: "all", origin: "site" }],
      },
      connections: connections === "unlimited" ? undefined : ORIGIN_LIMITS.platformConnections,
      origin,
    });
    const stores = Array.from({ length: Math.ceil(isolates / ISOLATES_PER_DATA_CENTRE) }, () => emulatedStore(time));
    this.#edges = Array.from({ length: isolates }, (_, index) => ({
      colo: "IAD",
      store: stores[index % stores.length],
      script: start({ time, chance: chances.of(`edge ${index}`), fetch: this.platform.fetching(FREE), timers: FREE }),
    }));
  }

  /** A visitor's request. It ends only while time passes. */
  async visit(path: string, { isolate = 0, method = "GET", address = "198.51.100.7", after = 0 }: Visitor = {}) {
    await waited(this.time, after);
    const sentAt = this.time.now;
    const headers = { ...navigationHeaders(0), "cf-connecting-ip": address, "accept-encoding": "identity" };
    const edge = this.#edges[isolate % this.#edges.length] as Edge;
    const response = await this.platform.serve(edge, path.slice(1), { method, headers });
    await response.text();
    const cacheStatus = response.headers.get("cache-status") ?? "";
    return { status: response.status, cacheStatus, took: this.time.now - sentAt };
  }

  /** `count` requests that come `apart` milliseconds after each other, each at the next isolate. */
  visits(count: number, apart: number, pathOf: (index: number) => string, visitor: Visitor = {}) {
    const visit = (index: number) => this.visit(pathOf(index), { ...visitor, isolate: index, after: index * apart });
    return Promise.all(Array.from({ length: count }, (_, index) => visit(index)));
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  /** Lets time pass until `work` has ended. */
  until<Result>(work: Promise<Result>): Promise<Result> {
    return passUntil(this.time, work);
  }

  #watched(Base: ObjectClass, connections: RegionOptions["connections"]): ObjectClass {
    const { calls, time } = this;
    return class extends Base {
      readonly #name: string;

      constructor(ctx: object, env: object) {
        super(ctx, { ...env, MERIDIAN_CONNECTIONS: connections });
        this.#name = (ctx as { id: { name: string } }).id.name;
      }

      override fetch(request: Request): Promise<Response> {
        calls.push({ to: this.#name, path: new URL(request.url).pathname, at: time.now });
        return super.fetch(request);
      }
    };
  }
}
