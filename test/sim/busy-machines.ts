// The family `held-clocks` (families.ts). A machine is so busy that its timers are late, which holds back the clocks of
// its nodes (held-clock.ts). A purge comes meanwhile, and the clock catches up right after it.

import { Chance } from "./chance.ts";
import type { LinkPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt, several } from "./steps.ts";

/** Requests that keep the edge's lease valid until the purge, and then show whether its copy is still served. */
const traffic = (chance: Chance): Step[] => [
  ...several(2, chance, 2_000, 3_000),
  ...Array.from({ length: 12 }, (_, index) => requestAt(BEGINS - 300 * index - chance.between(1, 290))),
  ...several(12, chance, BEGINS, BEGINS + 1_200),
  ...several(6, chance, BEGINS + 1_200, BEGINS + 3_500),
];

/** Other purges keep the hub's timers running. An early date of an acknowledgement would shorten its wait. */
function busyHub(chance: Chance): Step[] {
  const lasts = chance.between(1_200, 2_500);
  const others = Array.from({ length: 4 }, (_, index): Step => {
    const scopes = [{ kind: "tag", tag: `unrelated-${index}` }] as const;
    return { ...purges(BEGINS - lasts - 50 + 400 * index, NEAR, chance), object: undefined, scopes };
  });
  const late = chance.pick([200, 3_000]);
  const busy = { kind: "busy", region: NEAR, node: "hub", late, for: lasts + chance.between(10, 200) } as const;
  return [...others, { ...busy, at: BEGINS - lasts }];
}

/** A slow fill keeps the timers running. An early reading would lengthen a lease that the hub cannot end. */
const busyHolder =
  (node: "shards" | "edge") =>
  (chance: Chance): Step[] => [
    { ...requestAt(BEGINS - chance.between(100, 1_100)), object: 1 },
    { at: BEGINS - chance.between(0, 300), kind: "busy", region: NEAR, node, late: 5_000, for: 4_000 },
    ...(chance.is(0.5) ? [{ at: BEGINS - 1, kind: "deafen", region: NEAR, for: 6_000 } as const] : []),
  ];

/** A leader waits for a slow body on behalf of its followers, and a late timer ends that wait. */
const slowBody = (chance: Chance): Partial<Plan> => ({
  holdsClocks: true,
  coalesces: true,
  edges: { isolates: 1, churn: 0 },
  objects: ["tagged"],
  slowObject: { object: 0, takes: 60, pauses: 3_000 },
  steps: inOrder([
    { at: BEGINS - 400, kind: "busy", region: NEAR, node: "edge", late: 5_000, for: 2_500 },
    ...Array.from({ length: 3 }, () => ({
      ...requestAt(BEGINS - chance.between(280, 300)),
      visitor: "program" as const,
    })),
    purges(BEGINS, NEAR, chance),
  ]),
});

function busyMachine(chance: Chance, links: LinkPlan): Partial<Plan> {
  if (chance.is(0.15)) return slowBody(chance);
  const busy = chance.pick([busyHub, busyHub, busyHolder("shards"), busyHolder("edge")]);
  return {
    holdsClocks: true,
    edgeCache: true,
    objects: ["tagged", "tagged"],
    slowObject: { object: 1, takes: 5_000 },
    links: { ...links, edge: chance.pick([1, 20]), held: chance.pick([0, 0.2]) },
    lasts: BEGINS + 7_000,
    steps: inOrder([...traffic(chance), ...busy(chance), purges(BEGINS, chance.pick([NEAR, FAR]), chance)]),
  };
}

/** In half of the runs, no node can leave a timer's event. */
export const heldClocks = (chance: Chance, links: LinkPlan): Partial<Plan> => ({
  ...busyMachine(chance, links),
  staysInTimers: chance.is(0.5),
});

/** A separate random stream. */
const BUSY = 9_000_003;

/** In every tenth mixed plan, clocks follow the platform's rule, and some machine is busy at each purge. */
export function withBusyMachines(plan: Plan): Plan {
  const chance = new Chance(plan.seed + BUSY);
  if (chance.is(0.9)) return plan;
  const busy = plan.steps.flatMap(({ kind, at }): Step[] => {
    if (kind !== "purge") return [];
    const { region } = chance.pick(plan.regions);
    const how = { node: chance.pick(["hub", "shards", "edge"] as const), late: chance.pick([100, 2_000]) };
    return [{ at: Math.max(0, at - chance.between(0, 2_000)), kind: "busy", region, ...how, for: 2_500 }];
  });
  return { ...plan, holdsClocks: true, staysInTimers: chance.is(0.5), steps: inOrder([...plan.steps, ...busy]) };
}
