// Decides when a hub has joined. Only then may it grant leases, accept purges, and count in others' hearings. Two kinds
// of hubs must join:
// 1. A hub with a new log. It may lack complete purges, because its region's earlier log is lost. It joins once so many
//    joined hubs have responded that they overlap every majority, so that each complete purge is at one of them. Each
//    logs the new hub's id before it responds, and stops counting the lost log (quorum.ts). If a majority has new logs,
//    those purges may be gone, so the hub purges everything and joins. That also happens at the very first start, when
//    the caches are empty.
// 2. A hub whose set of regions has changed. Hubs rely only on hubs with the same set, since others count different
//    majorities. It joins once a majority of the old regions uses the new set. The rest can then grant no lease and
//    complete no purge, and some hub of that majority has each complete purge. If most of the old regions or their logs
//    are gone, the hub waits for all that are left, and purges everything.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { majorityOf, quorumOf, regionSet, regionsIn } from "../../membership/majority.ts";
import { covers } from "../../purge/vector.ts";
import type { ExchangeResponse, JoiningWith, RegionSet } from "../../purge/wire.ts";
import { unreachedExpireAfter } from "../leases/lease-times.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { Ledger } from "../log/ledger.ts";
import type { EventLog } from "../log/log.ts";
import type { HubSetup } from "../ports.ts";
import type { LeaseClaims } from "./lease-claims.ts";

/** `purges-lost`: the hub may join, but purges that were complete may be lost. */
type JoinDecision = "waits" | "joins" | "purges-lost";

type Claims = Pick<LeaseClaims, "outlastingIn">;

export class Joining {
  readonly #ledger: Ledger;
  readonly #log: EventLog;
  readonly #setup: HubSetup;
  readonly #regions: RegionSet;
  readonly #claims: Claims;
  readonly #now: () => EpochMillis;
  /**
   * The join state that each other hub has reported since this hub started or began its log. Only hubs configured with
   * this hub's list of regions count.
   */
  readonly #responses = new Map<RegionId, JoiningWith | "joined">();
  /** The latest known expiry of any lease granted before a region was added or removed. */
  #earlierLeasesUntil = epochMillis(0);

  constructor(ledger: Ledger, log: EventLog, setup: HubSetup, now: () => EpochMillis, claims: Claims) {
    this.#claims = claims;
    this.#ledger = ledger;
    this.#log = log;
    this.#setup = setup;
    this.#regions = regionSet(setup.regions);
    this.#now = now;
    this.#decide();
  }

  /** Whether this hub has joined. That stays true until its log is lost or abandoned, or its regions change. */
  get isDone(): boolean {
    return this.#log.remembered("joined") === this.#regions;
  }

  /** Whether this hub still has to join. False if its region was removed. */
  get isPending(): boolean {
    return !this.isDone && !this.isRemoved;
  }

  /** Whether a deployment has removed this hub's region. */
  get isRemoved(): boolean {
    return !this.#setup.regions.includes(this.#setup.region);
  }

  /** The latest expiry of any lease granted before a region was added or removed. */
  get earlierLeasesUntil(): EpochMillis {
    return epochMillis(Number(this.#log.remembered("earlierLeasesUntil") ?? 0));
  }

  /**
   * This hub's report to others: why it has not joined, or else how long leases from before a region's addition or
   * removal remain valid.
   */
  report(): Pick<ExchangeResponse, "joining" | "earlierLeasesFor"> {
    if (!this.isDone) return { joining: this.#log.remembered("joined") === undefined ? "new-log" : "new-regions" };
    const left = this.earlierLeasesUntil - this.#now();
    return left > 0 ? { earlierLeasesFor: millis(left) } : {};
  }

  /**
   * Counts another hub's response towards joining. The caller must check that both hubs have the same regions, that
   * this log has not been replaced since the query, and that it has all events that the response named.
   */
  responded({ region, vector, joining, earlierLeasesFor = millis(0) }: ExchangeResponse): void {
    if (this.isDone || !covers(vector, { hub: this.#ledger.hub, counter: 1 })) return;
    this.#responses.set(region, joining ?? "joined");
    this.#noteEarlierLeases(earlierLeasesFor);
    this.#decide();
  }

  /** Starts joining again, after the hub has abandoned its log for a new one. */
  restart(): void {
    this.#responses.clear();
    this.#decide();
  }

  #decide(): void {
    if (!this.isPending) return;
    const before = this.#log.remembered("joined");
    const decision = before === undefined ? this.#withNewLog() : this.#withNewRegions(regionsIn(before));
    if (decision === "waits") return;
    if (decision === "purges-lost") this.#ledger.appendJoin("everything");
    // A new log gets a second join event, so that its second event is never a user's purge.
    // edge/shard/purges/settling.ts relies on that.
    else if (before === undefined) this.#ledger.appendJoin();
    // mutant: earlier-regions-are-over
    if (before !== undefined)
      this.#noteEarlierLeases(unreachedExpireAfter(this.#claims.outlastingIn(regionsIn(before))));
    if (this.#earlierLeasesUntil > 0) this.#log.remember("earlierLeasesUntil", `${this.#earlierLeasesUntil}`);
    this.#log.remember("joined", this.#regions);
  }

  #withNewLog(): JoinDecision {
    const { length } = this.#setup.regions;
    // mutant: joins-too-early
    const hasHeardEnough = this.#count("joined") >= quorumOf(length);
    if (hasHeardEnough) return "joins";
    return this.#count("new-log") + 1 >= majorityOf(length) ? "purges-lost" : "waits";
  }

  #withNewRegions(before: readonly string[]): JoinDecision {
    const { region: own, regions } = this.#setup;
    const left = regions.filter((region) => region !== own && before.includes(region));
    const states = left.flatMap((region) => this.#responses.get(region) ?? []);
    const withLogs = 1 + states.filter((state) => state !== "new-log").length;
    // mutant: new-regions-at-once
    const isMajority = withLogs >= majorityOf(before.length);
    if (isMajority) return "joins";
    return states.length === left.length ? "purges-lost" : "waits";
  }

  #count(state: JoiningWith | "joined"): number {
    return [...this.#responses.values()].filter((other) => other === state).length;
  }

  #noteEarlierLeases(duration: Millis): void {
    if (duration === 0) return;
    const until = this.#now() + duration + HUB_LIMITS.restartSkewMillis;
    this.#earlierLeasesUntil = epochMillis(Math.max(this.#earlierLeasesUntil, until));
  }
}
