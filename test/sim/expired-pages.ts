// The family `expired-pages`: pages get their lifetime from the route, and both tiers serve them while they refresh them.

import type { Chance } from "./chance.ts";
import { PAGE_TTL } from "./origin.ts";
import { mixed, type Plan, SAFETY_MILLIS, type Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt, several } from "./steps.ts";

/** The shield's region stores the page. The other one requests it late in its window, after an edit or a purge. */
function fromShield(chance: Chance): Partial<Plan> {
  const late = 4_000 + 1_000 * chance.between(PAGE_TTL.pageSeconds, PAGE_TTL.pageStaleSeconds + 3);
  const purge = {
    ...purges(late - chance.between(0, 1_500), FAR, chance),
    severity: chance.pick(["soft", "hard"] as const),
  };
  const change = chance.pick<Step>([purge, purge, { at: BEGINS, kind: "publish", object: 0 }]);
  return {
    objects: ["page"],
    shields: [FAR],
    answersAll: true,
    steps: inOrder([
      ...[2_000, 3_000, 4_000].map((at) => requestAt(at, FAR)),
      change,
      ...several(6, chance, late, late + chance.pick([100, 3_000]), NEAR),
    ]),
  };
}

/** Every fault of a mixed run, with further visits at which pages have expired. */
function amongFaults(chance: Chance): Partial<Plan> {
  const { seed: _seed, ...plan } = mixed(chance.between(1, 1_000_000_000));
  const visits = plan.regions.flatMap(({ region }) => several(4, chance, 1_500, SAFETY_MILLIS, region));
  const objects = plan.objects.map(() => "page" as const);
  return { ...plan, objects, steps: inOrder([...plan.steps, ...visits]) };
}

export const expiredPages = (chance: Chance): Partial<Plan> => chance.pick([fromShield, amongFaults])(chance);
