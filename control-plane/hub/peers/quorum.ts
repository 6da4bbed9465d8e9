// Computes since when a majority of the hubs has had a purge, from each hub's last report. It sends nothing.
// Reports from different times may be added up only if no counted hub has lost its log in between. To reveal such a
// loss, a hub with a new log has other hubs log its id before it takes part, and a vector names every id that its hub
// knows. So if a hub stored the purge after meeting the new log, its report names that log, and the lost log's report
// stops counting.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { majorityOf, regionSet } from "../../membership/majority.ts";
import { covers, type Dot, formatDot, type HubId, regionOf } from "../../purge/vector.ts";
import type { RegionSet } from "../../purge/wire.ts";
import type { PeerVectors } from "../gossip/peer-vectors.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { Ledger } from "../log/ledger.ts";
import type { HubSetup } from "../ports.ts";

interface Identities {
  readonly replaced: ReadonlySet<HubId>;
  /** The ids of the logs that some known vector names, and that are not replaced. */
  readonly current: readonly HubId[];
}

export class Quorum {
  readonly #ledger: Ledger;
  readonly #held: PeerVectors;
  readonly #regions: RegionSet;
  readonly #others: readonly RegionId[];
  readonly #now: () => EpochMillis;
  /** A cache of which hub ids are current and which are replaced. */
  #identities: Identities | undefined;
  /**
   * For each recently queried event, the time by which a majority of hubs had it. Losing a log invalidates no entry,
   * because the replacement log fetches the event when it joins.
   */
  readonly #since = new Map<string, EpochMillis>();

  constructor(ledger: Ledger, held: PeerVectors, { region, regions }: HubSetup, now: () => EpochMillis) {
    this.#ledger = ledger;
    this.#held = held;
    this.#regions = regionSet(regions);
    this.#others = regions.filter((other) => other !== region);
    this.#now = now;
  }

  /**
   * Since when, at the latest, a majority of all hubs has had the event at `dot`, by this hub's clock; undefined if
   * none is known to have it.
   */
  heldByMajoritySince(dot: Dot): EpochMillis | undefined {
    const name = formatDot(dot);
    const known = this.#since.get(name);
    if (known !== undefined) return known;
    // mutant: half-is-a-majority
    const majority = majorityOf(this.#others.length + 1);
    const since = this.#holdersSince(dot).sort((one, other) => one - other)[majority - 1];
    if (since === undefined) return undefined;
    setLatest(this.#since, name, since, HUB_LIMITS.receiptsRemembered);
    return since;
  }

  /**
   * Since when, at the latest, another region's hub has had the event at `dot`, by this hub's clock; undefined if it is
   * not known to have it.
   */
  heldSince(region: RegionId, dot: Dot): EpochMillis | undefined {
    const held = this.#held.get(region);
    if (held === undefined || !covers(held.vector, dot)) return undefined;
    // mutant: other-regions-count
    if (held.regions !== this.#regions) return undefined;
    // mutant: lost-logs-count
    const isLost = this.isLost(held.hub);
    return isLost ? undefined : held.since;
  }

  /**
   * Whether the log with the id `hub` is known to be lost, because its region has a different log. Reports from a lost
   * log do not count.
   */
  isLost(hub: HubId): boolean {
    this.#identities ??= this.#allIdentities();
    const { replaced, current } = this.#identities;
    return replaced.has(hub) || current.some((other) => other !== hub && regionOf(other) === regionOf(hub));
  }

  /** Invalidates the cached ids of hubs. Call this after new events or reports. */
  learned(): void {
    this.#identities = undefined;
  }

  clear(): void {
    this.#since.clear();
    this.learned();
  }

  /** Returns one timestamp for each hub that has the event at `dot`: the time by which the event had arrived there. */
  #holdersSince(dot: Dot): EpochMillis[] {
    const heldFor = this.#ledger.heldFor(dot);
    const own = heldFor === undefined ? [] : [epochMillis(this.#now() - heldFor)];
    return [...own, ...this.#others.flatMap((region) => this.heldSince(region, dot) ?? [])];
  }

  #allIdentities(): Identities {
    const vectors = [this.#ledger.vector, ...this.#others.map((region) => this.#held.get(region)?.vector ?? {})];
    const replaced = this.#ledger.replaced;
    const all = new Set(vectors.flatMap((vector) => Object.keys(vector)));
    return { replaced, current: [...all].filter((hub) => !replaced.has(hub)) };
  }
}
