// Families in which a client must read its own write, although a node is away or has been replaced (families.ts).

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Chance } from "./chance.ts";
import type { LinkPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, regionOf, several } from "./steps.ts";

/** The writer's region, and the one that takes over from it. `FAR` is the shield, and `NEAR` its fallback. */
const HOME = "apac";
const NEXT = "oc";
const REGIONS = [FAR, NEAR, HOME, NEXT] as const;

const writes = (at: number, object = 0): Extract<Step, { kind: "change" }> => ({
  at,
  kind: "change",
  region: HOME,
  object,
  shard: 0,
});

/** A region is drained or cannot be reached. Its own clients still reach one that is isolated. */
function away(chance: Chance, at: number, lasts: number, region: RegionId): Step {
  return { at, kind: chance.pick(["drain", "isolate", "stop"] as const), region, for: lasts };
}

/** A write while one region is away. Reads before it may have shown that to the edge. */
function duringOutage(chance: Chance): Partial<Plan> {
  const back = BEGINS + 12_000;
  const steps = [
    away(chance, BEGINS, back - BEGINS, chance.pick([HOME, HOME, FAR, NEAR, NEXT])),
    ...several(chance.pick([0, 3]), chance, BEGINS + 100, BEGINS + 2_500, HOME),
    writes(BEGINS + chance.between(4_500, 5_500)),
    ...several(12, chance, BEGINS + 5_000, back + 15_000, HOME),
  ];
  return { steps };
}

/** A write, after which other regions serve its client, or another shield serves its region. */
function beforeOutage(chance: Chance): Partial<Plan> {
  const reads = several(8, chance, BEGINS + 4_000, BEGINS + 12_000, HOME);
  return {
    keepsWrites: true,
    steps: [
      writes(BEGINS),
      away(chance, BEGINS + chance.between(3_000, 3_900), 10_000, chance.pick([HOME, FAR])),
      ...reads,
    ],
  };
}

/** More writes in an outage than become purges at once. The hub that has the others restarts. */
function flood(chance: Chance): Partial<Plan> {
  const count = 40;
  const last = BEGINS + 4_000 + 200 * count;
  return {
    objects: ["tagged", "tagged"],
    maxPurges: 25,
    steps: [
      { at: BEGINS, kind: "stop", region: FAR, for: 25_000 },
      ...Array.from({ length: count }, (_, index) => writes(last - 200 * (index + 1), 1)),
      writes(last),
      { at: last + chance.between(3_000, 5_000), kind: "crash-hub", region: HOME, for: 10 },
    ],
  };
}

/** A form of a route with residency names the page in `Location`. */
const throughShard = (chance: Chance): Partial<Plan> => ({
  formsIn: FAR,
  steps: [{ ...writes(BEGINS), isForm: true }, ...several(8, chance, BEGINS, BEGINS + 4_000, HOME)],
});

/** The family `away-writes`. All regions have the page before the write. */
export function awayWrites(chance: Chance): Partial<Plan> {
  const { steps = [], ...plan } = chance.pick([duringOutage, duringOutage, beforeOutage, flood, throughShard])(chance);
  return {
    regions: REGIONS.map((region) => regionOf(region, 1, chance)),
    shields: [FAR, NEAR],
    objects: ["tagged"],
    lasts: 35_000,
    ...plan,
    steps: inOrder([...REGIONS.flatMap((region) => several(4, chance, 2_500, 6_000, region)), ...steps]),
  };
}

/**
 * The family `replaced-shards`. A request waits for a lease at an instance that the platform replaces. A write reaches
 * only the successor, and the lease brings the write's number to the old instance.
 */
export function replacedShards(chance: Chance, links: LinkPlan): Partial<Plan> {
  const objects = ["tagged", "tagged", "tagged"] as const;
  const steps = objects.flatMap((_kind, object): Step[] => {
    const at = BEGINS + 7_000 * object;
    const reads = (count: number, from: number, to: number): Step[] =>
      several(count, chance, at + from, at + to).map((step) => ({ ...step, object }));
    return [
      ...reads(2, -4_000, -3_000),
      ...reads(2, -8, -4),
      { at, kind: "replace-shard", region: NEAR, shard: 0, to: object + 1, for: 1_500 },
      { at: at + 1, kind: "change", region: NEAR, object, shard: 0 },
      ...reads(8, 1_000, 2_900),
    ];
  });
  return {
    objects,
    shields: [NEAR],
    shardsApart: true,
    edgeCache: true,
    edges: { isolates: 2, churn: 0 },
    links: { ...links, hubSlow: 0.4 },
    lasts: 26_000,
    steps: inOrder(steps),
  };
}

/** What goes wrong in the writer's region around a write at `at`. */
function atHome(chance: Chance, at: number): Step[] {
  const after = at + chance.between(100, 1_200);
  const loses = { at: after, kind: "lose-isolate", region: HOME } as const;
  return chance.pick<Step[]>([
    [],
    [{ at: at - chance.between(20, 200), kind: "crash-hub", region: HOME, for: 5 }],
    [{ at: after, kind: "crash-hub", region: HOME, for: 5 }, loses],
    [{ at: after, kind: "deafen", region: HOME, for: 4_000 }, loses],
    [{ at: after, kind: "lose-disk", region: HOME, for: 5 }],
    [{ at: at + chance.between(-200, 600), kind: "move-shard", region: HOME, shard: chance.between(0, 1), to: 2 }],
    [writes(after + 400, 1)],
    [{ at, kind: "stop", region: NEXT, for: 12_000 }],
  ]);
}

/**
 * The family `early-writes`. A write gets its response while its shields lack the change, often for seconds, because
 * their report is lost. Its region keeps reading the page meanwhile.
 */
export function earlyWrites(chance: Chance): Partial<Plan> {
  // The first read stores the new page, which serves the later ones.
  const readFrom = BEGINS + chance.pick([0, 1_500, chance.between(2_000, 9_000)]);
  const lost: Step = {
    at: BEGINS,
    kind: "cut",
    from: HOME,
    to: chance.pick([FAR, NEAR]),
    for: chance.between(100, 500),
  };
  return {
    regions: REGIONS.map((region) => regionOf(region, region === HOME ? 2 : 1, chance)),
    shields: [FAR, NEAR],
    objects: ["tagged", "tagged"],
    shardsApart: true,
    edgeCache: chance.is(0.2),
    lasts: 20_000,
    steps: inOrder([
      ...REGIONS.flatMap((region) => several(4, chance, 2_500, 6_000, region)),
      ...several(2, chance, BEGINS - 700, BEGINS - 250, HOME),
      ...(chance.is(0.7) ? [lost] : []),
      { ...writes(BEGINS), shard: chance.between(0, 1) },
      ...atHome(chance, BEGINS),
      ...several(chance.pick([4, 30]), chance, readFrom, readFrom + 3_000, HOME),
    ]),
  };
}

/** The family `routed-writes`. As `early-writes`, but each read also comes from Germany, whose route has other shields. */
export function routedWrites(chance: Chance): Partial<Plan> {
  const { steps: usual = [], ...plan } = earlyWrites(chance);
  // A shield misses the change, and its purge is late, because the report to the next region comes first.
  const missed: Step[] = [
    ...usual.filter(({ at }) => at < BEGINS - 200),
    { at: BEGINS, kind: "cut", from: HOME, to: FAR, for: 500 },
    { at: BEGINS, kind: "stop", region: NEXT, for: 12_000 },
    writes(BEGINS),
    ...several(2, chance, BEGINS + 7_500, BEGINS + 10_000, HOME),
  ];
  const steps = chance.is(0.3) ? missed : usual;
  const german = steps.flatMap((step) => (step.kind === "request" ? [{ ...step, country: "DE" }] : []));
  const germanShields = chance.pick<RegionId[]>([[NEAR, HOME], [NEXT, NEAR], [NEAR, FAR], [HOME]]);
  return { ...plan, germanShields, steps: inOrder([...steps, ...german]) };
}
