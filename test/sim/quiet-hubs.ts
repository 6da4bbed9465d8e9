// Runs without visitors, in which the platform evicts the hubs between their alarms. Only those alarms can then repair a
// region, and only the hubs themselves can end them.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, regionOf, requestAt } from "./steps.ts";

const AWAY = "apac";
const REGIONS = [FAR, NEAR, AWAY] as const;

/** A region that returns has its purges within a minute, counted from the end of the last attempt that missed it. */
const REPAIRED_WITHIN_MILLIS = 60_000 + HUB_LIMITS.peerTimeoutMillis;

/** A request does the work of an alarm that is this late. */
const OVERDUE_MILLIS = 10_000;

/** What the platform does to the alarms of a hub, and by how much that may delay a repair. */
interface AlarmFault {
  readonly delays: number;
  readonly stepsAt: (region: RegionId) => Step[];
}

/** An alarm that is lost before `returnsAt`, or alarms that are all late. A monitor calls every `pause`, if there is one. */
function alarmFault(chance: Chance, returnsAt: number, pause: number | undefined): AlarmFault {
  if (chance.is(0.3)) return { delays: 0, stepsAt: () => [] };
  const nextRequest = OVERDUE_MILLIS + (pause ?? Number.POSITIVE_INFINITY);
  if (pause !== undefined && chance.is(0.6)) {
    const at = chance.between(BEGINS + 5_000, returnsAt);
    return { delays: nextRequest, stepsAt: (region) => [{ at, kind: "lose-alarm", region }] };
  }
  const late = chance.pick([5_000, 40_000, 70_000]);
  return {
    delays: Math.min(late, nextRequest),
    stepsAt: (region) => [{ at: BEGINS, kind: "delay-alarms", region, late }],
  };
}

/**
 * The family `quiet-repairs`: a region misses a purge, and returns when the pauses between repairs have become long.
 * Meanwhile a deployment may restart the other hubs, and a monitor may start them again and again. The platform may lose
 * or delay their alarms.
 */
export function quietRepairs(chance: Chance): Partial<Plan> {
  const returnsAt = BEGINS + chance.between(60_000, 200_000);
  const deployedAt = chance.between(BEGINS + 5_000, returnsAt);
  const pause = chance.between(12_000, 25_000);
  const [isDeployed, isMonitored] = [chance.is(0.5), chance.is(0.5)];
  const fault = alarmFault(chance, returnsAt, isMonitored ? pause : undefined);
  const repairedAt = returnsAt + REPAIRED_WITHIN_MILLIS + fault.delays;
  const readings = Array.from({ length: Math.floor(repairedAt / pause) }, (_, index) => (index + 1) * pause);
  return {
    regions: REGIONS.map((region) => regionOf(region, 1, chance)),
    evictsHubs: true,
    lasts: repairedAt + 1,
    steps: inOrder([
      ...[FAR, NEAR].flatMap((region): Step[] => [
        requestAt(3_000, region),
        ...fault.stepsAt(region),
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
