// Keeps a quiet hub's hearing recent enough for provisional leases (lease-permission.ts). Without it, the first hit
// after a pause would wait for hubs on other continents. While the region has had a visitor in the last day, the alarm
// renews the hearing a minute after the last one, from the nearest hubs that suffice.
// It also touches the region's shards, because the platform drops an object after 70 idle seconds or more.
// No guarantee depends on it: after a late or lost beat, the next visitor waits for other hubs, or for a shard's start.
// **Decided: it permits no full leases.** That would need five times as many beats, only for routes that do not serve
// while cut off.

import { LIMITS } from "../../../config/limits.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { quorumOf } from "../../membership/majority.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPorts, HubSetup } from "../ports.ts";
import type { LeasePermission } from "./lease-permission.ts";

/**
 * The interval at which a quiet hub renews its hearing. It leaves 15 seconds for a late alarm before the hearing is too
 * old.
 */
export const HEARTBEAT_MILLIS = millis(
  LIMITS.hearingMillis + LIMITS.cutOffServeMillis - HUB_LIMITS.restartSkewMillis - 15_000,
);
/**
 * A heartbeat may run this much before its due time, because an alarm can fire early by the hub's clock. An alarm set
 * again for the same instant might never fire.
 */
const EARLY_MILLIS = 1_000;
/** How long the heartbeat outlasts the region's last visitor. */
export const HEARTBEAT_FOR = millis(86_400_000);
/**
 * How often a day, at most, the hub writes the time of its region's last visitor to disk. With ten minutes between
 * writes, the heartbeat may end that much early.
 */
const LOGGED_VISITS = 144;

/** How many other hubs one beat queries, if all respond. One or two regions need no heartbeat. */
export const hubsPerBeat = (regions: number): number => quorumOf(regions) - 1;

/**
 * The heartbeat touches shards only in regions with at most this many shards, the default number. A larger region is
 * assumed to be busy.
 */
const MAX_TOUCHED_SHARDS = 4;

/** How many shards a heartbeat touches: all in a small region, none in a large one. */
export const shardsPerBeat = (shards: number): number => (shards <= MAX_TOUCHED_SHARDS ? shards : 0);

type Hearings = Pick<LeasePermission, "loggedAt" | "hearFrom">;

export class Heartbeat {
  readonly #setup: HubSetup;
  readonly #ports: HubPorts;
  readonly #hearings: Hearings;
  /** How long the heartbeat continues after the region's last visitor; zero if the configuration needs no heartbeat. */
  readonly #lastsFor: Millis;
  #visitedAt: EpochMillis;

  constructor(setup: HubSetup, ports: HubPorts, hearings: Hearings) {
    const { regions, allWaitForServing = true, heartbeatFor = HEARTBEAT_FOR } = setup;
    this.#setup = setup;
    this.#ports = ports;
    this.#hearings = hearings;
    this.#lastsFor = allWaitForServing && hubsPerBeat(regions.length) > 0 ? heartbeatFor : millis(0);
    this.#visitedAt = epochMillis(Number(ports.log.remembered("visited") ?? Number.NEGATIVE_INFINITY));
  }

  /** Notes that a shard has requested a lease, which prolongs the heartbeat. */
  visited(): void {
    const now = this.#ports.now();
    if (this.#ports.shards.touch !== undefined) this.#ports.memory.touchedAt ??= now;
    if (this.#lastsFor === 0 || Math.abs(now - this.#visitedAt) < this.#lastsFor / LOGGED_VISITS) return;
    this.#ports.log.remember("visited", `${now}`);
    this.#visitedAt = now;
  }

  /** When the next beat is due; undefined once the heartbeat has ended. A failed beat is not repeated early. */
  get nextAt(): EpochMillis | undefined {
    const heardAt = this.#recentHearing ?? this.#ports.now();
    // Traffic on one shard renews the hearing, but that must not postpone touching the idle shards.
    const lastAt = epochMillis(Math.min(heardAt, this.#ports.memory.touchedAt ?? heardAt));
    // mutant: no-heartbeat
    return this.#isRunning ? addMillis(lastAt, HEARTBEAT_MILLIS) : undefined;
  }

  /**
   * Renews the hearing and touches the shards, if that is due. Called at every alarm, with the region's number of
   * shards.
   */
  async beat(shards: number): Promise<void> {
    if (!this.#isRunning) return;
    const needsHearing = this.#recentHearing === undefined;
    // Shards are also touched whenever the hearing is renewed, so that both are next due at the same alarm.
    if (needsHearing || !this.#isRecent(this.#ports.memory.touchedAt)) void this.#touch(shards);
    if (needsHearing) await this.#hearings.hearFrom(nearestFirst(this.#setup));
  }

  /** Touches the shards one at a time, to leave the hub's limited connections free for purges. */
  async #touch(shards: number): Promise<void> {
    const { touch } = this.#ports.shards;
    if (touch === undefined) return;
    this.#ports.memory.touchedAt = this.#ports.now();
    // mutant: shards-untouched
    const count = shardsPerBeat(shards);
    // Errors are ignored: the next heartbeat touches the shard again.
    for (let index = 0; index < count; index++) await touch(index).catch(() => undefined);
  }

  get #isRunning(): boolean {
    // mutant: heartbeat-for-ever, with this.#lastsFor > 0
    return Math.abs(this.#ports.now() - this.#visitedAt) < this.#lastsFor;
  }

  /** The time of the logged hearing; undefined if it is due for renewal. */
  get #recentHearing(): EpochMillis | undefined {
    const { loggedAt } = this.#hearings;
    return this.#isRecent(loggedAt) ? loggedAt : undefined;
  }

  #isRecent(at: EpochMillis | undefined): boolean {
    const now = this.#ports.now();
    return at !== undefined && at <= now && now - at < HEARTBEAT_MILLIS - EARLY_MILLIS;
  }
}

function nearestFirst({ region, regions }: HubSetup): RegionId[] {
  const tripTo = (other: RegionId): number => roundTrip(REGIONS[region].place, REGIONS[other].place);
  return regions.filter((other) => other !== region).sort((one, other) => tripTo(one) - tripTo(other));
}
