// Decides whether this hub may grant leases: only if it has joined, and has recently heard so many hubs, itself
// included, that one of them belongs to every majority (membership/majority.ts). A purge is complete only once a
// majority has it, so this hub has it too, or its leases from before have expired. Hearings are renewed in the
// background after half their time, by traffic.
// After a pause, older hearings still permit provisional leases, for routes that serve while cut off: receipts wait
// `cutOffServeMillis` longer for such routes anyway (leases/lease-times.ts). heartbeat.ts keeps them that recent.

import { LIMITS } from "../../../config/limits.ts";
import { between, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { majorityOf, quorumOf, regionSet } from "../../membership/majority.ts";
import type { ExchangeResponse, RegionSet } from "../../purge/wire.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { EventLog } from "../log/log.ts";
import type { HubSetup } from "../ports.ts";
import type { Joining } from "./joining.ts";
import { isFailing, isUntried, type PeerLink, unansweredSince } from "./peer-link.ts";

/** The exchange with other hubs, as this class needs it. */
export interface PeerExchange {
  now(): EpochMillis;
  link(region: RegionId): PeerLink;
  /** Exchanges all events with a region's hub. */
  exchangeWith(region: RegionId): Promise<unknown>;
}

const HEARING = millis(LIMITS.hearingMillis);
const PROVISIONAL_HEARING = millis(LIMITS.hearingMillis + LIMITS.cutOffServeMillis);

type Facts = Pick<EventLog, "remembered" | "remember">;

export class LeasePermission {
  readonly #joining: Joining;
  readonly #regions: RegionSet;
  readonly #others: readonly RegionId[];
  readonly #exchange: PeerExchange;
  readonly #hearing = new Hearing();
  readonly #logged: LoggedHearing;
  readonly #allWaitForServing: boolean;
  /** Regions whose hubs are being queried. */
  readonly #queried = new Set<RegionId>();

  constructor(joining: Joining, log: Facts, setup: HubSetup, exchange: PeerExchange) {
    const { region, regions, allWaitForServing = true } = setup;
    this.#allWaitForServing = allWaitForServing;
    this.#joining = joining;
    this.#regions = regionSet(regions);
    this.#others = regions.filter((other) => other !== region);
    this.#exchange = exchange;
    this.#logged = new LoggedHearing(log, this.#regions);
  }

  /** A hub answered a query sent at `askedAt`, and this hub has all events that the answer named. */
  heard(response: ExchangeResponse, askedAt: EpochMillis): void {
    // mutant: other-regions-are-heard
    if (response.regions !== this.#regions) return;
    this.#joining.answered(response);
    // mutant: new-logs-are-heard
    if (response.joining !== undefined) return;
    // mutant: hearing-from-the-answer, with this.#hearing.heard(response.region, this.#exchange.now());
    this.#hearing.heard(response.region, askedAt);
    const since = this.#hearing.since(this.#needed);
    // Until enough answers to this round of queries have arrived, the instant is that of an earlier round.
    if (since !== undefined && askedAt - since < HEARING / 2) this.#logged.note(since);
  }

  /** The log was abandoned, and its hearings with it. */
  forget(): void {
    this.#hearing.forget();
    this.#logged.forget();
  }

  /** Since when a region's hub has not answered this one (peer-link.ts). */
  unansweredSince(region: RegionId): EpochMillis | undefined {
    return unansweredSince(this.#exchange.link(region), this.#exchange.now());
  }

  /**
   * Queries the hubs that were not queried recently, for monitoring: without traffic, nothing else would notice a lost
   * link. Resolves when all have answered or failed.
   */
  async probePeers(): Promise<void> {
    const now = this.#exchange.now();
    const untried = this.#others.filter((region) => isUntried(this.#exchange.link(region), now));
    await Promise.all(untried.map((region) => this.#exchange.exchangeWith(region)));
  }

  /**
   * Whether this hub may grant leases now. If too few hubs were heard recently, it queries all and waits with `until`,
   * which bounds the wait, for the nearest ones.
   */
  async mayLease(until: (holds: () => boolean) => Promise<unknown>): Promise<boolean> {
    this.#renew();
    if (!this.#isLive()) await until(() => this.#isDecided());
    return this.#isLive();
  }

  /**
   * What a shard gets that does not want to wait for other hubs, which are queried meanwhile. `decided`: `mayLease`
   * need not wait, or this hub has not joined, so its purges are of no use yet.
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
   * Whether a majority, this hub included, answers a query sent now. This hub then has all their events. Waits with
   * `until`, which bounds the wait.
   */
  async hearMajority(until: (holds: () => boolean) => Promise<unknown>): Promise<boolean> {
    const askedAt = this.#exchange.now();
    this.query();
    const isHeard = (region: RegionId): boolean => this.#isHeard(region, between(askedAt, this.#exchange.now()));
    const isMajority = (): boolean => 1 + this.#others.filter(isHeard).length >= majorityOf(this.#others.length + 1);
    await until(isMajority);
    return isMajority();
  }

  /** When this hub last heard enough others, by its log. */
  get loggedAt(): EpochMillis | undefined {
    return this.#logged.at;
  }

  /** Renews the logged hearing with the fewest queries: the first of `regions`, and the next for each that fails. */
  async hearFrom(regions: readonly RegionId[]): Promise<void> {
    const askedAt = this.#exchange.now();
    const isHeard = (region: RegionId): boolean => this.#isHeard(region, between(askedAt, this.#exchange.now()));
    const unasked = [...regions];
    this.#logged.want();
    for (let lacking = this.#needed; lacking > 0 && unasked.length > 0; ) {
      await Promise.all(unasked.splice(0, lacking).map((region) => this.#exchange.exchangeWith(region)));
      lacking = this.#needed - regions.filter(isHeard).length;
    }
  }

  /** Queries all hubs, except those that are being queried or have just failed to answer. */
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

  /** A lease is requested: renews hearings that are in their second half. */
  #renew(): void {
    this.#logged.want();
    if (!this.#joining.isDone || !this.#hasHeardEnough(millis(HEARING / 2))) this.query();
  }

  /** Whether waiting would change nothing. Hubs that have just failed to answer are not waited for. */
  #isDecided(): boolean {
    const mayAnswer = (region: RegionId): boolean => this.#queried.has(region) && !this.#isFailing(region);
    return this.#isLive() || !this.#isQuorum((region) => this.#isHeard(region) || mayAnswer(region));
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

  /** Whether this hub and those others of which `counts` is true belong to every majority. */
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

// Which hubs this hub has heard, and when (docs/reference/consistency.md, rule 4). A hub is heard if it has joined and answered a
// query, and this hub has stored all events that the answer named. A hearing counts from before the query. So a purge
// that the other hub had at that time is known here. An incoming message alone proves nothing, since it may be old.

class Hearing {
  readonly #askedAt = new Map<RegionId, EpochMillis>();

  /** `region`'s hub answered a query sent at `askedAt`, and this hub has all events that the answer named. */
  heard(region: RegionId, askedAt: EpochMillis): void {
    const before = this.#askedAt.get(region);
    if (before === undefined || askedAt > before) this.#askedAt.set(region, askedAt);
  }

  /** The log was abandoned, and its hearings with it. */
  forget(): void {
    this.#askedAt.clear();
  }

  /** Whether a region's hub was heard by a query sent at most `within` before `now`. */
  isHeard(region: RegionId, now: EpochMillis, within: Millis): boolean {
    return isWithin(this.#askedAt.get(region), now, within);
  }

  /** The latest instant since which `count` hubs were heard; undefined if fewer were, or if none is needed. */
  since(count: number): EpochMillis | undefined {
    return [...this.#askedAt.values()].sort((one, other) => other - one)[count - 1];
  }
}

function isWithin(askedAt: EpochMillis | undefined, now: EpochMillis, within: Millis): boolean {
  // A clock that was set back voids the hearing instead of extending it.
  // mutant: hearing-for-ever
  return askedAt !== undefined && now >= askedAt && now - askedAt <= within;
}

// The platform evicts a hub after ten idle seconds, so the log keeps when enough hubs were last heard. A hearing is a
// statement about the log: it is written after the events that it stands for, and is lost with them. So it holds for
// every later instance, in any isolate. It costs a row in half a hearing at most, and only while leases are requested,
// or for a heartbeat.

class LoggedHearing {
  readonly #log: Facts;
  readonly #regions: RegionSet;
  #isWanted = false;
  at: EpochMillis | undefined;
  /** When an earlier instance heard enough hubs, at the earliest: it may have had another clock. */
  earlierAt: EpochMillis | undefined;

  constructor(log: Facts, regions: RegionSet) {
    this.#log = log;
    this.#regions = regions;
    const logged = JSON.parse(log.remembered("heard") ?? "{}") as { regions?: RegionSet; at: EpochMillis };
    // Enough hubs of other regions may be too few of these.
    if (logged.regions !== regions) return;
    this.at = logged.at;
    // mutant: logged-hearing-is-new, with epochMillis(logged.at + HEARING)
    this.earlierAt = epochMillis(logged.at - HUB_LIMITS.restartSkewMillis);
  }

  /** The next hearing is worth a row. */
  want(): void {
    this.#isWanted = true;
  }

  /** Enough hubs have been heard by queries sent at `at` or later. */
  note(at: EpochMillis): void {
    if (!this.#isWanted || (this.at !== undefined && Math.abs(at - this.at) < HEARING / 2)) return;
    this.#log.remember("heard", JSON.stringify({ regions: this.#regions, at }));
    this.at = at;
    this.#isWanted = false;
  }

  /** The log was abandoned. */
  forget(): void {
    this.at = undefined;
    this.earlierAt = undefined;
  }
}
