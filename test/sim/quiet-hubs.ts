// Runs without visitors, in which the platform evicts the hubs between their alarms. Only those alarms can then repair a
// region, and only the hubs themselves can end them.

import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, regionOf, requestAt } from "./steps.ts";

const AWAY = "apac";
const REGIONS = [FAR, NEAR, AWAY] as const;

/** A region that returns has its purges within a minute, counted from the end of the last attempt that missed it. */
const REPAIRED_WITHIN_MILLIS = 60_000 + HUB_LIMITS.peerTimeoutMillis;

/**
 * The family `quiet-repairs`: a region misses a purge, and returns when the pauses between repairs have become long.
 * Meanwhile a deployment may restart the other hubs, and a monitor may start them again and again.
 */
export function quietRepairs(chance: Chance): Partial<Plan> {
  const returnsAt = BEGINS + chance.between(60_000, 200_000);
  const repairedAt = returnsAt + REPAIRED_WITHIN_MILLIS;
  const deployedAt = chance.between(BEGINS + 5_000, returnsAt);
  const pause = chance.between(12_000, 25_000);
  const readings = Array.from({ length: Math.floor(repairedAt / pause) }, (_, index) => (index + 1) * pause);
  const [isDeployed, isMonitored] = [chance.is(0.5), chance.is(0.5)];
  return {
    regions: REGIONS.map((region) => regionOf(region, 1, chance)),
    evictsHubs: true,
    lasts: repairedAt + 1,
    steps: inOrder([
      ...[FAR, NEAR].flatMap((region): Step[] => [
        requestAt(3_000, region),
        ...(isDeployed ? [{ at: deployedAt, kind: "deploy-files", region, files: "b" } as const] : []),
        ...(isMonitored ? readings.map((at): Step => ({ at, kind: "read-state", region })) : []),
      ]),
      { at: BEGINS, kind: "isolate", region: AWAY, for: returnsAt - BEGINS },
      { ...purges(BEGINS + 100, chance.pick([FAR, NEAR]), chance), waits: "accepted" },
      { at: repairedAt, kind: "expect-purges", region: AWAY },
    ]),
  };
}

/**
 * The family `removed-hubs`: a deployment removes a region whose hub still has to repeat a webhook's purge. That hub may
 * also have a heartbeat, and events that no other hub has.
 */
export function removedHubs(chance: Chance): Partial<Plan> {
  const removedAt = BEGINS + chance.between(500, 100_000);
  const regions = [FAR, NEAR];
  const cut: Step = { at: BEGINS - 100, kind: "isolate", region: AWAY, for: removedAt + chance.between(0, 20_000) };
  return {
    regions: REGIONS.map((region) => regionOf(region, 1, chance)),
    objects: ["article"],
    evictsHubs: true,
    lasts: removedAt + 30_000,
    steps: inOrder([
      ...REGIONS.map((region) => requestAt(3_000, region)),
      ...(chance.is(0.5) ? [cut] : []),
      { at: BEGINS, kind: "webhook", region: AWAY, object: 0 },
      ...REGIONS.map(
        (region): Step => ({ at: removedAt + chance.between(0, 300), kind: "configure", region, regions }),
      ),
    ]),
  };
}
