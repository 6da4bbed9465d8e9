// How the edge gets a response from a region: it asks the owner of the key in the best region and, if that region is
// lost, the owner in the next (ask-in-order.ts), until the request's time is up. How messages travel is decided in
// regions.worker.ts. The edge's memory of lost and drained regions is only a hint: if it is wrong, responses take
// longer but still arrive.

import { LIMITS } from "../../config/limits.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import { regionsOf } from "../../config/runtime/world/places.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import type { VersionId } from "../../config/version/version.ts";
import { discard } from "../body/source.ts";
import { type ChangeReport, changeOf, extentOf } from "../changes/invalidation.ts";
import { type ChangeFailure, type MadeChange, type ReportOutcome, reportChange } from "../changes/report-change.ts";
import { type CrowdPorts, Crowds, type Leading } from "../coalescing/crowds.ts";
import { type CopyRequest, mayUseCopies } from "../copies/copy.ts";
import { CopyLookup, type LookupPorts } from "../copies/copy-lookup.ts";
import { EdgeCache } from "../copies/edge-cache.ts";
import { cacheStatusMember } from "../http/cache-status.ts";
import { isSafe } from "../http/invalidate.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Admitted, AdmittedRequest } from "../request/admit.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import { KnownRings, type ShardPlace } from "../ring/known-rings.ts";
import type { Ring } from "../ring/ring.ts";
import { SpreadKeys } from "../ring/spread-keys.ts";
import { askInOrder, mustArriveOnce } from "../route/ask-in-order.ts";
import { chooseRegion, type RegionChoice } from "../route/choose-region.ts";
import { RegionHealth } from "../route/region-health.ts";
import { RoundTrips } from "../route/round-trips.ts";
import { visitorOf } from "../sharing/visitor.ts";
import { type CacheKey, type RegionReply, type TierRequest, timeOnTheWay, type UpstreamAnswer } from "../tier/tier.ts";
import type { Change, EdgeLeaseRequest, EdgeLeaseResponse, RequestContext } from "../tier/wire.ts";
import { REGION_FAILURES, type RegionsReply } from "../upstream/region-failures.ts";

/** What an edge needs to report changes by unsafe methods. */
export interface ReportPorts {
  /** Sends a report. `patience`: see `RegionQuestion`. Never rejects. */
  readonly send: (to: ShardPlace, report: ChangeReport, patience: Millis) => Promise<ReportOutcome>;
  readonly waitUntil: (work: Promise<unknown>) => void;
}

/** What an edge needs to answer from copies. */
export interface EdgePorts extends LookupPorts {
  /** Renews a lease. Undefined if there is no response. Never rejects. */
  readonly renew: (to: ShardPlace, request: EdgeLeaseRequest) => Promise<EdgeLeaseResponse | undefined>;
}

/** The messages to regions. */
export interface RegionPorts {
  /**
   * Sends a request; its context limits the time until the response's header. `patience`: see `RegionQuestion`. Never
   * rejects. `leading`: if other requests may wait for this one.
   */
  readonly request: (
    to: ShardPlace,
    request: TierRequest,
    patience: Millis,
    leading?: Leading,
  ) => Promise<RegionReply<UpstreamAnswer>>;
  /** Whether a shard answers at all, within `patience`. Never rejects. */
  readonly isAlive: (place: ShardPlace, patience: Millis) => Promise<boolean>;
  /** Absent for requests that are no client's, which neither use nor make copies. */
  readonly copies?: EdgePorts | undefined;
  /** Absent for the same requests, which wait for no others either. */
  readonly crowds?: CrowdPorts | undefined;
  /** Absent for the same requests, which change nothing. */
  readonly changes?: ReportPorts | undefined;
}

/** One request to the regions. */
interface RegionRequest {
  readonly serving: AdmittedRequest;
  readonly keyed: CacheKey;
  readonly cache: EdgeCache;
  readonly ports: RegionPorts;
  readonly leading?: Leading | undefined;
  /** Absent if no copy takes part. */
  readonly lookup?: CopyLookup;
}

/** The regions that accept no clients, as far as an isolate knows. */
export interface DrainedRegions {
  regions: ReadonlySet<RegionId>;
  /** When a response last listed them, or when a request was last sent although all regions were drained. */
  at?: EpochMillis;
}

interface RegionAskerOptions {
  /** These may be shared with other callers of regions. */
  readonly health?: RegionHealth;
  readonly rings?: KnownRings;
  readonly drained?: DrainedRegions;
}

/** Sends one isolate's requests to regions, and remembers which regions are lost or drained. */
export class RegionAsker {
  readonly #now: () => EpochMillis;
  readonly #health: RegionHealth;
  readonly #rings: KnownRings;
  /** Copies under the latest version of the configuration: another one may have other keys, and may forbid some. */
  #copies: { readonly version: VersionId | undefined; readonly cache: EdgeCache };
  readonly #crowds: Crowds;
  readonly #roundTrips = new RoundTrips();
  readonly #spreadKeys = new SpreadKeys();
  readonly #drained: DrainedRegions;

  constructor(now: () => EpochMillis, options: RegionAskerOptions = {}) {
    const { health = new RegionHealth(), rings = new KnownRings() } = options;
    this.#now = now;
    this.#health = health;
    this.#rings = rings;
    this.#drained = options.drained ?? { regions: new Set() };
    this.#crowds = new Crowds(now);
    this.#copies = { version: undefined, cache: new EdgeCache(now) };
  }

  get bytesOfCopies(): number {
    return this.#copies.cache.bytes;
  }

  /** Remembers which regions a shard reported as drained, as a hint for the next requests. */
  learnDrained(regions: readonly RegionId[] | undefined): void {
    if (regions === undefined) return;
    this.#drained.regions = new Set(regions);
    this.#drained.at = this.#now();
  }

  /**
   * The regions that may serve an admitted request, best first. Only responses show that a region accepts clients
   * again. So if all regions are drained, a request is occasionally sent as if none were.
   */
  regionsFor({ config, place, route }: Pick<Admitted, "config" | "place" | "route">): RegionChoice[] {
    const now = this.#now();
    const trips = place.dataCentre && this.#roundTrips.from(place.dataCentre, regionsOf(config));
    const input = { place, route, config, unhealthy: this.#health.unhealthy(now), trips };
    const choices = chooseRegion({ ...input, drained: this.#drained.regions });
    const isOld = this.#drained.at !== undefined && now - this.#drained.at > EDGE_LIMITS.regionAvoidedMillis;
    if (choices.length > 0 || !isOld) return choices;
    this.#drained.at = now;
    return chooseRegion({ ...input, drained: new Set() });
  }

  #cacheFor({ handledUnder }: Config): EdgeCache {
    const version = handledUnder?.version;
    if (version !== this.#copies.version) this.#copies = { version, cache: new EdgeCache(this.#now) };
    return this.#copies.cache;
  }

  /** The first region's response, or why there is none. `only` selects a region regardless of the client's place. */
  async ask(serving: AdmittedRequest, ports: RegionPorts, only?: RegionId): Promise<RegionsReply> {
    const { admitted, fields } = serving;
    const cache = this.#cacheFor(admitted.config);
    const choices = only === undefined ? this.regionsFor(admitted) : [{ region: only }];
    const [best] = choices;
    if (best === undefined) return REGION_FAILURES.noRegion;
    const keyed = keyOfAdmitted(admitted, fields);
    const { copies, crowds } = ports;
    const asking = { serving, keyed, cache, ports };
    if (only !== undefined) return this.#askShards(asking, choices);
    if (admitted.passage !== "cached") return this.#withChange(asking, await this.#askShards(asking, choices));
    const { region } = best;
    const request = { ...keyed, serving, region, visitor: visitorOf(fields, admitted, admitted.route) };
    if (copies === undefined || !mayUseCopies(admitted)) {
      const ask = (leading?: Leading) => this.#askShards({ ...asking, leading }, choices);
      return crowds ? this.#crowds.answer({ request, hasCopies: false, look: () => undefined, ask }, crowds) : ask();
    }
    const lookup = new CopyLookup(cache, request, copies, this.#now);
    const hit = (answer: UpstreamAnswer | undefined): RegionsReply | undefined => {
      if (answer !== undefined) this.#renewLease(cache, request, copies);
      return answer && { kind: "answer", answer, region };
    };
    const look = () => hit(lookup.inMemory());
    const ask = async (leading?: Leading): Promise<RegionsReply> =>
      hit(await lookup.inStore()) ?? lookup.holding(this.#askShards({ ...asking, lookup, leading }, choices));
    return look() ?? (crowds ? this.#crowds.answer({ request, hasCopies: true, look, ask }, crowds) : ask());
  }

  async #askShards(request: RegionRequest, choices: readonly { readonly region: RegionId }[]): Promise<RegionsReply> {
    const { serving, keyed, cache, ports } = request;
    const { admitted, method } = serving;
    const reply = await askInOrder(
      {
        regions: choices.slice(0, EDGE_LIMITS.regionAttempts).map(({ region }) => region),
        once: mustArriveOnce(serving),
        isAlive: (region, patience) => ports.isAlive(this.#rings.ownerOf(admitted.config, region, keyed.key), patience),
        ask: async (region, patience) => {
          const reply = await this.#askUntilValid(request, region, patience);
          if (!isSafe(method)) cache.changed(region, keyed.url);
          return reply;
        },
      },
      { health: this.#health, now: this.#now },
    );
    if (reply.kind === "answer") {
      this.#learnRoundTrip(admitted, reply.region, reply.onTheWay);
      return reply;
    }
    if (reply.kind === "lost") return reply.storage ? REGION_FAILURES.storageFailed : REGION_FAILURES.allLost;
    if (reply.kind === "overloaded") return { ...REGION_FAILURES.overloaded, region: reply.region };
    return REGION_FAILURES[reply.kind];
  }

  /** After a hit, renews the lease in the background if that is due. Any shard can grant it, so one is chosen at random. */
  #renewLease(cache: EdgeCache, { serving, region }: CopyRequest, { renew, waitUntil }: EdgePorts): void {
    const lease = cache.leaseOf(region);
    if (!lease.isDue(serving.admitted.route)) return;
    const { config } = serving.admitted;
    const requestedAt = this.#now();
    const message = { v: 1, ...lease.request(), handledUnder: config.handledUnder } as const;
    const renewed = renew(this.#rings.ownerOf(config, region, serving.requestId), message).then((response) => {
      // A lease for copies under a version that this edge should no longer use is void.
      if (response?.lease !== undefined && response.version === undefined) lease.take(response.lease, requestedAt);
      this.learnDrained(response?.drained);
    });
    waitUntil(renewed);
  }

  /**
   * The round trip of a slow response says nothing about the path: `RegionHealth` avoids that region until it has
   * recovered.
   */
  #learnRoundTrip({ config, client, place }: Admitted, region: RegionId, roundTrip: Millis | undefined): void {
    // Without `cf` the place is not this isolate's (an explanation, a prefetch).
    if (client.cf === undefined || place.dataCentre === undefined || roundTrip === undefined) return;
    if (this.#health.isSlow(region, roundTrip)) return;
    this.#roundTrips.learn(place.dataCentre, regionsOf(config), { region, roundTrip, at: this.#now() });
  }

  /** Reports what a request has changed that passed a shard. That shard has notified only its region and one shield. */
  async #withChange({ serving, keyed, ports }: RegionRequest, reply: RegionsReply): Promise<RegionsReply> {
    const { admitted, method, fields } = serving;
    if (reply.kind !== "answer" || ports.changes === undefined) return reply;
    const { answer } = reply;
    const { facts, status } = answer;
    // mutant: passed-changes-unreported, with undefined
    const change =
      extentOf(method, admitted.route) && changeOf(method, admitted.url, answer, admitted.config.routes, fields);
    if (change === undefined) return reply;
    const kept = { url: keyed.url, regions: facts?.keptIn ?? [] };
    // If the route says `everywhere`, the tier that asked the origin has seen to that.
    const detail = await this.reportChange(serving, { change, extent: "region", kept }, ports.changes);
    if (detail === undefined || facts === undefined) return reply;
    const outcome = { kind: "forwarded", reason: "method", status, stored: false, detail } as const;
    const cacheStatus = [...facts.cacheStatus, cacheStatusMember("meridian-edge", outcome)];
    return { ...reply, answer: { ...answer, facts: { ...facts, cacheStatus } } };
  }

  /**
   * Invalidates what a request has changed: in the regions (report-change.ts), and then among this edge's copies. Returns
   * why its client may not read the change yet, if so. Never rejects.
   */
  async reportChange(
    { admitted, fields }: Pick<AdmittedRequest, "admitted" | "fields">,
    made: Omit<MadeChange, "config" | "route">,
    { send, waitUntil }: ReportPorts,
  ): Promise<ChangeFailure | undefined> {
    const { config, place } = admitted;
    const { key } = keyOfAdmitted(admitted, fields);
    const { failure, rest } = await reportChange(
      { ...made, config, route: admitted.route },
      {
        health: this.#health,
        now: this.#now,
        homeOf: (route) => this.#homeOf(admitted, route),
        choicesFor: (route) => this.regionsFor({ config, place, route }).map(({ region }) => region),
        send: async (region, report, patience) => {
          const reply = await send(this.#rings.ownerOf(config, region, key), report, patience);
          if (typeof reply !== "string") this.learnDrained(reply.drained);
          return reply;
        },
      },
    );
    this.forgetCopies(regionsOf(config), made.change);
    waitUntil(rest);
    return failure;
  }

  #homeOf({ config, place }: Admitted, route: Route): RegionId | undefined {
    const trips = place.dataCentre && this.#roundTrips.from(place.dataCentre, regionsOf(config));
    return chooseRegion({ place, route, config, trips, unhealthy: new Set(), drained: new Set() })[0]?.region;
  }

  /** Deletes this edge's copies of what a request has changed. */
  forgetCopies(regions: readonly RegionId[], { urls, groups }: Pick<Change, "urls" | "groups">): void {
    const { cache } = this.#copies;
    for (const region of regions) {
      for (const url of urls) cache.changed(region, url);
      // Only a new lease says which copies a group has lost.
      if (groups.length > 0) cache.leaseOf(region).endLong();
    }
  }

  /** The owner of the key, or one of the other shards that answer for it because it is hot. */
  #shardFor({ serving, keyed }: RegionRequest, region: RegionId, ring: Ring, now: EpochMillis): number {
    const { admitted, method, requestId } = serving;
    return admitted.passage === "cached" && isSafe(method)
      ? this.#spreadKeys.shardFor(region, ring, keyed.key, requestId, now)
      : ring.owner(keyed.key);
  }

  /**
   * A response may be released only under the lease of the shard that sent it: see rule 2 in docs/consistency.md. If
   * it took longer, it is requested once more: by then it is stored and costs only the round trip.
   */
  async #askUntilValid(
    request: RegionRequest,
    region: RegionId,
    patience: Millis,
  ): Promise<RegionReply<UpstreamAnswer>> {
    const first = await this.#askRegion(request, region, patience, false);
    if (!this.#isOutlived(first)) return first;
    discard(first.answer.body);
    const second = await this.#askRegion(request, region, patience, true);
    if (!this.#isOutlived(second)) return second;
    discard(second.answer.body);
    return { kind: "late" };
  }

  #isOutlived(reply: RegionReply<UpstreamAnswer>): reply is RegionReply<UpstreamAnswer> & { kind: "answer" } {
    if (reply.kind !== "answer") return false;
    const { facts, requestAt } = reply.answer;
    if (facts?.validFor === undefined || facts.personal === true) return false;
    // mutant: relay-outlives-lease
    return this.#now() - requestAt > facts.validFor;
  }

  async #askRegion(
    request: RegionRequest,
    region: RegionId,
    patience: Millis,
    isRepeated: boolean,
  ): Promise<RegionReply<UpstreamAnswer>> {
    const { serving, keyed, ports, lookup, leading } = request;
    const { admitted, method, fields, upload, content, arrivedAt } = serving;
    const requestAt = this.#now();
    const budget = millis(Math.max(0, LIMITS.requestBudgetMillis - (requestAt - arrivedAt)));
    const ring = this.#rings.of(admitted.config, region);
    const shard = this.#shardFor(request, region, ring, requestAt);
    const exchange = lookup?.exchangeWith(region, isRepeated);
    const askedAs = shard === ring.owner(keyed.key) ? undefined : "replica";
    const context = { ...contextOf(serving, ring.version, budget), ...exchange?.context, askedAs } as const;
    leading?.onSend();
    const reply = await ports.request(
      { region, shard },
      { method, fields, context, content, upload },
      patience,
      leading,
    );
    if (reply.kind !== "answer") return reply;
    this.#rings.learn(region, reply.answer.facts?.ring);
    this.#spreadKeys.learn(region, ring, keyed.key, reply.answer.facts?.spread, requestAt);
    const answer = exchange ? await exchange.take(reply.answer) : reply.answer;
    // Its body failed while it was being copied.
    if (answer === undefined) return { kind: "refused" };
    // An upload takes time on the way, however near the region is.
    const onTheWay = upload === undefined ? timeOnTheWay(answer) : undefined;
    return { kind: "answer", answer: leading ? await leading.gather(answer) : answer, onTheWay };
  }
}

/** What a tier is told about an admitted request. */
export function contextOf(
  { admitted, requestId, sharing, changed }: AdmittedRequest,
  ring: string,
  budgetMillis: Millis,
): RequestContext {
  const { address, scheme } = admitted.client;
  const { country } = admitted.place;
  return {
    v: 1,
    tier: "shard",
    url: admitted.url,
    route: admitted.route.name,
    passes: admitted.passage !== "cached",
    content: admitted.content,
    unkeyed: admitted.unkeyed,
    privateBy: admitted.privateBy,
    ...sharing,
    takesHead: "shard",
    changed,
    ring,
    vector: admitted.demanded,
    client: { scheme, host: admitted.host, address, country },
    requestId,
    budgetMillis,
    visited: [],
    residency: admitted.route.residency,
    handledUnder: admitted.config.handledUnder,
  };
}
