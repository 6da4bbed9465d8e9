// Whether this hub may take part: grant leases, accept purges, and be heard by others. Two kinds of hubs first have to
// join.
// 1. One with a new log. It may lack purges that are complete, because an earlier log of its region is lost. It joins
//    once it has heard so many joined hubs that one of them has each such purge: one more than can lack a purge that a
//    majority has. Each of them logs the new hub's identity before it responds, so no hub counts the lost log any more
//    (quorum.ts). If a majority has new logs, nobody may have those purges. Then the hub purges everything, and joins.
//    That also happens when all regions start for the first time, and their caches are empty.
// 2. One that was configured with other regions before. Hubs rely only on hubs with the same regions as their own,
//    since others count other majorities. It joins once a majority of the earlier regions has the new ones. The rest
//    can then grant no lease and complete no purge any more, and some hub of that majority has each purge that is
//    complete. If most of the earlier regions or their logs are gone, the hub waits for all that are left, and purges
//    everything.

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

/** `purges-lost`: it may join, but purges that were complete may be lost. */
type JoinDecision = "waits" | "joins" | "purges-lost";

type Claims = Pick<LeaseClaims, "outlastingIn">;

export class Joining {
  readonly #ledger: Ledger;
  readonly #log: EventLog;
  readonly #setup: HubSetup;
  readonly #regions: RegionSet;
  readonly #claims: Claims;
  readonly #now: () => EpochMillis;
  /** The states of hubs with the same regions that have responded since this hub started or began its log. */
  readonly #responses = new Map<RegionId, JoiningWith | "joined">();
  /** The latest end of earlier leases of which these hubs know. */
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

  /** Whether this hub still has to join. One whose region was removed never does. */
  get isPending(): boolean {
    return !this.isDone && !this.isRemoved;
  }

  /** Whether a deployment has removed this hub's region. */
  get isRemoved(): boolean {
    return !this.#setup.regions.includes(this.#setup.region);
  }

  /** Until when leases may be valid that hubs granted by the majority of an earlier set of regions. */
  get earlierLeasesUntil(): EpochMillis {
    return epochMillis(Number(this.#log.remembered("earlierLeasesUntil") ?? 0));
  }

  /** What other hubs need to know about it. */
  report(): Pick<ExchangeResponse, "joining" | "earlierLeasesFor"> {
    if (!this.isDone) return { joining: this.#log.remembered("joined") === undefined ? "new-log" : "new-regions" };
    const left = this.earlierLeasesUntil - this.#now();
    return left > 0 ? { earlierLeasesFor: millis(left) } : {};
  }

  /**
   * A hub with the same regions responded to a query that was sent since this log began. This hub has all events that
   * the response named.
   */
  responded({ region, vector, joining, earlierLeasesFor = millis(0) }: ExchangeResponse): void {
    if (this.isDone || !covers(vector, { hub: this.#ledger.hub, counter: 1 })) return;
    this.#responses.set(region, joining ?? "joined");
    this.#noteEarlierLeases(earlierLeasesFor);
    this.#decide();
  }

  /** The log was abandoned, and a new one begun. */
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
    // So the second event of a log is never a user's purge: edge/shard/purges/settling.ts relies on that.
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
