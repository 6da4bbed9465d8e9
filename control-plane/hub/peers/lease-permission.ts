// Decides whether a hub, which keeps a region's log of purges, may grant leases. A lease lets the region's caches serve
// for a short time, so a hub that may have missed a complete purge must not grant one.
//
// The hub must have joined the others (joining.ts). It must also have recent responses, called hearings, from so many
// hubs that they and itself overlap every majority (membership/majority.ts). A purge is complete only once a majority
// has it. So this hub has the purge too, or its earlier leases have expired. Traffic renews a hearing in the background
// once half its time has passed.
//
// After a pause in traffic, older hearings still allow provisional leases. Those count only for routes that serve while
// their region is cut off, for which a purge's completion waits `cutOffServeMillis` longer anyway
// (leases/lease-times.ts). heartbeat.ts keeps the hearings recent enough for that. Such a route also serves for a
// minute without a lease, but only after a full lease, so the two allowances do not add up.
//
// **Decided: a hub need not hear every hub.** Otherwise one lost region would stop all leases, and the first request
// after a pause would wait for the farthest region. A hub cannot rely on pushed purges, because silence may mean a
// broken link. With longer hearings, a cut-off minority would serve old responses for longer, and purges would wait
// longer for a lost region. Hearings are in the log, because an idle isolate may be dropped, and its memory outlives
// writes that never became durable.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { between, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { majorityOf, quorumOf, regionSet } from "../../membership/majority.ts";
import type { ExchangeResponse, RegionSet } from "../../purge/wire.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { EventLog } from "../log/log.ts";
import type { HubSetup } from "../ports.ts";
import type { Joining } from "./joining.ts";
import { isFailing, isUntried, type PeerLink, silentSince } from "./peer-link.ts";

export interface PeerExchange {
  now(): EpochMillis;
  link(region: RegionId): PeerLink;
  /** Exchanges all events with a region's hub. */
  exchangeWith(region: RegionId): Promise<unknown>;
}

const HEARING = millis(LIMITS.hearingMillis);
const PROVISIONAL_HEARING = millis(LIMITS.hearingMillis + LIMITS.cutOffServeMillis);

type LogMetadata = Pick<EventLog, "remembered" | "remember">;

export class LeasePermission {
  readonly #joining: Joining;
  readonly #regions: RegionSet;
  readonly #others: readonly RegionId[];
  readonly #exchange: PeerExchange;
  readonly #hearing = new Hearing();
  readonly #logged: LoggedHearing;
  readonly #allWaitForServing: boolean;
  /** The regions to whose hubs a query is in flight. */
  readonly #queried = new Set<RegionId>();

  constructor(joining: Joining, log: LogMetadata, setup: HubSetup, exchange: PeerExchange) {
    const { region, regions, allWaitForServing = true } = setup;
    this.#allWaitForServing = allWaitForServing;
    this.#joining = joining;
    this.#regions = regionSet(regions);
    this.#others = regions.filter((other) => other !== region);
    this.#exchange = exchange;
    this.#logged = new LoggedHearing(log, this.#regions);
  }

  /**
   * Records a hearing: a hub responded to a query sent at `requestedAt`, and this hub has all events that the response
   * named.
   */
  heard(response: ExchangeResponse, requestedAt: EpochMillis): void {
    // mutant: other-regions-are-heard
    if (response.regions !== this.#regions) return;
    this.#joining.responded(response);
    // mutant: new-logs-are-heard
    if (response.joining !== undefined) return;
    // mutant: hearing-from-the-response, with this.#hearing.heard(response.region, this.#exchange.now());
    this.#hearing.heard(response.region, requestedAt);
    const since = this.#hearing.since(this.#needed);
    // `since` is the oldest of the hearings that a lease needs. It is not logged while it still dates from an earlier
    // round of queries.
    if (since !== undefined && requestedAt - since < HEARING / 2) this.#logged.note(since);
  }

  /** Forgets all hearings. Called when the hub abandons its log. */
  forget(): void {
    this.#hearing.forget();
    this.#logged.forget();
  }

  /** Since when a region's hub has not responded to this one (peer-link.ts). */
  silentSince(region: RegionId): EpochMillis | undefined {
    return silentSince(this.#exchange.link(region), this.#exchange.now());
  }

  /**
   * Queries the hubs that were not queried recently, for monitoring: without traffic, nothing else would notice a lost
   * link. Resolves when all have responded or failed.
   */
  async probePeers(): Promise<void> {
    const now = this.#exchange.now();
    const untried = this.#others.filter((region) => isUntried(this.#exchange.link(region), now));
    await Promise.all(untried.map((region) => this.#exchange.exchangeWith(region)));
  }

  /**
   * Whether this hub may grant leases now. If too few hubs were heard recently, it queries all of them and waits for
   * the nearest ones. `until` does the waiting, and limits it.
   */
  async mayLease(until: (holds: () => boolean) => Promise<unknown>): Promise<boolean> {
    this.#renew();
    if (!this.#isLive()) await until(() => this.#isDecided());
    return this.#isLive();
  }

  /**
   * Decides on a shard's lease without waiting for other hubs.
   * - `provisional`: grant a provisional lease.
   * - `hearing`: grant none yet; other hubs are being queried.
   * - `decided`: call `mayLease`. It then waits only if this hub has not joined, and so may lack purges.
   */
  atOnce(): "decided" | "provisional" | "hearing" {
    this.#renew();
    if (!this.#joining.isDone || this.#isDecided()) return "decided";
    // mutant: provisional-for-ever
    const isRecent = this.#hasHeardEnough(PROVISIONAL_HEARING);
    // mutant: no-provisional-leases
    return isRecent && this.#allWaitForServing ? "provisional" : "hearing";
  }

  /**
   * Whether a majority, this hub included, responds to a query sent now. This hub then has all their events. Waits with
   * `until`, which bounds the wait.
   */
  async hearMajority(until: (holds: () => boolean) => Promise<unknown>): Promise<boolean> {
    const requestedAt = this.#exchange.now();
    this.query();
    const isHeard = (region: RegionId): boolean => this.#isHeard(region, between(requestedAt, this.#exchange.now()));
    const isMajority = (): boolean => 1 + this.#others.filter(isHeard).length >= majorityOf(this.#others.length + 1);
    await until(isMajority);
    return isMajority();
  }

  /** When this hub last heard enough other hubs, according to its log. */
  get loggedAt(): EpochMillis | undefined {
    return this.#logged.at;
  }

  /**
   * Renews and logs the hearing with as few queries as possible. Starts with the first of `regions`, and replaces each
   * failed region with the next.
   */
  async hearFrom(regions: readonly RegionId[]): Promise<void> {
    const requestedAt = this.#exchange.now();
    const isHeard = (region: RegionId): boolean => this.#isHeard(region, between(requestedAt, this.#exchange.now()));
    const remaining = [...regions];
    this.#logged.want();
    for (let lacking = this.#needed; lacking > 0 && remaining.length > 0;) {
      await Promise.all(remaining.splice(0, lacking).map((region) => this.#exchange.exchangeWith(region)));
      lacking = this.#needed - regions.filter(isHeard).length;
    }
  }

  /** Queries all hubs, except those that are being queried or have just failed to respond. */
  query(): void {
    const now = this.#exchange.now();
    for (const region of this.#others) {
      const { failedAt } = this.#exchange.link(region);
      const failedRecently = failedAt !== undefined && now >= failedAt && now - failedAt < HUB_LIMITS.hearRetryMillis;
      if (failedRecently || this.#queried.has(region)) continue;
      this.#queried.add(region);
      void this.#exchange.exchangeWith(region).finally(() => this.#queried.delete(region));
    }
  }

  /** Called for each request for a lease. Renews the hearings once half their time has passed. */
  #renew(): void {
    this.#logged.want();
    if (!this.#joining.isDone || !this.#hasHeardEnough(millis(HEARING / 2))) this.query();
  }

  /**
   * Whether a request for a lease can stop waiting: either enough hubs have responded, or too few still can. Hubs that
   * have just failed are not expected to respond.
   */
  #isDecided(): boolean {
    const mayRespond = (region: RegionId): boolean => this.#queried.has(region) && !this.#isFailing(region);
    return this.#isLive() || !this.#isQuorum((region) => this.#isHeard(region) || mayRespond(region));
  }

  #isLive(): boolean {
    // mutant: leases-before-joining
    const hasJoined = this.#joining.isDone;
    return hasJoined && this.#hasHeardEnough(HEARING);
  }

  #hasHeardEnough(within: Millis): boolean {
    const isLogged = isWithin(this.#logged.earlierAt, this.#exchange.now(), within);
    return isLogged || this.#isQuorum((region) => this.#isHeard(region, within));
  }

  /** How many other hubs this one must hear. */
  get #needed(): number {
    return quorumOf(this.#others.length + 1) - 1;
  }

  /** Whether the hubs selected by `counts`, plus this hub, make up at least half of all hubs. */
  #isQuorum(counts: (region: RegionId) => boolean): boolean {
    const count = 1 + this.#others.filter(counts).length;
    // mutant: one-too-few-heard
    return count >= quorumOf(this.#others.length + 1);
  }

  #isHeard(region: RegionId, within: Millis = HEARING): boolean {
    return this.#hearing.isHeard(region, this.#exchange.now(), within);
  }

  #isFailing(region: RegionId): boolean {
    return isFailing(this.#exchange.link(region), this.#exchange.now());
  }
}

// Records which hubs this hub has heard, and when (control-plane/purge/README.md, rule 4). Another hub is heard if it
// has joined and responded to a query, and this hub has stored all events that the response named. The hearing is dated
// to the sending of the query, so every purge that the other hub had by then is known here. An incoming message alone
// proves nothing, since it may be old.

class Hearing {
  readonly #requestedAt = new Map<RegionId, EpochMillis>();

  /** `region`'s hub responded to a query sent at `requestedAt`, and this hub has all events that the response named. */
  heard(region: RegionId, requestedAt: EpochMillis): void {
    const before = this.#requestedAt.get(region);
    if (before === undefined || requestedAt > before) this.#requestedAt.set(region, requestedAt);
  }

  forget(): void {
    this.#requestedAt.clear();
  }

  /** Whether the latest hearing from `region` is at most `within` old. */
  isHeard(region: RegionId, now: EpochMillis, within: Millis): boolean {
    return isWithin(this.#requestedAt.get(region), now, within);
  }

  /** The time of the oldest among the `count` newest hearings; undefined if there are fewer, or if `count` is 0. */
  since(count: number): EpochMillis | undefined {
    return [...this.#requestedAt.values()].sort((one, other) => other - one)[count - 1];
  }
}

function isWithin(requestedAt: EpochMillis | undefined, now: EpochMillis, within: Millis): boolean {
  // A clock that was set back voids the hearing instead of extending it.
  // mutant: hearing-for-ever
  return requestedAt !== undefined && now >= requestedAt && now - requestedAt <= within;
}

// Records in the log when enough hubs were last heard, because Cloudflare evicts a hub from memory after ten idle
// seconds. The record is written after the events that the responses named, and can only be lost together with them. So
// every later instance of the hub can rely on it, in any isolate. At most one row is written in half a hearing's time,
// and only while leases are requested, or for a heartbeat.

class LoggedHearing {
  readonly #log: LogMetadata;
  readonly #regions: RegionSet;
  #isWanted = false;
  at: EpochMillis | undefined;
  /**
   * When this hub, before its restart, last heard enough hubs to grant leases. A margin for clock skew is subtracted.
   */
  earlierAt: EpochMillis | undefined;

  constructor(log: LogMetadata, regions: RegionSet) {
    this.#log = log;
    this.#regions = regions;
    const logged = JSON.parse(log.remembered("heard") ?? "{}") as { regions?: RegionSet; at: EpochMillis };
    // The logged hearing is ignored if the set of regions has changed, because the hubs heard may be too few now.
    if (logged.regions !== regions) return;
    this.at = logged.at;
    // mutant: logged-hearing-is-new, with epochMillis(logged.at + HEARING)
    this.earlierAt = epochMillis(logged.at - HUB_LIMITS.restartSkewMillis);
  }

  /** Requests that the next hearing be written to the log. */
  want(): void {
    this.#isWanted = true;
  }

  /**
   * Logs `at` as the time when enough hubs were heard to grant leases. Writes only after a call of `want`, and at most
   * once in half of `HEARING`.
   */
  note(at: EpochMillis): void {
    if (!this.#isWanted || (this.at !== undefined && Math.abs(at - this.at) < HEARING / 2)) return;
    this.#log.remember("heard", JSON.stringify({ regions: this.#regions, at }));
    this.at = at;
    this.#isWanted = false;
  }

  forget(): void {
    this.at = undefined;
    this.earlierAt = undefined;
  }
}
