// One region with any number of shards and isolates of the edge: the deployed script on virtual time. It lists the calls
// that reach each object. Objects have six connections each by default, and are never overloaded.

import type { DataCentreStore } from "../../edge/store/data-centre-store.ts";
import { emulatedStore } from "../cost/data-centre.ts";
import type { ObjectClass, StartIsolate } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { oneRoute, type Visited, WholeSite } from "./whole-site.node.ts";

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

interface Client {
  readonly isolate?: number;
  readonly method?: string;
  readonly address?: string;
  /** Milliseconds until it comes. */
  readonly after?: number;
}

/** Every path is a page that may be cached for an hour, and accepts POSTs. */
const respond = async ({ method }: Request): Promise<Response> =>
  new Response("tea", {
    headers: { "content-type": "text/html", "cache-control": method === "POST" ? "no-store" : "public, max-age=3600" },
  });

export class LargeRegion extends WholeSite {
  readonly calls: Call[] = [];
  /** The names of the edge's isolates. */
  readonly #edges: readonly string[];
  readonly #stores: readonly DataCentreStore[];

  /** A region whose hub has started, and whose calls so far are forgotten. */
  static override async start(start: StartIsolate, options: RegionOptions): Promise<LargeRegion> {
    const region = new LargeRegion(start, options);
    await region.platform.look("hub:enam", "/state");
    await region.pass(5_000);
    region.calls.length = 0;
    return region;
  }

  constructor(start: StartIsolate, { shards, isolates, routes, connections }: RegionOptions) {
    super({
      world: "one",
      script: (around) => {
        const script = start(around);
        const watched = (kind: "Shard" | "Hub" | "Meter") => this.#watched(script[kind], connections);
        return { ...script, Shard: watched("Shard"), Hub: watched("Hub"), Meter: watched("Meter") };
      },
      config: {
        origins: { site: { url: "https://origin.test", shield: "enam" } },
        regions: { enam: { shards } },
        routes: routes ?? oneRoute().routes,
      },
      connections,
      respond,
    });
    this.#edges = Array.from({ length: isolates }, (_, index) => `edge ${index}`);
    this.#stores = Array.from({ length: Math.ceil(isolates / ISOLATES_PER_DATA_CENTRE) }, () =>
      emulatedStore(this.time),
    );
  }

  /** A visit of a client that takes no compressed response. It ends only while time passes. */
  open(path: string, { isolate = 0, address = "198.51.100.7", ...visitor }: Client = {}): Promise<Visited> {
    const headers = { ...navigationHeaders(0), "cf-connecting-ip": address, "accept-encoding": "identity" };
    return this.visit(path, { ...visitor, isolate: this.#edges[isolate % this.#edges.length], headers });
  }

  /** `count` requests that come `apart` milliseconds after each other, each at the next isolate. */
  visits(count: number, apart: number, pathOf: (index: number) => string, client: Client = {}): Promise<Visited[]> {
    const visit = (index: number) => this.open(pathOf(index), { ...client, isolate: index, after: index * apart });
    return Promise.all(Array.from({ length: count }, (_, index) => visit(index)));
  }

  /** All isolates are as near as Virginia's, but belong to several data centres. The control API's is in the first. */
  protected override storeFor(_colo: string, isolate: string): DataCentreStore {
    return this.#stores[Math.max(0, this.#edges.indexOf(isolate)) % this.#stores.length] as DataCentreStore;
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
