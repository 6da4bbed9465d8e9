// Families with several regions that do not reach each other, in groups that change. Meanwhile hubs lose their logs, or
// a deploy adds or removes regions (families.ts).

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { majorityOf } from "../../control-plane/membership/majority.ts";
import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { apart, BEGINS, FAR, inOrder, NEAR, purges, regionOf, several } from "./steps.ts";

/** The regions of runs with several; the first two have the shields. */
const ALL: readonly RegionId[] = [FAR, NEAR, "apac", "sam", "eeur"];

/** A run of these regions, in which a purge can be complete without a region that is cut off. */
const partitioned = (chance: Chance, names: readonly RegionId[], until: number): Partial<Plan> => ({
  lasts: until + 10_000,
  regions: names.map((region) => regionOf(region, 1, chance)),
  shields: [chance.pick(names)],
  whenCutOff: chance.pick(["revalidate", "refuse"]),
  objects: ["tagged"],
});

/** Regions form other groups every few seconds. Meanwhile there are purges, and requests everywhere. */
function unrest(chance: Chance, names: readonly RegionId[], until: number): Step[] {
  const steps: Step[] = [];
  for (let at = 5_000; at < until;) {
    const ends = Math.min(until, at + chance.pick([500, 3_000, 10_000, 30_000]));
    const groups = names.map(() => chance.between(0, 1));
    for (const [index, one] of names.entries()) {
      for (const [other, name] of names.entries()) {
        if (other > index && groups[other] !== groups[index]) steps.push(...apart(one, name, at, ends));
      }
    }
    if (chance.is(0.5)) steps.push(purges(chance.between(at, ends), chance.pick(names), chance));
    at = ends;
  }
  const requests = names.flatMap((region) => several(Math.round(until / 1_500), chance, 2_500, until, region));
  return [...steps, ...requests];
}

export const PARTITIONS = {
  partitions: (chance) => {
    const names = ALL.slice(0, chance.between(2, 5));
    const until = chance.pick([30_000, 60_000]);
    return {
      ...partitioned(chance, names, until),
      steps: inOrder([
        ...unrest(chance, names, until),
        ...Array.from({ length: chance.between(0, 3) }, (): Step => {
          const kind = chance.pick(["lose-disk", "lose-disk", "crash-hub"] as const);
          return { at: chance.between(5_000, until), kind, region: chance.pick(names), for: chance.between(50, 3_000) };
        }),
      ]),
    };
  },

  "other-regions": (chance) => {
    const names = ALL.slice(0, chance.between(2, 5));
    const some = names.slice(0, chance.between(1, names.length - 1));
    const [before, after] = chance.pick([
      [some, names],
      [names, some],
    ]);
    const until = 60_000;
    const at = chance.between(BEGINS, 20_000);
    // If most regions are removed, the others cannot wait for a majority. Such a deploy has to reach all of them soon.
    const removesMost = before === names && some.length < majorityOf(names.length);
    // So does one whose new regions are a majority: they do not know that there were others (docs/reference/consistency.md).
    const addsMost = before === some && names.length - some.length >= majorityOf(names.length);
    const within = removesMost || addsMost ? 5_000 : chance.pick([300, 5_000, 30_000]);
    const reached = names.map((region) => ({ region, after: chance.is(0.5) ? 0 : within }));
    const [first, last] = [reached.filter((one) => one.after === 0), reached.filter((one) => one.after > 0)];
    const isSplit = chance.is(0.6);
    return {
      ...partitioned(chance, names, until),
      configured: before,
      shields: [FAR],
      steps: inOrder([
        ...(isSplit
          ? [
              ...first.flatMap((one) => last.flatMap((other) => apart(one.region, other.region, at, until))),
              ...names.map((region) => purges(at + chance.between(-50, 6_000), region, chance)),
              ...names.flatMap((region) => several(30, chance, 2_500, until, region)),
            ]
          : unrest(chance, names, until)),
        ...reached.map(
          (one): Step => ({
            at: at + one.after + chance.between(0, 300),
            kind: "configure",
            region: one.region,
            regions: after,
          }),
        ),
      ]),
    };
  },

  "half-deployed": (chance) => {
    const [purging, one, other, between, removed] = ALL as [RegionId, RegionId, RegionId, RegionId, RegionId];
    const until = 50_000;
    const [reached, after] = chance.pick([
      [
        [one, other],
        [purging, one, other],
      ],
      [
        [one, other, between],
        [purging, one, other, between],
      ],
    ]);
    return {
      ...partitioned(chance, ALL, until),
      configured: ALL,
      shields: [one],
      steps: inOrder([
        ...[one, other].flatMap((region) => several(3, chance, 2_500, 6_000, region)),
        ...[purging, removed].flatMap((far) =>
          [one, other].flatMap((region) => apart(far, region, BEGINS - 20, until)),
        ),
        // One of the reached hubs meets those first, and then the others.
        ...[purging, removed].flatMap((region) => apart(between, region, BEGINS - 20, BEGINS + 3_000)),
        ...[one, other].flatMap((region) => apart(between, region, BEGINS + 3_000, until)),
        ...reached.map((region): Step => ({ at: BEGINS, kind: "configure", region, regions: after })),
        ...[one, other].flatMap((region) => several(4, chance, BEGINS + 100, BEGINS + 2_900, region)),
        purges(BEGINS + 3_000 + chance.between(10, 1_000), purging, chance),
        ...[one, other].flatMap((region) => several(30, chance, BEGINS + 3_000, until, region)),
      ]),
    };
  },
} satisfies Record<string, (chance: Chance) => Partial<Plan>>;
