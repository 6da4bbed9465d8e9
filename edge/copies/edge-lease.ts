// This isolate's permission to serve copies of a region's responses. Every response of a shard brings a lease, which
// counts from before the request, with the latest purges and changes. A copy is checked against these at every use,
// whoever made it and however long ago. While copies serve all requests, the lease is renewed in the background. A
// grant may include a long lease, which only routes with `edgeLeaseSeconds` use. That one may also be another isolate's
// (leases.ts). It then counts by another machine's clock, so it is shorter by the most that they may differ.

import { LIMITS } from "../../config/limits.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import { longLeaseOf } from "../../config/schema/edge-lease.ts";
import type { Route } from "../../config/schema/schema.ts";
import { includesChanges, mayHaveChanged, type RegionChanges } from "../../control-plane/purge/changes.ts";
import { mayBePurged, type RecentPurges } from "../../control-plane/purge/recent-purges.ts";
import { coversAll } from "../../control-plane/purge/vector.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { type Lease, timeLeft } from "../tier/lease.ts";
import type { CopyStamp, LeaseGrant, LeaseRequest } from "../tier/wire.ts";
import type { Copy } from "./copy.ts";

/** The age at which a hit starts to renew a long lease. It equals the length of an ordinary lease. */
export const RECENT_LEASE_MILLIS = SHARD_LIMITS.sentValidMillis;

/** The purges and changes that came with a region's leases. Copies are checked against them. */
export interface LeaseState {
  readonly purges: RecentPurges;
  readonly changes: RegionChanges;
  /** Increases whenever `purges` or `changes` is replaced. */
  readonly version: number;
}

/**
 * A long lease as one isolate shares it with others. `requestedAt` is by the clock of the isolate that requested it.
 */
export interface SharedLease extends Pick<LeaseState, "purges" | "changes"> {
  readonly requestedAt: EpochMillis;
  readonly length: Millis;
}

/**
 * A long lease, with the time of its request. Another isolate's lease is shifted earlier, so that clock skew cannot
 * extend it.
 */
interface LongLease extends Lease {
  readonly requestedAt: EpochMillis;
}

type Leasing = Pick<Route, "edgeLeaseSeconds" | "whenCutOff">;

export class EdgeLease {
  readonly #now: () => EpochMillis;
  #state: LeaseState | undefined;
  /** The latest short leases. A provisional one is only for routes that serve while cut off. */
  #short: { full?: Lease; provisional?: Lease } = {};
  /** When the edge last requested a lease. */
  #requestedAt = epochMillis(0);
  /** When the data centre's lease was last read. */
  #readAt = epochMillis(0);
  #long: LongLease | undefined;
  /** When `endLong` was last called. Long leases that were requested before that are void. */
  #endedAt = epochMillis(0);

  constructor(now: () => EpochMillis) {
    this.#now = now;
  }

  /** The purges and changes to check a route's copies against; undefined without a valid lease. */
  stateFor(route: Leasing): LeaseState | undefined {
    // mutant: long-lease-for-ever
    if (this.#isValid(this.#longFor(route))) return this.#state;
    const { whenCutOff } = route;
    const { full, provisional } = this.#short;
    // mutant: edge-lease-for-ever
    return this.#isValid(full) || (whenCutOff === "serve" && this.#isValid(provisional)) ? this.#state : undefined;
  }

  /**
   * Whether a hit should renew the lease: there is no recent long lease, and half a short lease has passed since the
   * last lease request.
   */
  isDue(route: Leasing): boolean {
    const isRecent = this.#isValid(this.#longFor(route)) && !this.#isOld;
    return !isRecent && Math.abs(this.#now() - this.#requestedAt) >= SHARD_LIMITS.sentValidMillis / 2;
  }

  /**
   * Whether to read a long lease from the data centre's store. For routes with long leases, true if no lease is valid.
   * If the lease is just due for renewal, true once a second.
   */
  wantsShared(route: Leasing): boolean {
    if (longLeaseOf(route) === undefined) return false;
    if (this.stateFor(route) === undefined) return true;
    return this.#isOld && Math.abs(this.#now() - this.#readAt) >= RECENT_LEASE_MILLIS;
  }

  /** Records that the lease in the data centre's store is being read. */
  reading(): void {
    this.#readAt = this.#now();
  }

  /** The lease request to send to a shard now. It names the purges and changes that this edge knows. */
  request(): LeaseRequest {
    this.#requestedAt = this.#now();
    return { known: this.#state && stampOf(this.#state) };
  }

  /**
   * Accepts the lease in the response to a request that was sent at `requestedAt`. Undefined if the lease is unusable.
   */
  take(grant: LeaseGrant, requestedAt: EpochMillis): LeaseState | undefined {
    // A grant omits the purges and changes that this edge knew when it sent the request. It is unusable if the edge has
    // lost them since.
    if (!this.#learn(grant)) return undefined;
    // mutant: edge-lease-from-the-response, with addMillis(this.#now(), grant.validFor)
    const until = addMillis(requestedAt, grant.validFor);
    const kind = grant.provisional ? "provisional" : "full";
    const earlier = this.#short[kind];
    if (!this.#isValid(earlier) || until > earlier.until) this.#short[kind] = { from: requestedAt, until };
    const { longFor } = grant;
    if (longFor !== undefined)
      this.#takeLong({ requestedAt, from: requestedAt, until: addMillis(requestedAt, longFor) });
    return this.#state;
  }

  /** Accepts another isolate's long lease, unless it has expired. */
  takeShared(shared: SharedLease): void {
    // mutant: shared-lease-from-the-read, with this.#now()
    const requestedAt = shared.requestedAt;
    // mutant: shared-lease-without-skew, with requestedAt
    const from = addMillis(requestedAt, millis(-LIMITS.dataCentreSkewMillis));
    const lease = { requestedAt, from, until: addMillis(from, shared.length) };
    if (!this.#isValid(lease)) return;
    const { purges, changes } = shared;
    // mutant: shared-lease-without-its-purges, with if (this.#state === undefined) $
    this.#learn({ requires: stampOf(shared), purges, changes });
    this.#takeLong(lease);
  }

  /** Gives up the long lease, and those that are on their way: they lack a change that this isolate knows of. */
  endLong(): void {
    this.#long = undefined;
    this.#endedAt = this.#now();
  }

  /** Whether a copy is unaffected by all purges and changes that this isolate knows. */
  isAlive(copy: Copy): boolean {
    if (this.#state === undefined) return false;
    const { purges, changes, version } = this.#state;
    if (copy.checkedVersion === version) return true;
    // mutant: edges-ignore-purges
    if (mayBePurged(purges, copy.seen, copy.scopes)) return false;
    // mutant: edges-ignore-changes
    if (mayHaveChanged(changes, copy.changes, copy.scopes)) return false;
    copy.checkedVersion = version;
    return true;
  }

  /** Whether a known purge or change may have invalidated a copy. Before the first lease, none is known. */
  isInvalidated(copy: Copy): boolean {
    return this.#state !== undefined && !this.isAlive(copy);
  }

  #isValid(lease: Lease | undefined): lease is Lease {
    return lease !== undefined && timeLeft(lease, this.#now()) > 0;
  }

  /**
   * Adopts the purges and changes that a lease requires. Returns false if the edge lacks some and `given` does not
   * supply them.
   */
  #learn(given: Pick<LeaseGrant, "requires" | "purges" | "changes">): boolean {
    const before = this.#state;
    const { vector, changes: count } = given.requires;
    const purges = before && coversAll(before.purges.vector, vector) ? before.purges : given.purges;
    const changes = before && includesChanges(before.changes, count) ? before.changes : given.changes;
    if (purges === undefined || changes === undefined) return false;
    if (purges === before?.purges && changes === before.changes) return true;
    // Earlier leases stay valid only if the new state includes all their purges and changes.
    const mayKeep =
      before && coversAll(purges.vector, before.purges.vector) && includesChanges(changes, before.changes);
    // mutant: earlier-lease-without-its-purges
    if (!mayKeep) [this.#short, this.#long] = [{}, undefined];
    this.#state = { purges, changes, version: (before?.version ?? 0) + 1 };
    return true;
  }

  #takeLong(lease: LongLease): void {
    // Responses may arrive out of order, so the later lease wins. A future instant comes from a wrong clock, and is
    // ignored.
    const isSince = (at: EpochMillis | undefined, since: EpochMillis): boolean =>
      at !== undefined && at >= since && at <= this.#now();
    if (!isSince(this.#long?.requestedAt, lease.requestedAt) && !isSince(this.#endedAt, lease.from)) this.#long = lease;
  }

  get #isOld(): boolean {
    return this.#long !== undefined && this.#now() - this.#long.requestedAt >= RECENT_LEASE_MILLIS;
  }

  /** The long lease, shortened to the route's `edgeLeaseSeconds`. */
  #longFor(route: Leasing): Lease | undefined {
    const wanted = this.#long && longLeaseOf(route);
    if (this.#long === undefined || wanted === undefined) return undefined;
    const { requestedAt, from, until } = this.#long;
    return { from, until: epochMillis(Math.min(until, requestedAt + wanted)) };
  }
}

const stampOf = ({ purges, changes }: Pick<LeaseState, "purges" | "changes">): CopyStamp => ({
  vector: purges.vector,
  changes: { hub: changes.hub, count: changes.count },
});
