// Keeps a shard's purges up to date. The region's hub sends all purges that it knows together with a *lease*:
// permission to serve for two seconds, counted from the shard's request. A shard that misses a purge thus notices
// within that time. The shard requests a lease when needed, and renews it in the background at half its life. Pushed
// purges do not extend the lease. A shard that gets no lease is cut off (cut-off.ts). Shards in one isolate share their
// purges and their lease (isolate-purge-state.ts).
//
// After an idle period, the hub must contact other hubs before it grants a lease. The hub responds with "pending", and
// the shard repeats its request in the background. Meanwhile fetches may start, and routes that serve while cut off may
// get a provisional lease.
//
// A restarted shard loads all purges again. After a huge import, that can cut it off briefly. If many shards restart
// together, about ten of a region get the whole import, and the others widen its purges.

import { LIMITS } from "../../../config/limits.ts";
import { isOverloaded } from "../../../config/runtime/platform/object-error.ts";
import { addMillis, between, type EpochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { ActiveVersions } from "../../../config/runtime/version.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { scopeHash } from "../../../control-plane/purge/recent-purges.ts";
import { coversAll, EMPTY_VECTOR, join, type Vector } from "../../../control-plane/purge/vector.ts";
import type { ApplyRequest, SyncRequest, SyncResponse } from "../../../control-plane/purge/wire.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { IsolatePurgeState } from "./isolate-purge-state.ts";

/**
 * A lease with less than this time left is renewed before use, because the response still has to reach a distant edge.
 */
export const LEASE_SHORT_MILLIS = 250;
/** For this long after the hub has refused a lease, the shard calls the hub only in the background. */
export const LEASE_RETRY_MILLIS = 1_000;
/** After this many leases in a row have expired in transit, a shard continues without a lease. */
export const EXPIRED_LEASES = 3;
/**
 * The maximum number of hub ids in one request for purges. Clients can invent ids, but a region has only a few real
 * ones.
 */
const WANTED_HUBS = 64;

/** Under which conditions a request may be served. */
export type LeaseState =
  /** The lease is live, and the shard has all purges that the request requires. */
  | { readonly kind: "leased" }
  /** The hub is contacting other hubs before it grants a lease. A fetch may start, but nothing may be served yet. */
  | { readonly kind: "pending" }
  /** The shard gets no lease, but has the purges that the request requires. `since`: the end of its last lease, if any. */
  | { readonly kind: "cut-off"; readonly since: EpochMillis | undefined }
  /** The request knows of purges that neither the shard nor its hub could get. */
  | { readonly kind: "behind" };

/**
 * Requests the purges beyond `vector` from the hub. `want` is a vector that the hub should first get from its peers.
 */
export type CallHub = (
  vector: Vector,
  want: Vector | undefined,
  when: Pick<SyncRequest, "atOnce">,
) => Promise<SyncResponse>;

/** The route for which a lease is needed. Without a route, a provisional lease does not count. */
export type LeaseUse = Pick<Route, "whenCutOff"> | undefined;

/** Pass this in place of a route to accept a provisional lease too. */
export const ANY_LEASE: LeaseUse = { whenCutOff: "serve" };

export class PurgeState {
  readonly isolate: IsolatePurgeState;
  #syncing: Promise<void> | undefined;
  /** The background call to the hub, after the hub has responded with "pending". */
  #pending: Promise<void> | undefined;
  /** The purges that the next request to the hub will name in `want`. */
  #wanted: Vector = EMPTY_VECTOR;
  /**
   * When this shard last applied a change that its shields may lack. Initially the instance's start, to cover earlier
   * instances.
   */
  #changedAt: EpochMillis;
  readonly #callHub: CallHub;
  readonly #now: () => EpochMillis;

  constructor(callHub: CallHub, now: () => EpochMillis, isolate: IsolatePurgeState) {
    this.#callHub = callHub;
    this.#now = now;
    this.#changedAt = now();
    this.isolate = isolate;
  }

  get purges(): PurgeSet {
    return this.isolate.purges;
  }

  get vector(): Vector {
    return this.purges.vector;
  }

  /** Loads the active configuration versions from storage, unless the hub has already named them. */
  async restoreVersions(stored: () => Promise<ActiveVersions | undefined>): Promise<void> {
    const versions = this.isolate.knowsVersions ? undefined : await stored();
    if (versions !== undefined && !this.isolate.knowsVersions) this.isolate.useVersions(versions);
  }

  get leaseLeft(): Millis {
    return this.isolate.leaseLeft(this.#now());
  }

  /** Like `leaseLeft`, but counts a provisional lease if the route may use one. */
  leaseLeftFor(route: LeaseUse): Millis {
    // mutant: provisional-for-every-route
    const mayUse = route?.whenCutOff === "serve";
    return millis(Math.max(this.leaseLeft, mayUse ? this.isolate.provisionalLeft(this.#now()) : 0));
  }

  get longLease(): Millis | undefined {
    return this.isolate.longLease(this.#now());
  }

  /**
   * Records that a response is being sent, and returns how long its receiver may serve it. The lease sets that time, or
   * else `until`. The time is capped, because a purge is complete only after it.
   */
  send(until: EpochMillis | undefined, route?: LeaseUse): Millis | undefined {
    const now = this.#now();
    // mutant: provisional-sent-without-end, with this.leaseLeft
    const leased = this.leaseLeftFor(route);
    // mutant: cut-off-without-end
    const left = leased > 0 ? leased : until === undefined ? undefined : between(now, until);
    if (left === undefined) return undefined;
    const valid = millis(Math.max(0, Math.min(left, SHARD_LIMITS.sentValidMillis)));
    this.isolate.sent(addMillis(now, valid));
    return valid;
  }

  get appliesIn(): Millis {
    return this.isolate.appliesIn(this.#now());
  }

  /** How long ago the hub last responded. */
  get syncAge(): Millis {
    const { syncedAt } = this.isolate;
    return millis(syncedAt === undefined ? Number.POSITIVE_INFINITY : this.#now() - syncedAt);
  }

  /** Records that the shard has just applied a change that its shields may lack. */
  noteUnshieldedChange(): void {
    this.#changedAt = this.#now();
  }

  /**
   * Whether the shields may lack a change of this canonical URL. True for every URL if the shard's list of unshielded
   * URLs may be outdated. The hub updates that list only for one lease period after a sync.
   */
  isUnshielded(url: string): boolean {
    const { syncedAt, unshielded } = this.isolate;
    // mutant: unshielded-without-a-hub, with true
    const isCurrent = syncedAt !== undefined && this.#changedAt - syncedAt <= LIMITS.leaseMillis;
    return !isCurrent || (unshielded.length > 0 && unshielded.includes(scopeHash("url", url)));
  }

  /**
   * Makes sure that purges up to `vector` are known, and requests a lease if there is none. Costs nothing under a live
   * lease; waits for the hub at most `syncTimeoutMillis`. A hub that refused a moment ago is called in the background,
   * so that requests do not each wait for that hub while a region is lost.
   */
  async consult(vector: Vector, route?: LeaseUse): Promise<LeaseState> {
    const covers = coversAll(this.vector, vector);
    const left = this.leaseLeftFor(route);
    if (covers && left > 0) {
      if (left > LIMITS.leaseMillis / 2) return { kind: "leased" };
      const renewed = this.#renew(undefined);
      // With less time left, the response would reach the edge after the lease has ended, and be requested again.
      if (left > LEASE_SHORT_MILLIS || this.#wasRefusedLately) return { kind: "leased" };
      await renewed;
      if (this.leaseLeftFor(route) > 0) return { kind: "leased" };
    }
    if (covers && this.#wasRefusedLately) void this.#renew(undefined);
    else await this.#renew(covers ? undefined : vector);
    if (!coversAll(this.vector, vector)) return { kind: "behind" };
    return this.isPending(route) ? { kind: "pending" } : this.#stateFor(route);
  }

  /** Gets the hub's latest purges, unless a recent lease has brought them. Does not wait for a pending lease. */
  refresh(): Promise<LeaseState> {
    return this.consult(EMPTY_VECTOR, ANY_LEASE);
  }

  /** Calls the hub even under a live lease. Does not wait for a pending lease, and never rejects. */
  syncNow(): Promise<void> {
    return this.#renew(undefined);
  }

  /** Like `consult`, but waits for a lease that is pending, at most `syncTimeoutMillis` more. */
  async ensure(vector: Vector, route?: LeaseUse): Promise<LeaseState> {
    const state = await this.consult(vector, route);
    if (state.kind !== "pending") return state;
    await this.#pending;
    return this.#stateFor(route);
  }

  /** Whether the shard has no lease that `route` accepts, but expects one from the hub soon. */
  isPending(route: LeaseUse): boolean {
    return this.#pending !== undefined && this.leaseLeftFor(route) === 0 && !this.#wasRefusedLately;
  }

  /**
   * Applies purges that a hub pushed or a caller sent. They do not prolong the lease. `gap`: some purges before `delta`
   * are missing.
   */
  apply(delta: ApplyRequest): "whole" | "gap" {
    // A hub that lacks events which this shard knows may also name an outdated version of the configuration.
    const isCurrent = coversAll(delta.vector, this.vector);
    const { gap } = this.isolate.merge(delta, this.#now());
    if (delta.changes !== undefined) this.isolate.mergeChanges(delta.changes);
    if (delta.unshielded !== undefined) this.isolate.mergeUnshielded(delta.unshielded);
    if (delta.drained !== undefined) this.isolate.drained = delta.drained;
    if (delta.versions !== undefined && isCurrent) this.isolate.useVersions(delta.versions);
    return gap ? "gap" : "whole";
  }

  /**
   * Returns the stamp for a fetch that begins now: the union of `vector` and all purges that this isolate has heard of.
   */
  joined(vector: Vector): Vector {
    return join(this.purges.heard, vector);
  }

  #stateFor(route: LeaseUse): LeaseState {
    return this.leaseLeftFor(route) > 0 ? { kind: "leased" } : { kind: "cut-off", since: this.isolate.leasedUntil };
  }

  get #wasRefusedLately(): boolean {
    const { refusedAt } = this.isolate;
    return refusedAt !== undefined && this.#now() - refusedAt < LEASE_RETRY_MILLIS;
  }

  /**
   * Whether the hub has just refused a request because of overload. False if the clock was set back to before that
   * refusal.
   */
  get #isHubOverloaded(): boolean {
    const { overloadedAt } = this.isolate;
    const since = overloadedAt === undefined ? Number.POSITIVE_INFINITY : this.#now() - overloadedAt;
    return since >= 0 && since < LEASE_RETRY_MILLIS;
  }

  /**
   * Requests a lease from the hub, in one call for all concurrent callers. Purges in `want` are batched into the next
   * call. Clients can demand purges that do not exist, so separate calls could delay everybody.
   */
  async #renew(want: Vector | undefined): Promise<void> {
    if (this.#isHubOverloaded || (want === undefined && this.#pending !== undefined)) return;
    if (want !== undefined && Object.keys(this.#wanted).length < WANTED_HUBS) {
      this.#wanted = join(this.#wanted, want);
    }
    if (this.#syncing !== undefined) {
      await this.#syncing;
      if (want === undefined || coversAll(this.vector, want)) return;
    }
    this.#syncing ??= this.#syncAtOnce().finally(() => {
      this.#syncing = undefined;
    });
    return this.#syncing;
  }

  #syncAtOnce(): Promise<void> {
    const want = Object.keys(this.#wanted).length === 0 ? undefined : this.#wanted;
    this.#wanted = EMPTY_VECTOR;
    return this.#sync(want, { atOnce: true });
  }

  async #sync(want: Vector | undefined, when: Pick<SyncRequest, "atOnce">, attempt = 1): Promise<void> {
    let requestedAt = this.#now();
    const { heard } = this.purges;
    let lease: Millis | undefined;
    try {
      let response = await this.#callHub(this.vector, want, when);
      // The hub leaves out the purges that another shard of this isolate is still receiving
      // (control-plane/hub/large-syncs.ts).
      for (let waited = 0; waited < SHARD_LIMITS.syncTimeoutMillis; waited += PURGE_LIMITS.gapPauseMillis) {
        if (coversAll(this.vector, response.since ?? EMPTY_VECTOR)) break;
        requestedAt = this.#now();
        response = await this.#callHub(this.vector, want, when);
      }
      this.isolate.describe(response, requestedAt, this.#now());
      // A response that skips purges which this shard lacks is applied, but grants no lease.
      if (this.apply(response) === "whole") {
        this.isolate.heard(requestedAt, this.#now());
        if (response.pending !== undefined) return this.#takePending(response.pending, requestedAt);
        lease = response.leaseMillis;
        if (lease && response.longLeaseMillis)
          this.isolate.permitted(response.longLeaseMillis, addMillis(requestedAt, lease));
        if (lease !== undefined && this.isolate.isGapLost(heard, this.#now())) this.purges.giveUpGap(this.#now());
      }
    } catch (cause) {
      // An unreachable hub is an expected state, not an error: then there is no lease, and the route decides.
      if (isOverloaded(cause)) this.isolate.overloadedAt = this.#now();
    }
    if (lease === undefined) this.isolate.refusedAt = this.#now();
    else this.isolate.granted(requestedAt, lease, this.#now());
    // Retry if the lease has expired in transit: the hub is slow, but reachable. Only a local run waits that long for
    // its hub.
    const hasExpired = lease !== undefined && between(requestedAt, this.#now()) >= lease;
    if (hasExpired && attempt < EXPIRED_LEASES) await this.#sync(undefined, when, attempt + 1);
  }

  /**
   * Handles the hub's "pending" response, and requests the real lease in the background. A provisional lease is not
   * enough, because it does not let the shard keep serving when cut off.
   */
  #takePending({ provisionalMillis }: NonNullable<SyncResponse["pending"]>, requestedAt: EpochMillis): void {
    if (provisionalMillis !== undefined) this.isolate.grantedProvisionally(requestedAt, provisionalMillis, this.#now());
    this.#pending ??= this.#sync(undefined, {}).finally(() => {
      this.#pending = undefined;
    });
  }
}
