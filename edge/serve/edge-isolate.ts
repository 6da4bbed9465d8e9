// All that an edge remembers between requests. Each request gets it from its caller, so a test or the simulator can have
// any number of edges.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { regionsOf } from "../../config/runtime/world/places.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import type { VersionId } from "../../config/version/version.ts";
import { Crowds } from "../coalescing/crowds.ts";
import { EdgeCache } from "../copies/edge-cache.ts";
import { KnownRegions, type RegionMemory } from "../regions/known-regions.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { Handshakes } from "../request/handshakes.ts";
import { KnownLogins } from "../sharing/logins.ts";
import type { Change } from "../tier/wire.ts";
import { EdgeVersion } from "../version/edge-version.ts";
import type { EdgePorts } from "./edge-ports.ts";

/** The parts that the emulated edges of one local process have in common. Each is the edge's own if absent. */
export interface CommonMemory extends RegionMemory {
  readonly version?: EdgeVersion;
  readonly handshakes?: Handshakes;
}

export class EdgeIsolate {
  readonly now: () => EpochMillis;
  readonly regions: KnownRegions;
  readonly version: EdgeVersion;
  readonly handshakes: Handshakes;
  readonly crowds: Crowds;
  readonly logins = new KnownLogins();
  /** Copies under the latest version of the configuration: another one may have other keys, and may forbid some. */
  #copies: { readonly version: VersionId | undefined; readonly cache: EdgeCache };

  constructor(now: () => EpochMillis, common: CommonMemory = {}) {
    this.now = now;
    this.regions = new KnownRegions(now, common);
    this.version = common.version ?? new EdgeVersion(now);
    this.handshakes = common.handshakes ?? new Handshakes();
    this.crowds = new Crowds(now);
    this.#copies = { version: undefined, cache: new EdgeCache(now) };
  }

  get bytesOfCopies(): number {
    return this.#copies.cache.bytes;
  }

  copiesUnder({ handledUnder }: Config): EdgeCache {
    const version = handledUnder?.version;
    if (version !== this.#copies.version) this.#copies = { version, cache: new EdgeCache(this.now) };
    return this.#copies.cache;
  }

  /** Deletes the copies of what a request through this edge has changed. */
  forgetCopies(config: Config, { urls, groups }: Pick<Change, "urls" | "groups">): void {
    const { cache } = this.#copies;
    for (const region of regionsOf(config)) {
      for (const url of urls) cache.changed(region, url);
      // Only a new lease says which copies a group has lost.
      if (groups.length > 0) cache.leaseOf(region).endLong();
    }
  }

  /** After a hit, renews the lease in the background if that is due. Any shard can grant it, so one is chosen at random. */
  renewLease({ admitted: { config, route }, requestId }: AdmittedRequest, region: RegionId, ports: EdgePorts): void {
    const lease = this.#copies.cache.leaseOf(region);
    if (!lease.isDue(route)) return;
    const requestedAt = this.now();
    const message = { v: 1, ...lease.request(), handledUnder: config.handledUnder } as const;
    const renewed = ports
      .renewLease(this.regions.rings.ownerOf(config, region, requestId), message)
      .then((response) => {
        if (response === undefined) return;
        if (!this.version.heard(requestedAt, response.version, ports)) this.version.renewSoon(ports);
        // A lease for copies under a version that this edge should no longer use is void.
        if (response.lease !== undefined && response.version === undefined) lease.take(response.lease, requestedAt);
        this.regions.learnDrained(response.drained);
      });
    ports.waitUntil(renewed);
  }
}
