// The family `warm-mixed`: a mixed plan, with all its purges and faults, on a route with `warmRegions`. Further visits
// come just before each purge, so that other regions fetch while it spreads.

import { Chances } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { inOrder, requestAt } from "./steps.ts";

export function withWarming(plan: Plan): Plan {
  const chance = new Chances(plan.seed).of("warming");
  const regions = plan.regions.map(({ region }) => region);
  const visits = plan.steps.flatMap((step): Step[] => {
    if (step.kind !== "purge") return [];
    const source = chance.pick(regions);
    const before = [1_200, chance.between(300, 900)].map((earlier) => requestAt(step.at - earlier, source));
    const after = regions.map((region) => requestAt(step.at + chance.between(0, 2_500), region));
    return [...before, ...after].map((visit) => ({ ...visit, object: step.object ?? 0 }));
  });
  // Few kinds of objects qualify.
  const objects = plan.objects.map((kind) => (chance.is(0.5) ? "tagged" : kind));
  return { ...plan, warmRegions: "all", objects, steps: inOrder([...plan.steps, ...visits]) };
}
