// Families for the tier in the data centres (families.ts). Several isolates share a store that returns old records, and
// their clients come so often that most requests are served there.

import type { Chance } from "./chance.ts";
import { shortLists, UNRELIABLE } from "./edge-plans.ts";
import type { LinkPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, regionOf, requestAt } from "./steps.ts";

const OBJECTS = [0, 1, 2];
const STILL: LinkPlan = { loss: 0, repetition: 0, delay: 5, hub: 1, hubSlow: 0, edge: 1, slow: 0, stragglers: 0 };

const requests = (chance: Chance, object: number, count: number, from: number, to: number): Step[] =>
  Array.from({ length: count }, () => ({ ...requestAt(chance.between(from, to)), object }));

/** The shards store these objects, and the edges copy them. */
const copied = (chance: Chance, objects: readonly number[]): Step[] =>
  objects.flatMap((object) => [
    ...requests(chance, object, 1, 2_500, 3_000),
    ...requests(chance, object, 2, 4_500, 6_000),
  ]);

export const dataCentres = (chance: Chance): Partial<Plan> => ({
  edgeCache: true,
  edges: { isolates: chance.between(2, 3), churn: chance.pick([0.05, 0.25]), store: UNRELIABLE },
  objects: OBJECTS.map(() => chance.pick(["tagged", "tagged", "varied"])),
});

/** The family `stored-copies`: an object is purged again and again, among more purges than the list of recent purges holds. */
export function storedCopies(chance: Chance): Partial<Plan> {
  const steps = copied(chance, [0]);
  for (const at of [BEGINS, BEGINS + 5_000]) {
    // These bring leases to isolates that have no copy in memory.
    steps.push(...requests(chance, 1, 6, at - 1_000, at + 3_000));
    const from = chance.pick([NEAR, FAR]);
    const waits = chance.pick(["complete", "accepted"] as const);
    steps.push(...requests(chance, 0, 3, at - 700, at), { ...purges(at, from, chance), waits });
    for (let more = chance.between(0, 4); more > 0; more -= 1) {
      const scopes = [{ kind: "tag", tag: `unrelated-${more}` }] as const;
      steps.push({ ...purges(at + chance.between(-300, 900), from, chance), object: undefined, scopes });
    }
    steps.push(
      { ...requestAt(at + chance.between(30, 400)), demands: true },
      ...requests(chance, 0, 8, at + 400, at + 3_000),
    );
    if (chance.is(0.3)) {
      steps.push({ at: at - chance.between(0, 2_000), kind: "detour", region: NEAR, to: FAR, for: 2_500 });
    }
    if (chance.is(0.2)) steps.push({ at: at + chance.between(-500, 2_000), kind: "lose-isolate", region: NEAR });
  }
  return { ...dataCentres(chance), links: { ...STILL, edge: chance.pick([1, 60]) }, steps: inOrder(steps) };
}

/**
 * The family `slow-leases`: a lease comes with a response that the origin took long to make, so the clocks of edge and
 * shard have drifted apart since the request. Another object is purged right after it.
 */
export function slowLeases(chance: Chance): Partial<Plan> {
  const takes = chance.pick([4_000, 12_000, 25_000]);
  const at = BEGINS + takes + chance.between(60, 200);
  const near = regionOf(NEAR, 1, chance);
  // The shard measures that time with a fast clock, the edge with a slow one.
  const clocks = { ...near.clocks, shards: near.clocks.hub };
  return {
    edgeCache: true,
    edges: { isolates: 1, churn: 0 },
    regions: [regionOf(FAR, 1, chance), { ...near, clocks }],
    shields: [NEAR],
    objects: ["tagged", "tagged"],
    slowObject: { object: 1, takes },
    lasts: at + 5_000,
    steps: inOrder([
      ...copied(chance, [0]),
      { ...requestAt(BEGINS), object: 1 },
      purges(at, NEAR, chance),
      ...requests(chance, 0, 2, at + 950, at + 1_700),
    ]),
  };
}

/** What happens to a region shortly before or after a change. */
const FAULTS: readonly ((at: number, chance: Chance) => Step[])[] = [
  () => [],
  (at) => [{ at, kind: "lose-isolate", region: NEAR }],
  (at, chance) => [{ at, kind: "move-shard", region: NEAR, shard: chance.between(0, 1), to: chance.between(0, 3) }],
  (at, chance) => [{ at, kind: "evict-shard", region: NEAR, shard: chance.between(0, 1) }],
  (at) => [{ at, kind: "crash-hub", region: NEAR, for: 10 }],
  (at) => [{ at, kind: "lose-disk", region: NEAR, for: 10 }],
  (at, chance) => [{ at, kind: "deafen", region: NEAR, for: chance.pick([300, 1_500]) }],
  (at, chance) => [
    { at, kind: "shards", region: NEAR, via: NEAR, weights: chance.pick([[1], [0, 1], [0, 0, 1, 1], [1, 1, 1]]) },
  ],
  (at) => [{ at, kind: "detour", region: NEAR, to: FAR, for: 1_500 }],
];

/**
 * The family `changed-copies`: clients change objects of which edges have copies, some twice in a row, while one kind
 * of fault recurs.
 */
export function changedCopies(chance: Chance): Partial<Plan> {
  const faults = chance.is(0.7) ? [chance.pick(FAULTS)] : FAULTS;
  const steps = copied(chance, OBJECTS);
  const change = (at: number, object: number): Step => ({
    at,
    kind: "change",
    region: NEAR,
    object,
    shard: chance.between(0, 1),
  });
  for (const [round, object] of [...OBJECTS, 0].entries()) {
    const at = BEGINS + 4_000 * round;
    steps.push(...requests(chance, object, 4, at - 700, at - 100), change(at, object));
    if (chance.is(0.3)) steps.push(change(at + chance.between(20, 300), object));
    steps.push(...requests(chance, object, 4, at + 20, at + 900), ...requests(chance, object, 5, at + 900, at + 3_300));
    if (round > 0) steps.push(...requests(chance, object === 1 ? 0 : 1, 2, at, at + 3_300));
    if (chance.is(0.6)) steps.push(...chance.pick(faults)(at + chance.pick([-90, -90, 1_300]), chance));
  }
  return {
    ...dataCentres(chance),
    // With a third region, a hub that has lost its log takes part again without a purge of everything.
    regions: [regionOf(FAR, 1, chance), regionOf(NEAR, 2, chance), regionOf("apac", 1, chance)],
    shields: [NEAR],
    shardsApart: chance.is(0.6),
    ringOverlap: 1_000,
    lists: chance.is(0.4) ? shortLists(chance) : {},
    links: { ...STILL, edge: chance.pick([1, 1, 60]), slow: chance.pick([0, 0, 0.2]) },
    lasts: 24_000,
    steps: inOrder(steps),
  };
}

/**
 * The family `late-leases`: responses reach their edge so late that their leases are from a hub's lost log, while the
 * next log has numbered a change.
 */
export function lateLeases(chance: Chance): Partial<Plan> {
  return {
    ...dataCentres(chance),
    regions: [regionOf(FAR, 1, chance), regionOf(NEAR, 1, chance), regionOf("apac", 1, chance)],
    shields: [NEAR],
    objects: ["tagged"],
    links: { ...STILL, edge: 100, held: 0.3 },
    steps: inOrder([
      ...copied(chance, [0]),
      ...requests(chance, 0, 10, BEGINS - 600, BEGINS),
      { at: BEGINS, kind: "lose-disk", region: NEAR, for: 10 },
      { at: BEGINS + 50, kind: "change", region: NEAR, object: 0, shard: 0 },
      ...requests(chance, 0, 40, BEGINS + 2_000, BEGINS + 5_000),
    ]),
  };
}

/**
 * The family `unstored-copies`: the shards have hits that no data centre's store may get, because the route has
 * residency, or a cookie in its key.
 */
export function unstoredCopies(chance: Chance): Partial<Plan> {
  const steps = Array.from({ length: 16 }, (_, index): Step => {
    const request = requestAt(3_000 + 500 * index + chance.between(0, 400), chance.pick([NEAR, FAR]));
    return { ...request, visitor: chance.pick(["regular", "regular", "new"]) };
  });
  return {
    ...dataCentres(chance),
    ...(chance.is(0.5) ? { residency: [NEAR] } : { keyCookie: "guest" }),
    shields: [NEAR],
    objects: ["tagged"],
    steps: inOrder([...steps, purges(BEGINS, FAR, chance)]),
  };
}
