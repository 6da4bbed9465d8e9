// What the shards of one region know together while they share an isolate: one purge set and one lease. A purge that
// one of them learns of is then known to all, and one answer of the hub serves all. It outlives a shard's object, but
// not the isolate. The objects share only this data, no promises: an object that is gone would leave the others
// waiting.

import { LIMITS } from "../../../config/limits.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { ActiveVersions } from "../../../config/version/version.ts";
import type { RegionChanges } from "../../../control-plane/purge/changes.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { type RecentPurges, RecentPurgesWriter } from "../../../control-plane/purge/recent-purges.ts";
import { coversAll, type HubId, type Vector } from "../../../control-plane/purge/vector.ts";
import type { PurgeNews, RegionRing, SyncResponse } from "../../../control-plane/purge/wire.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { canonicalUrls } from "../../request/cache-key.ts";
import { timeLeft } from "../../tier/lease.ts";

type RegionDescription = Pick<SyncResponse, "ring" | "versions" | "changes">;

/** Messages of a hub that has lost its log may arrive among those of its successor. */
const HUB_LOGS = 4;

export class IsolateKnowledge {
  readonly purges: PurgeSet;
  /** Regions that take no clients, by the hub's last answer. */
  drained: readonly RegionId[] = [];
  /** Among which shards the region's keys are divided, by the hub's last answer. The same object until that changes. */
  ring: RegionRing | undefined;
  #versions: ActiveVersions = {};
  /** False until the hub has named the versions, or a shard has recalled them. */
  knowsVersions = false;
  /** The latest changes of each log of the hub, and the log that it has by its last answer. */
  readonly #changes = new Map<HubId, RegionChanges>();
  #hub: HubId | undefined;
  /** A purged URL has other spellings under each version of the configuration. */
  readonly #writers = new WeakMap<Config["routes"], RecentPurgesWriter>();
  readonly #recentScopes: number | undefined;
  #describedAt = epochMillis(0);
  /** When the lease expires; undefined if there never was one. */
  leasedUntil: EpochMillis | undefined;
  /** When the provisional lease expires, which only routes that serve while cut off may use. */
  #provisionalUntil: EpochMillis | undefined;
  /** The length of the long leases that edges may get, and the end of the lease with which the hub permitted that. */
  #permit: { readonly length: Millis; readonly until: EpochMillis } | undefined;
  /** When the hub last refused a lease or did not answer; undefined after it granted one. */
  refusedAt: EpochMillis | undefined;
  /**
   * When the hub last refused because it is overloaded. It is not asked for a while, because each request adds to its
   * load.
   */
  overloadedAt: EpochMillis | undefined;
  /** Until when tiers below may release responses that were sent to them under this lease. */
  #sentUntil = epochMillis(0);
  /** The same for those sent before the latest purge was known. */
  #olderUntil = epochMillis(0);
  /** Purges that this isolate heard of and its hub lacked, and since when. */
  #gap: { readonly heard: Vector; readonly since: EpochMillis } | undefined;
  /** When the latest successful request to the hub was sent: every purge that the hub knew then is known here. */
  newsAt: EpochMillis | undefined;

  /** `recentScopes`: fewer than usual in tests. */
  constructor(purges: PurgeSet, recentScopes?: number) {
    this.purges = purges;
    this.#recentScopes = recentScopes;
  }

  get vector(): Vector {
    return this.purges.vector;
  }

  /** How long the lease still lasts; 0 without one, and by a clock that was set back to before it was requested. */
  leaseLeft(now: EpochMillis): Millis {
    // mutant: lease-for-ever, with millis(this.leasedUntil === undefined ? 0 : 2_000)
    return this.#left(this.leasedUntil, now);
  }

  /** The same for the provisional lease. */
  provisionalLeft(now: EpochMillis): Millis {
    return this.#left(this.#provisionalUntil, now);
  }

  /** Both leases begin with the latest request that the hub has answered. */
  #left(until: EpochMillis | undefined, now: EpochMillis): Millis {
    return timeLeft(until === undefined ? undefined : { from: this.newsAt ?? epochMillis(0), until }, now);
  }

  /**
   * Which version of the configuration each region uses, by the hub's last answer. The same object until that changes.
   */
  get versions(): ActiveVersions {
    return this.#versions;
  }

  /** The length of a long lease that an edge may get now; undefined if it may get none. */
  longLease(now: EpochMillis): Millis | undefined {
    // mutant: long-leases-unpermitted
    const isPermitted = now < (this.#permit?.until ?? 0);
    return isPermitted && this.leaseLeft(now) > 0 ? this.#permit?.length : undefined;
  }

  /** The hub permits long leases of `length` until `until`, the end of the lease in the same answer. */
  permitted(length: Millis, until: EpochMillis): void {
    this.#permit = { length, until };
  }

  /** Applies purges. `gap`: purges before them are missing. */
  merge(news: PurgeNews, now: EpochMillis): { readonly gap: boolean } {
    const { version } = this.purges;
    const merged = this.purges.merge(news, now);
    // mutant: acknowledged-before-the-edges
    if (this.purges.version !== version) this.#olderUntil = this.#sentUntil;
    return merged;
  }

  /** The changes by unsafe methods that edges must know; undefined if the hub has not said. */
  get changes(): RegionChanges | undefined {
    return this.#hub === undefined ? undefined : this.#changes.get(this.#hub);
  }

  /** Takes over the hub's changes, unless later ones are known. */
  mergeChanges(changes: RegionChanges): void {
    if (changes.count <= (this.#changes.get(changes.hub)?.count ?? -1)) return;
    setLatest(this.#changes, changes.hub, changes, HUB_LOGS);
    // mutant: changes-before-the-edges
    this.#olderUntil = this.#sentUntil;
  }

  /** The purges as edges get them that use this configuration. */
  recentUnder({ routes }: Config): RecentPurges {
    const writer = this.#writers.get(routes) ?? new RecentPurgesWriter(canonicalUrls(routes), this.#recentScopes);
    this.#writers.set(routes, writer);
    return writer.of(this.purges);
  }

  /** A response is sent to the tier below, which may release it until `until`. */
  sent(until: EpochMillis): void {
    this.#sentUntil = epochMillis(Math.max(this.#sentUntil, until));
  }

  /** How long tiers below may still release responses from before the latest purge or change. Until then, it is not applied. */
  appliesIn(now: EpochMillis): Millis {
    // More than a response is ever valid for means that the clock was set back.
    return millis(Math.min(SHARD_LIMITS.sentValidMillis, Math.max(0, this.#olderUntil - now)));
  }

  /**
   * Takes over the ring and the versions in the answer to a request sent at `requestedAt`, unless a later one was
   * answered before.
   */
  describe({ ring, versions = {}, changes }: RegionDescription, requestedAt: EpochMillis, now: EpochMillis): void {
    if (requestedAt < this.#describedAt && this.#describedAt <= now) return;
    this.#describedAt = requestedAt;
    this.#hub = changes?.hub;
    if (ring !== undefined && JSON.stringify(ring) !== JSON.stringify(this.ring)) this.ring = ring;
    this.useVersions(versions);
  }

  useVersions(versions: ActiveVersions): void {
    this.knowsVersions = true;
    if (JSON.stringify(versions) !== JSON.stringify(this.#versions)) this.#versions = versions;
  }

  /** All purges have been applied that the hub knew when it answered a request sent at `requestedAt`. */
  heard(requestedAt: EpochMillis, now: EpochMillis): void {
    this.newsAt = latest(this.newsAt, requestedAt, now);
  }

  /**
   * Whether some of the purges in `heard` are lost, with the disk of the only hub that had them: a hub that grants
   * leases, and has just answered, has lacked them for longer than it may go without hearing the others.
   */
  isGapLost(heard: Vector, now: EpochMillis): boolean {
    if (this.#gap !== undefined && coversAll(this.purges.vector, this.#gap.heard)) this.#gap = undefined;
    if (this.#gap === undefined && !coversAll(this.purges.vector, heard)) this.#gap = { heard, since: now };
    return this.#gap !== undefined && now - this.#gap.since > LIMITS.hearingMillis + LIMITS.leaseMillis;
  }

  /**
   * The hub granted a lease for a request sent at `requestedAt`. It does not shorten one that another shard got
   * meanwhile.
   */
  granted(requestedAt: EpochMillis, lease: Millis, now: EpochMillis): void {
    // mutant: lease-from-the-answer, with latest(this.leasedUntil, addMillis(now, lease), addMillis(now, lease))
    this.leasedUntil = latest(this.leasedUntil, addMillis(requestedAt, lease), addMillis(now, lease));
    this.refusedAt = undefined;
  }

  /**
   * The same for a provisional lease. It uses the minute for which a route serves while cut off, so that minute does
   * not begin again after it.
   */
  grantedProvisionally(requestedAt: EpochMillis, lease: Millis, now: EpochMillis): void {
    // mutant: a-minute-after-the-provisional, with $ this.leasedUntil = addMillis(requestedAt, millis(0));
    this.#provisionalUntil = latest(this.#provisionalUntil, addMillis(requestedAt, lease), addMillis(now, lease));
  }
}

/**
 * The later instant, unless `before` is from a clock that has been set back since: nothing can be later than `most`.
 */
const latest = (before: EpochMillis | undefined, at: EpochMillis, most: EpochMillis): EpochMillis =>
  before !== undefined && before > at && before <= most ? before : at;
