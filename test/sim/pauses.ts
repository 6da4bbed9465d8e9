// Runs in which a region gets no requests for longer than a hearing, and the platform evicts its hub. Its first
// requests after that are served under a provisional lease, or fetch while their lease is pending.

import { LIMITS } from "../../config/limits.ts";
import type { Chance } from "./chance.ts";
import { MAX_DRIFT, type Plan, type RegionPlan, type Step } from "./plan.ts";
import { FAR, inOrder, NEAR, purges, regionOf, requestAt, several } from "./steps.ts";

/** When the hub hears the others for the last time before the pause. */
const HEARD_AT = 30_000;

const evicted = (at: number): Step => ({ at, kind: "crash-hub", region: NEAR, for: 1 });

/** Three regions. The clock by which the quiet one's hub measures its hearings is slow. */
function regions(chance: Chance): readonly RegionPlan[] {
  const near = regionOf(NEAR, chance.between(1, 2), chance);
  const clocks = { ...near.clocks, hub: { ...near.clocks.hub, drift: -MAX_DRIFT } };
  return [regionOf(FAR, 1, chance), { ...near, clocks }, regionOf("apac", 1, chance)];
}

const beforeThePause = (chance: Chance): readonly Step[] => [
  ...several(3, chance, 2_500, 5_000),
  requestAt(HEARD_AT - chance.between(400, 600)),
];

/** The region is cut off during its pause, so its hub cannot tell that it misses a purge. */
export function quietAndCutOff(chance: Chance): Partial<Plan> {
  const whenCutOff = chance.pick(["serve", "serve", "revalidate", "refuse"] as const);
  const endsAt = HEARD_AT + LIMITS.hearingMillis + (whenCutOff === "serve" ? LIMITS.cutOffServeMillis : 0);
  const returnsAt = endsAt + chance.pick([chance.between(-12_000, 0), chance.between(0, 12_000)]);
  const later = returnsAt + chance.between(11_000, 20_000);
  return {
    lasts: later + 5_000,
    regions: regions(chance),
    whenCutOff,
    isCutOffCovered: true,
    edgeCache: chance.is(0.7),
    objects: ["tagged"],
    steps: inOrder([
      ...beforeThePause(chance),
      { at: HEARD_AT, kind: "isolate", region: NEAR, for: later + 5_000 - HEARD_AT },
      purges(HEARD_AT + 1, FAR, chance),
      ...[returnsAt, later].flatMap((at) => [
        ...(chance.is(0.6) ? [evicted(at - 100)] : []),
        ...(chance.is(0.2) ? [{ at: at - 50, kind: "lose-isolate", region: NEAR } as const] : []),
        requestAt(at),
        ...several(8, chance, at, at + 4_000),
      ]),
    ]),
  };
}

/** The region is merely quiet. A purge arrives during its pause, or together with its first requests. */
export function quiet(chance: Chance, links: Plan["links"]): Partial<Plan> {
  if (chance.is(0.4)) return overtaken(chance, links);
  const edge = chance.pick([1, 200, 400]);
  const returnsAt = HEARD_AT + chance.pick([12_000, 25_000, 50_000, 100_000]);
  const purgedAt = returnsAt + (chance.is(0.3) ? -5_000 : chance.between(0, 2 * edge + 20));
  return {
    lasts: returnsAt + 8_000,
    regions: regions(chance),
    whenCutOff: chance.pick(["serve", "serve", "revalidate", "refuse"]),
    objects: [chance.pick(["tagged", "brief", "dated"])],
    links: { ...links, edge, delay: chance.pick([5, 150]) },
    steps: inOrder([
      ...beforeThePause(chance),
      ...(chance.is(0.7) ? [evicted(HEARD_AT + 10_000)] : []),
      ...(chance.is(0.3) ? [{ at: purgedAt - 1, kind: "deafen", region: NEAR, for: 3_000 } as const] : []),
      purges(purgedAt, chance.pick([NEAR, FAR]), chance),
      ...several(4, chance, returnsAt, returnsAt + 20),
      ...several(8, chance, returnsAt, returnsAt + 4_000),
    ]),
  };
}

/** A purge arrives while the only response under a provisional lease is on its way to a distant edge. */
function overtaken(chance: Chance, links: Plan["links"]): Partial<Plan> {
  const returnsAt = HEARD_AT + chance.between(25_000, 50_000);
  return {
    lasts: returnsAt + 8_000,
    regions: regions(chance),
    whenCutOff: "serve",
    objects: ["tagged"],
    links: { ...links, edge: 400 },
    steps: inOrder([
      ...beforeThePause(chance),
      requestAt(returnsAt),
      purges(returnsAt + chance.between(200, 500), NEAR, chance),
      ...several(4, chance, returnsAt + 1_000, returnsAt + 4_000),
    ]),
  };
}
