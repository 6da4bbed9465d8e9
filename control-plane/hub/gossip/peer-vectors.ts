// The state of anti-entropy: for each other region's hub, the version vector of the events that it has stored durably.
// A *hub* keeps one region's log of purges and other events; exchange.ts explains vectors and dots. The vectors
// form a matrix clock. A vector comes from that hub's own message or from a third hub's report, and grows by taking the
// maximum of each counter. If a region's hub loses its log and begins another, its own report replaces its vector.
//
// ../peers/peers.ts repairs only the hubs that are `behind`, so gossip stops when all have everything.
// ../peers/quorum.ts uses the vectors to decide whether a majority has a purge.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { covers, coversAll, type Dot, type HubId, join, type Vector } from "../../purge/vector.ts";
import type { ExchangeRequest, ExchangeResponse, HeldVectors, Holders, RegionSet } from "../../purge/wire.ts";
import { sample } from "./fan-out.ts";

/** What this hub knows about another region's hub, above all which events it has. */
export interface HeldBy extends Pick<ExchangeResponse, "region" | "hub" | "vector"> {
  /** The regions that the other hub was configured with when `vector` was reported. */
  readonly regions: RegionSet;
  /** The time by which this hub had learned `vector`, by its own clock. */
  readonly since: EpochMillis;
  /** When the other hub's last message arrived here; undefined if none has since this hub started. */
  readonly heardAt?: EpochMillis;
}

/** The vectors of other hubs that a message reports. Hubs listed in `holders` count as having the sender's vector. */
export const reportedVectors = ({
  held,
  holders,
  vector,
}: Pick<ExchangeRequest, "held" | "holders" | "vector">): HeldVectors =>
  held ?? Object.fromEntries(Object.entries(holders ?? {}).map(([region, hub]) => [region, { hub, vector }]));

/** What a hub reports of itself. */
export type OwnReport = Pick<HeldBy, "region" | "hub" | "vector" | "regions">;

export class PeerVectors {
  readonly #byRegion = new Map<RegionId, HeldBy>();

  constructor(remembered: readonly HeldBy[] = []) {
    for (const peer of remembered) this.#byRegion.set(peer.region, peer);
  }

  get(region: RegionId): HeldBy | undefined {
    return this.#byRegion.get(region);
  }

  /**
   * Records a hub's report about itself. Returns the updated record as `peer`; `grew` is true if the report contained
   * anything new.
   */
  record(report: OwnReport, heardAt: EpochMillis): { readonly peer: HeldBy; readonly grew: boolean } {
    const { region, hub, vector, regions } = report;
    const before = this.#byRegion.get(region);
    const same = before?.hub === hub && before.regions === regions;
    const grew = !same || !coversAll(before.vector, vector);
    const since = grew ? heardAt : before.since;
    const known = same ? join(before.vector, vector) : vector;
    const peer: HeldBy = { region, hub, vector: known, regions, since, heardAt };
    this.#byRegion.set(region, peer);
    return { peer, grew };
  }

  /**
   * Updates what is known about other hubs from a second-hand report, `held`, and returns the changed entries. The
   * report arrived at `since`, from a hub configured with `regions`. Entries about replaced or unexpected logs are
   * ignored.
   */
  addReports(
    held: HeldVectors,
    regions: RegionSet,
    replaced: ReadonlySet<HubId>,
    since: EpochMillis,
  ): readonly HeldBy[] {
    const grew: HeldBy[] = [];
    for (const [name, report] of Object.entries(held)) {
      const region = name as RegionId;
      const before = this.#byRegion.get(region);
      if (report === undefined || replaced.has(report.hub)) continue;
      if (before !== undefined && before.hub !== report.hub) continue;
      const known = before?.regions === regions ? before.vector : {};
      if (before !== undefined && coversAll(known, report.vector)) continue;
      const vector = join(known, report.vector);
      const peer: HeldBy = { ...before, region, hub: report.hub, vector, regions, since };
      this.#byRegion.set(region, peer);
      grew.push(peer);
    }
    return grew;
  }

  /** Whether a region's hub is known to have the event at `dot`. */
  holds(region: RegionId, dot: Dot): boolean {
    return covers(this.#byRegion.get(region)?.vector ?? {}, dot);
  }

  /** Which of `regions` are not known to have all of `vector`. */
  behind(regions: readonly RegionId[], vector: Vector): readonly RegionId[] {
    return regions.filter((region) => !coversAll(this.#byRegion.get(region)?.vector ?? {}, vector));
  }

  /** The vectors of all known hubs that are configured with `regions`, for a message. */
  report(regions: RegionSet): HeldVectors {
    const peers = [...this.#byRegion.values()].filter((peer) => peer.regions === regions);
    return Object.fromEntries(peers.map(({ region, hub, vector }) => [region, { hub, vector }]));
  }

  /**
   * Lists up to `max` hubs known to have all events of `vector`, chosen at random. With many hubs, messages carry this
   * list instead of every hub's vector.
   */
  reportHolders(vector: Vector, max: number, random: () => number): Holders {
    const holders = [...this.#byRegion].filter(([, { vector: theirs }]) => coversAll(theirs, vector));
    const chosen = holders.length > max ? sample(holders, max, random) : holders;
    return Object.fromEntries(chosen.map(([region, { hub }]) => [region, hub]));
  }
}
