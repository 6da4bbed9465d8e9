// The purges and the lease that a region's shards share within an isolate, so that one response from the hub serves
// them all. This state outlives a shard's Durable Object. It holds only data and no promises: if the object behind a
// promise were evicted, the other shards would wait for ever.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { ActiveVersions } from "../../../config/runtime/version.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { RegionChanges } from "../../../control-plane/purge/changes.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { type RecentPurges, RecentPurgesWriter } from "../../../control-plane/purge/recent-purges.ts";
import { coversAll, type HubId, type Vector } from "../../../control-plane/purge/vector.ts";
import type { PurgeDelta, RegionRing, SyncResponse } from "../../../control-plane/purge/wire.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { canonicalUrls } from "../../request/cache-key.ts";
import { timeLeft } from "../../tier/lease.ts";

type RegionDescription = Pick<SyncResponse, "ring" | "versions" | "changes">;

/**
 * For how many hub ids changed URLs are remembered. A hub that loses its log gets a new id, but messages under the old
 * id may still arrive.
 */
const HUB_LOGS = 4;

export class IsolatePurgeState {
  readonly purges: PurgeSet;
  /** The regions that accept no clients, according to the hub's last response. */
  drained: readonly RegionId[] = [];
  /**
   * The shards among which the region's keys are divided, according to the hub's last response. The object is replaced
   * only when the ring changes.
   */
  ring: RegionRing | undefined;
  #versions: ActiveVersions = {};
  /** False until the hub has named the configuration's versions, or a shard has restored them. */
  knowsVersions = false;
  /** The latest list of changed URLs, by hub id. `#hub` is the current id. */
  readonly #changes = new Map<HubId, RegionChanges>();
  #hub: HubId | undefined;
  /** The latest list of unshielded URLs, by hub id. */
  readonly #unshielded = new Map<HubId, RegionChanges>();
  /**
   * Builds the list of recent purges for edges. One per configuration, because the routes decide how URLs are
   * normalized.
   */
  readonly #writers = new WeakMap<Config["routes"], RecentPurgesWriter>();
  readonly #recentScopes: number | undefined;
  #describedAt = epochMillis(0);
  /** When the lease expires; undefined if there never was one. */
  leasedUntil: EpochMillis | undefined;
  /** When the provisional lease expires. Only routes that serve while cut off may use that lease. */
  #provisionalUntil: EpochMillis | undefined;
  /** The hub's permission to give edges long leases: their `length`, and when the permission ends. */
  #permit: { readonly length: Millis; readonly until: EpochMillis } | undefined;
  /** When the hub last refused a lease or did not respond; undefined after it has granted a lease. */
  refusedAt: EpochMillis | undefined;
  /** When the hub was last overloaded. It then gets no requests for a while. */
  overloadedAt: EpochMillis | undefined;
  /** Until when edges and other shards may serve responses that this isolate has sent them. */
  #sentUntil = epochMillis(0);
  /** Until when edges and other shards may serve responses that this isolate sent before the latest purge. */
  #olderUntil = epochMillis(0);
  /** Purges that this isolate has heard of but its hub could not supply, and since when. */
  #gap: { readonly heard: Vector; readonly since: EpochMillis } | undefined;
  /** When the latest successful request to the hub was sent: every purge that the hub knew then is known here. */
  syncedAt: EpochMillis | undefined;

  /** `recentScopes`: lets tests lower the number of recently purged scopes that edges get. */
  constructor(purges: PurgeSet, recentScopes?: number) {
    this.purges = purges;
    this.#recentScopes = recentScopes;
  }

  get vector(): Vector {
    return this.purges.vector;
  }

  /**
   * How long the lease still lasts. 0 without a lease, or if the clock was set back to before the lease was requested.
   */
  leaseLeft(now: EpochMillis): Millis {
    // mutant: lease-for-ever, with millis(this.leasedUntil === undefined ? 0 : 2_000)
    return this.#left(this.leasedUntil, now);
  }

  provisionalLeft(now: EpochMillis): Millis {
    return this.#left(this.#provisionalUntil, now);
  }

  /**
   * The time left of the real or the provisional lease. Both begin with the latest request to which the hub has
   * responded.
   */
  #left(until: EpochMillis | undefined, now: EpochMillis): Millis {
    return timeLeft(until === undefined ? undefined : { from: this.syncedAt ?? epochMillis(0), until }, now);
  }

  /**
   * Which version of the configuration each region uses, according to the hub's last response. The object is replaced
   * only when the versions change.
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

  /**
   * Records that the hub permits long leases of `length`. `until`: the end of that permission, and of the shard's own
   * lease.
   */
  permitted(length: Millis, until: EpochMillis): void {
    this.#permit = { length, until };
  }

  /** Applies purges. `gap`: some purges before `delta` are missing. */
  merge(delta: PurgeDelta, now: EpochMillis): { readonly gap: boolean } {
    const { version } = this.purges;
    const merged = this.purges.merge(delta, now);
    // mutant: acknowledged-before-the-edges
    if (this.purges.version !== version) this.#olderUntil = this.#sentUntil;
    return merged;
  }

  /** The changes by unsafe methods that edges must know; undefined if the hub has not sent them. */
  get changes(): RegionChanges | undefined {
    return this.#hub === undefined ? undefined : this.#changes.get(this.#hub);
  }

  /** Adopts the hub's list of changes by unsafe methods, unless a later list is known. */
  mergeChanges(changes: RegionChanges): void {
    if (changes.count <= (this.#changes.get(changes.hub)?.count ?? -1)) return;
    setLatest(this.#changes, changes.hub, changes, HUB_LOGS);
    // mutant: changes-before-the-edges
    this.#olderUntil = this.#sentUntil;
  }

  /** The URLs that the region fetches without its shields, by `scopeHash`. */
  get unshielded(): readonly number[] {
    return (this.#hub === undefined ? undefined : this.#unshielded.get(this.#hub)?.scopes) ?? [];
  }

  /** Adopts the hub's list of unshielded URLs, unless a later list is known. */
  mergeUnshielded(list: RegionChanges): void {
    if (list.count > (this.#unshielded.get(list.hub)?.count ?? 0))
      setLatest(this.#unshielded, list.hub, list, HUB_LOGS);
  }

  /** The list of recent purges for edges, with URLs normalized for `routes`. */
  recentUnder({ routes }: Config): RecentPurges {
    const newWriter = () => new RecentPurgesWriter(canonicalUrls(routes), this.#recentScopes);
    return this.#writers.getOrInsertComputed(routes, newWriter).of(this.purges);
  }

  /** Records that an edge or shard has been sent a response that it may serve until `until`. */
  sent(until: EpochMillis): void {
    this.#sentUntil = epochMillis(Math.max(this.#sentUntil, until));
  }

  /**
   * How long lower tiers may still serve responses from before the latest purge or change. The receipt of that purge
   * waits this long.
   */
  appliesIn(now: EpochMillis): Millis {
    // A time longer than any response's validity means that the clock was set back.
    return millis(Math.min(SHARD_LIMITS.sentValidMillis, Math.max(0, this.#olderUntil - now)));
  }

  /**
   * Adopts the ring and the versions from a hub's response, unless the response to a later request has arrived first.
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

  /** Records that the isolate has all purges that the hub knew at `requestedAt`. */
  heard(requestedAt: EpochMillis, now: EpochMillis): void {
    this.syncedAt = latest(this.syncedAt, requestedAt, now);
  }

  /**
   * Whether missing purges are lost for good. Say `weur.9` has arrived, but `weur.8` has not. A hub that grants leases
   * hears from the other hubs regularly. If the hub still lacks `weur.8` after that interval, the only disk that had
   * this purge is gone.
   */
  isGapLost(heard: Vector, now: EpochMillis): boolean {
    if (this.#gap !== undefined && coversAll(this.purges.vector, this.#gap.heard)) this.#gap = undefined;
    if (this.#gap === undefined && !coversAll(this.purges.vector, heard)) this.#gap = { heard, since: now };
    return this.#gap !== undefined && now - this.#gap.since > LIMITS.hearingMillis + LIMITS.leaseMillis;
  }

  /** Records a lease, which counts from `requestedAt`. This never shortens a lease that another shard has got. */
  granted(requestedAt: EpochMillis, lease: Millis, now: EpochMillis): void {
    // mutant: lease-from-the-response, with latest(this.leasedUntil, addMillis(now, lease), addMillis(now, lease))
    this.leasedUntil = latest(this.leasedUntil, addMillis(requestedAt, lease), addMillis(now, lease));
    this.refusedAt = undefined;
  }

  /**
   * Records a provisional lease. Unlike a real lease, it does not extend the time for which a cut-off shard may keep
   * serving.
   */
  grantedProvisionally(requestedAt: EpochMillis, lease: Millis, now: EpochMillis): void {
    // mutant: a-minute-after-the-provisional, with $ this.leasedUntil = addMillis(requestedAt, millis(0));
    this.#provisionalUntil = latest(this.#provisionalUntil, addMillis(requestedAt, lease), addMillis(now, lease));
  }
}

/** The later of two instants. `before` is ignored if it exceeds `max`, which shows that the clock was set back. */
const latest = (before: EpochMillis | undefined, at: EpochMillis, max: EpochMillis): EpochMillis =>
  before !== undefined && before > at && before <= max ? before : at;
