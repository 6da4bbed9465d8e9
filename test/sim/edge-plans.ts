// What every plan gets for the tier in the data centres: isolates, a store and the lengths of lists. Mixed runs also
// get pages, whose requests come close enough together to be served there.

import { Chance } from "./chance.ts";
import type { StorePlan } from "./data-centre.ts";
import type { ListsPlan, Plan, Step } from "./plan.ts";
import { inOrder } from "./steps.ts";
import { ANONYMOUS, VISITORS } from "./visitors.ts";

export const RELIABLE: StorePlan = { loss: 0, slow: 0, repetition: 0, resurrection: 0 };
export const UNRELIABLE: StorePlan = { loss: 0.1, slow: 0.2, repetition: 0.2, resurrection: 0.5 };

/** Separate random streams. */
const EDGES = 6_000_003;
const PAGES = 7_000_003;

export const shortLists = (chance: Chance): ListsPlan => ({
  recentScopes: chance.between(1, 3),
  listedChanges: chance.between(1, 3),
  copiedUrls: chance.pick([1, 2, 100]),
  changedUrls: chance.pick([1, 100]),
});

/** The usual edges and lists, which a family may replace. */
export function edgesOf(seed: number): Pick<Plan, "edges" | "lists" | "coalesces"> {
  const chance = new Chance(seed + EDGES);
  const store = chance.pick([undefined, RELIABLE, UNRELIABLE, UNRELIABLE]);
  const edges = { isolates: chance.pick([1, 2, 2, 3]), churn: chance.pick([0, 0.15]), store };
  const lists = chance.is(0.4) ? { lists: shortLists(chance) } : {};
  return { edges, ...lists, coalesces: chance.is(0.4) };
}

/**
 * A mixed plan with bursts of requests before and after some of its purges, in one data centre each, which may use
 * another region meanwhile. Where nothing lies between a shield and the origin's latest version, its clients also
 * change objects.
 */
export function withPages(plan: Plan): Plan {
  if (!plan.edgeCache) return plan;
  const chance = new Chance(plan.seed + PAGES);
  const names = plan.regions.map(({ region }) => region);
  const hasChanges = plan.lag === 0 && !plan.otherCache;
  const purges = plan.steps.filter((step) => step.kind === "purge");
  const steps = purges.slice(0, 2).flatMap(({ at, object = 0 }): Step[] => {
    const region = chance.pick(names);
    const visitors = chance.pick([ANONYMOUS, ANONYMOUS, VISITORS]);
    const burst = (from: number): Step[] =>
      Array.from({ length: 4 }, () => ({
        at: Math.max(0, from + chance.between(0, 500)),
        kind: "request",
        region,
        object: chance.is(0.65) ? object : (object + 1) % plan.objects.length,
        visitor: chance.pick(visitors),
        language: chance.pick(["en", "en", "de"]),
        demands: chance.is(0.15),
        leavesAfter: chance.is(0.1) ? chance.between(0, 100) : undefined,
      }));
    const afterwards = at + chance.between(0, 2_500);
    const detour = { kind: "detour", region, to: chance.pick(names), for: chance.pick([500, 2_000]) } as const;
    return [
      ...[at - chance.between(1_500, 3_500), at - 600, afterwards].flatMap(burst),
      ...(chance.is(0.3) ? [{ ...detour, at: Math.max(0, at + chance.between(-1_500, 500)) }] : []),
      ...(hasChanges ? [{ at: afterwards, kind: "change", region, object, shard: 0 } as const] : []),
    ];
  });
  return { ...plan, steps: inOrder([...plan.steps, ...steps]) };
}
