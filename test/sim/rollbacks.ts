// Runs in which deployments of other files reach the hubs one after the other, between applied versions.

import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, regionOf } from "./steps.ts";

const REGIONS = [NEAR, FAR, "apac"] as const;
const ROUNDS = 6;
const ROUND_MILLIS = 20_000;

/**
 * The family `rollbacks`. Each round deploys one of three sets of files. The first hub that has them may apply a
 * version, while the others restart on old code or are down. In the end, the owner's last word must hold everywhere.
 */
export function rollbacks(chance: Chance): Partial<Plan> {
  const steps: Step[] = [];
  let [deployed, isApplied] = ["", false];
  for (let round = 0; round < ROUNDS; round++) {
    const at = BEGINS + round * ROUND_MILLIS;
    const [files, first, applies] = [chance.pick(["", "b", "c"]), chance.pick(REGIONS), chance.is(0.5)];
    steps.push({ at, kind: "deploy-files", region: first, files });
    if (applies) steps.push({ at: at + chance.between(1, 2_000), kind: "version", via: first, bypassed: [] });
    for (const region of REGIONS.filter((other) => other !== first)) {
      if (!applies) steps.push({ at: at + 900, kind: "expect-version", region, isApplied });
      steps.push({ at: at + chance.between(1_000, 3_000), kind: "crash-hub", region, for: chance.pick([10, 4_000]) });
      steps.push({ at: at + chance.between(1_000, 6_000), kind: "deploy-files", region, files });
    }
    isApplied = applies || (isApplied && files === deployed);
    deployed = files;
    for (const region of REGIONS) steps.push({ at: at + ROUND_MILLIS - 1, kind: "expect-version", region, isApplied });
  }
  return {
    regions: REGIONS.map((region) => regionOf(region, 1, chance)),
    lasts: BEGINS + ROUNDS * ROUND_MILLIS,
    steps: inOrder(steps),
  };
}
