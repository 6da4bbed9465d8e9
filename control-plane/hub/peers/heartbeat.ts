// Keeps a quiet hub's hearing recent enough for provisional leases (lease-permission.ts). Without it, the first hit
// after a pause would wait for hubs on other continents. While the region has had a visitor in the last day, the alarm
// renews the hearing a minute after the last one, from the nearest hubs that suffice.
// No guarantee depends on it: after a late or lost beat, the next visitor waits for the other hubs.
// **Decided: it permits no full leases.** That would need five times as many beats, only for routes that do not serve
// while cut off.

import { LIMITS } from "../../../config/limits.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { roundTrip } from "../../../config/runtime/world/distance.ts";
import { REGIONS, type RegionId } from "../../../config/runtime/world/regions.ts";
import { quorumOf } from "../../membership/majority.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPorts, HubSetup } from "../ports.ts";
import type { LeasePermission } from "./lease-permission.ts";

/** The pause between two beats. An alarm may be 15 seconds late before the hearing is too old. */
export const HEARTBEAT_MILLIS = millis(
  LIMITS.hearingMillis + LIMITS.cutOffServeMillis - HUB_LIMITS.restartSkewMillis - 15_000,
);
/** An alarm may fire this early by the hub's clock. Setting it again for the same instant could have no effect. */
const EARLY_MILLIS = 1_000;
/** How long the heartbeat outlasts the region's last visitor. */
export const HEARTBEAT_FOR = millis(86_400_000);
/** The last visit is logged so often in that time, so the heartbeat ends up to ten minutes early. */
const LOGGED_VISITS = 144;

/** How many other hubs one beat asks, if all answer. One or two regions need no heartbeat. */
export const hubsPerBeat = (regions: number): number => quorumOf(regions) - 1;

type Hearings = Pick<LeasePermission, "loggedAt" | "hearFrom">;

export class Heartbeat {
  readonly #setup: HubSetup;
  readonly #ports: Pick<HubPorts, "log" | "now">;
  readonly #hearings: Hearings;
  /** Zero if a beat would spare no visitor a wait. */
  readonly #lastsFor: Millis;
  #visitedAt: EpochMillis;

  constructor(setup: HubSetup, ports: Pick<HubPorts, "log" | "now">, hearings: Hearings) {
    const { regions, allWaitForServing = true, heartbeatFor = HEARTBEAT_FOR } = setup;
    this.#setup = setup;
    this.#ports = ports;
    this.#hearings = hearings;
    this.#lastsFor = allWaitForServing && hubsPerBeat(regions.length) > 0 ? heartbeatFor : millis(0);
    this.#visitedAt = epochMillis(Number(ports.log.remembered("visited") ?? Number.NEGATIVE_INFINITY));
  }

  /** A shard requests a lease. */
  visited(): void {
    const now = this.#ports.now();
    if (this.#lastsFor === 0 || Math.abs(now - this.#visitedAt) < this.#lastsFor / LOGGED_VISITS) return;
    this.#ports.log.remember("visited", `${now}`);
    this.#visitedAt = now;
  }

  /** When the next beat is due; undefined once the heartbeat has ended. A failed beat is not repeated early. */
  get nextAt(): EpochMillis | undefined {
    // mutant: no-heartbeat
    return this.#isRunning ? addMillis(this.#recentHearing ?? this.#ports.now(), HEARTBEAT_MILLIS) : undefined;
  }

  /** The hub's alarm has fired, perhaps for other work. */
  async beat(): Promise<void> {
    if (this.#isRunning && this.#recentHearing === undefined) await this.#hearings.hearFrom(nearestFirst(this.#setup));
  }

  get #isRunning(): boolean {
    // mutant: heartbeat-for-ever, with this.#lastsFor > 0
    return Math.abs(this.#ports.now() - this.#visitedAt) < this.#lastsFor;
  }

  /** The logged hearing, unless a beat is due. */
  get #recentHearing(): EpochMillis | undefined {
    const [at, now] = [this.#hearings.loggedAt, this.#ports.now()];
    return at !== undefined && at <= now && now - at < HEARTBEAT_MILLIS - EARLY_MILLIS ? at : undefined;
  }
}

function nearestFirst({ region, regions }: HubSetup): RegionId[] {
  const tripTo = (other: RegionId): number => roundTrip(REGIONS[region].place, REGIONS[other].place);
  return regions.filter((other) => other !== region).sort((one, other) => tripTo(one) - tripTo(other));
}
