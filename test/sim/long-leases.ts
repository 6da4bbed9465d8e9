// A family in which an edge gets a long lease right before a purge, and its next client arrives at any time until that
// lease ends. Meanwhile one thing happens that could make hubs forget the lease: a restart, a lost log or region, or
// another configuration. No route serves while cut off, so hubs wait no longer than they must.

import { LIMITS } from "../../config/limits.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Chance } from "./chance.ts";
import { MAX_DRIFT, type Plan, type Step } from "./plan.ts";
import { FAR, inOrder, NEAR, purges, regionOf, requestAt, several } from "./steps.ts";

const THIRD: RegionId = "apac";
const ALL = [FAR, NEAR, THIRD];
/** Objects besides the first. Each is requested once, so its request reaches a shard and brings a lease. */
const OTHERS = 6;

/** What happens at `at`, when the edge has its lease. */
type Trouble = (at: number, chance: Chance) => readonly Step[];

const deploy = (at: number, region: RegionId, seconds: number): Step => ({ at, kind: "deploy-lease", region, seconds });
const version = (at: number, edgeLease: number): Extract<Step, { kind: "version" }> => ({
  at,
  kind: "version",
  via: FAR,
  bypassed: [],
  edgeLease,
});

const TROUBLES: readonly Trouble[] = [
  () => [],
  (at) => [{ at, kind: "lose-isolate", region: NEAR }],
  (at, chance) => [{ at, kind: "crash-hub", region: NEAR, for: chance.pick([100, 3_000, 100_000]) }],
  (at) => [{ at, kind: "isolate", region: NEAR, for: 100_000 }],
  (at, chance) => [deploy(at, NEAR, chance.pick([1, 2]))],
  (at) => [deploy(at, NEAR, 1), { at: at + 1, kind: "lose-disk", region: NEAR, for: 100 }],
  (at) => ALL.map((region) => ({ at, kind: "lose-disk", region, for: 100 })),
  (at) => [
    { at: at - 5_000, kind: "lose-disk", region: FAR, for: 100 },
    { at, kind: "isolate", region: NEAR, for: 100_000 },
  ],
];

export function longLeases(chance: Chance): Partial<Plan> {
  const change = chance.pick(["trouble", "trouble", "trouble", "last-moment", "ended-permit", "version"] as const);
  const { max } = LIMITS.edgeLeaseSeconds;
  // Clocks drift apart most over the longest lease.
  const seconds = change === "last-moment" ? max : chance.pick([8, 30, max]);
  const length = seconds * 1_000;
  // By then, new logs no longer wait for leases of earlier ones.
  const leasedAt = 1.2 * length + 20_000;
  const at = leasedAt + 100;
  const others = chance.pick(["same", "usual", "usual", "unaware"] as const);
  const steps: Step[] = [
    ...several(3, chance, leasedAt - 12_000, leasedAt - 9_000),
    ...[8_000, 6_000, 4_000, 1_500].map((ago, index) => ({ ...requestAt(leasedAt - ago), object: index + 1 })),
    { ...requestAt(leasedAt - 50), object: 5 },
  ];
  if (change === "trouble") steps.push(...chance.pick(TROUBLES)(at, chance));
  // The shard grants the lease at the end of its own.
  if (change === "last-moment") steps.push({ at: leasedAt - 1_450, kind: "deafen", region: NEAR, for: 6_000 });
  // The shard and the edge still have the setting, long after the hub has stopped permitting it.
  if (change === "ended-permit") steps.push({ ...requestAt(4_000), object: 6 }, deploy(8_000, NEAR, 1));
  if (change === "version") {
    const canary = chance.is(0.5) ? { trial: NEAR, for: at - 3_000 } : {};
    steps.push({ ...version(3_000, seconds), ...canary }, version(at, chance.pick([1, 2])));
  }
  const purgedAt = at + chance.pick([10, 500, 2_000]);
  const ends = leasedAt + length / (1 - MAX_DRIFT);
  const from = chance.is(0.5) ? purgedAt + 2_500 : ends - 1_000;
  steps.push(purges(purgedAt, chance.pick([NEAR, FAR, FAR]), chance), ...several(2, chance, from, ends + 200));
  if (chance.is(0.3)) steps.push(requestAt(ends + chance.between(0, 12_000)));
  if (others !== "same") steps.push(...[FAR, THIRD].map((region) => deploy(0, region, 1)));
  // The hub gets the setting just after it is cut off. It may still grant leases, but cannot announce long ones.
  if (others === "unaware") {
    const cutOff: Step = { at: leasedAt - 400, kind: "isolate", region: NEAR, for: 100_000 };
    steps.push(deploy(0, NEAR, 1), cutOff, deploy(leasedAt - 300, NEAR, seconds));
  }
  // If every log is lost, only the deployed configuration tells of earlier leases.
  const isAllLost = steps.filter(({ kind }) => kind === "lose-disk").length === ALL.length;
  return {
    regions: ALL.map((region) => regionOf(region, 1, chance)),
    shields: [NEAR],
    whenCutOff: "revalidate",
    edgeCache: true,
    edgeLease: change === "version" ? 1 : seconds,
    objects: Array.from({ length: 1 + OTHERS }, () => "tagged"),
    lasts: ends + 40_000,
    steps: inOrder(isAllLost ? steps.filter(({ kind }) => kind !== "deploy-lease") : steps),
  };
}
