// Runs in which a deployment puts a customer's header into the key, or takes it out, and is then rolled back.

import type { Chance } from "./chance.ts";
import { OF_CLIENTS } from "./customers.ts";
import type { Plan, Step } from "./plan.ts";
import { FAR, inOrder, NEAR, requestAt } from "./steps.ts";
import { dataCentres } from "./stored-copies.ts";

const REGIONS = [NEAR, FAR] as const;
const ROUND_MILLIS = 5_000;

/**
 * The family `changed-keys`. Each deployment reaches the edges and the shards of both regions in any order, while crowds
 * of customers and guests request one page. The origin sends no `Vary`, so only the key keeps them apart.
 */
export function changedKeys(chance: Chance): Partial<Plan> {
  const field = chance.pick(OF_CLIENTS);
  const deployment = (headers: readonly string[], round: number): Step[] =>
    REGIONS.flatMap((region) =>
      (["edges", "shards"] as const).map((to): Step => {
        const at = round * ROUND_MILLIS + chance.between(0, ROUND_MILLIS - 1);
        return { at, kind: "deploy-key", region, to, headers };
      }),
    );
  const crowds = Array.from({ length: 30 }, (_, index): Step[] => {
    const region = chance.pick(REGIONS);
    return [0, 1, 2].map((after) => ({
      ...requestAt(2_000 + 450 * index + after, region),
      visitor: "program",
      customer: chance.pick([0, 0, 1, undefined]),
    }));
  });
  return {
    ...dataCentres(chance),
    edgeCache: chance.is(0.7),
    coalesces: true,
    objects: ["public-by-customer"],
    selector: { field, isDeclared: false },
    changesKey: true,
    steps: inOrder([...[[field], [], [field]].flatMap(deployment), ...crowds.flat()]),
  };
}
