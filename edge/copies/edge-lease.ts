// This isolate's permission to answer from copies of a region's responses. Every response of a shard brings a lease,
// which counts from before the request, with the latest purges and changes. A copy is judged by these at every use,
// whoever made it and however long ago. While copies answer all requests, the lease is renewed in the background.
// A grant may include a long lease, which only routes with `edgeLeaseSeconds` use.

import { addMillis, type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { longLeaseOf } from "../../config/schema/edge-lease.ts";
import type { Route } from "../../config/schema/schema.ts";
import { includesChanges, mayHaveChanged, type RegionChanges } from "../../control-plane/purge/changes.ts";
import { mayBePurged, type PurgeDigest } from "../../control-plane/purge/digest.ts";
import { coversAll } from "../../control-plane/purge/vector.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { type Lease, timeLeft } from "../tier/lease.ts";
import type { CopyStamp, LeaseAsked, LeaseGrant } from "../tier/wire.ts";
import type { Copy } from "./copy.ts";

/** What leases have brought. */
export interface LeaseNews {
  readonly purges: PurgeDigest;
  readonly changes: RegionChanges;
  /** Another one for each other state of the two. */
  readonly version: number;
}

type Leasing = Pick<Route, "edgeLeaseSeconds" | "whenCutOff">;

export class EdgeLease {
  readonly #now: () => EpochMillis;
  #news: LeaseNews | undefined;
  /** A provisional lease is only for routes that serve while cut off. */
  #short: { full?: Lease; provisional?: Lease } = {};
  /** When the latest request was sent that may bring a lease soon. */
  #requestedAt = epochMillis(0);
  /** The latest long lease. */
  #long: Lease | undefined;
  /** Long leases that were requested until then are void. */
  #endedAt = epochMillis(0);

  constructor(now: () => EpochMillis) {
    this.#now = now;
  }

  /** What a route's copies are judged by, while a lease is valid for them. */
  newsFor(route: Leasing): LeaseNews | undefined {
    // mutant: long-lease-for-ever
    if (this.#isValid(this.#longFor(route))) return this.#news;
    const { whenCutOff } = route;
    const { full, provisional } = this.#short;
    // mutant: edge-lease-for-ever
    return this.#isValid(full) || (whenCutOff === "serve" && this.#isValid(provisional)) ? this.#news : undefined;
  }

  /** Whether half of the lease that a route uses has passed, and none was requested in the last half of a short one. */
  isDue(route: Leasing): boolean {
    const [long, now] = [this.#longFor(route), this.#now()];
    const isHalfUsed = long === undefined || timeLeft(long, now) <= (long.until - long.from) / 2;
    return isHalfUsed && Math.abs(now - this.#requestedAt) >= SHARD_LIMITS.sentValidMillis / 2;
  }

  /** What a request that is sent now says about this edge. */
  request(): LeaseAsked {
    this.#requestedAt = this.#now();
    return { known: this.#news && stampOf(this.#news) };
  }

  /** Takes over the lease in the answer to a request that was sent at `requestedAt`. */
  take(grant: LeaseGrant, requestedAt: EpochMillis): void {
    const before = this.#news;
    const { vector, changes: count } = grant.requires;
    const purges = before && coversAll(before.purges.vector, vector) ? before.purges : grant.purges;
    const changes = before && includesChanges(before.changes, count) ? before.changes : grant.changes;
    // What this edge knew when it asked has been replaced since.
    if (purges === undefined || changes === undefined) return;
    // mutant: edge-lease-from-the-answer, with addMillis(this.#now(), grant.validFor)
    const until = addMillis(requestedAt, grant.validFor);
    // The earlier lease holds only with all that it brought.
    const mayKeep =
      before && coversAll(purges.vector, before.purges.vector) && includesChanges(changes, before.changes);
    // mutant: earlier-lease-without-its-news
    if (!mayKeep) [this.#short, this.#long] = [{}, undefined];
    this.#takeLong(grant, requestedAt);
    const kind = grant.provisional ? "provisional" : "full";
    const earlier = this.#short[kind];
    if (!this.#isValid(earlier) || until > earlier.until) this.#short[kind] = { from: requestedAt, until };
    if (purges === before?.purges && changes === before.changes) return;
    this.#news = { purges, changes, version: (before?.version ?? 0) + 1 };
  }

  /** Gives up the long lease, and those that are on their way: they lack a change that this isolate knows of. */
  endLong(): void {
    this.#long = undefined;
    this.#endedAt = this.#now();
  }

  /** Whether no purge or change that is known here may have invalidated a copy. */
  isAlive(copy: Copy): boolean {
    if (this.#news === undefined) return false;
    const { purges, changes, version } = this.#news;
    if (copy.checkedVersion === version) return true;
    // mutant: edges-ignore-purges
    if (mayBePurged(purges, copy.seen, copy.scopes)) return false;
    // mutant: edges-ignore-changes
    if (mayHaveChanged(changes, copy.changes, copy.scopes)) return false;
    copy.checkedVersion = version;
    return true;
  }

  #isValid(lease: Lease | undefined): lease is Lease {
    return lease !== undefined && timeLeft(lease, this.#now()) > 0;
  }

  #takeLong({ longFor }: LeaseGrant, from: EpochMillis): void {
    // A later response may have arrived before. Instants after now are from a clock that has been set back.
    const isLater = (at: EpochMillis | undefined): boolean => at !== undefined && at >= from && at <= this.#now();
    if (longFor === undefined || isLater(this.#long?.from) || isLater(this.#endedAt)) return;
    this.#long = { from, until: addMillis(from, longFor) };
  }

  /** The part of the long lease that a route may use. */
  #longFor(route: Leasing): Lease | undefined {
    const wanted = this.#long && longLeaseOf(route);
    if (this.#long === undefined || wanted === undefined) return undefined;
    const { from, until } = this.#long;
    return { from, until: epochMillis(Math.min(until, from + wanted)) };
  }
}

const stampOf = ({ purges, changes }: LeaseNews): CopyStamp => ({
  vector: purges.vector,
  changes: { hub: changes.hub, count: changes.count },
});
