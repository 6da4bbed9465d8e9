// Runs on a route with `sameForAll`. The owner's word is right, wrong, or switched by deployments while crowds arrive.

import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt } from "./steps.ts";
import { dataCentres } from "./stored-copies.ts";
import { VISITORS, type VisitorKind } from "./visitors.ts";

const REGIONS = [NEAR, FAR] as const;
const ROUND_MILLIS = 5_000;
/** A reload costs a request of its own. */
const KINDS: readonly VisitorKind[] = [...VISITORS.filter((kind) => kind !== "reload"), "member", "session-image"];

const crowd = (chance: Chance, at: number, size: number): Step[] =>
  Array.from({ length: size }, () => ({
    ...requestAt(at + chance.between(0, 150), chance.pick(REGIONS)),
    visitor: chance.pick(KINDS),
  }));

/** A campaign's visitor is a scout, and so may cost a request of its own. The other runs have such visitors. */
const withoutCampaign = (step: Step): Step =>
  step.kind === "request" && step.visitor === "campaign" ? { ...step, visitor: "new" } : step;

/** Whatever else its visitors send, a page costs one request, and one more after a purge. */
const rightWord = (chance: Chance): Partial<Plan> => ({
  isCalm: true,
  answersAll: true,
  objects: ["tagged"],
  maxFetches: { all: 2 },
  steps: [...crowd(chance, 2_000, 12), purges(BEGINS, NEAR, chance), ...crowd(chance, BEGINS + 5_000, 12)].map(
    withoutCampaign,
  ),
});

const wrongWord = (chance: Chance): Partial<Plan> => ({
  ...dataCentres(chance),
  objects: [chance.pick(["private", "guest", "members", "by-cookie", "club", "shop", "declared-shop", "fickle"])],
  steps: [
    purges(BEGINS, NEAR, chance),
    ...Array.from({ length: 15 }, (_, index) => crowd(chance, 2_000 + 900 * index, 4)).flat(),
  ],
});

/** Each deployment reaches the edges and the shards of both regions in any order. */
function switchedWord(chance: Chance): Partial<Plan> {
  const { steps = [], ...plan } = wrongWord(chance);
  const deployments = [false, true, false].flatMap((sameForAll, round) =>
    REGIONS.flatMap((region) =>
      (["edges", "shards"] as const).map((to): Step => {
        const at = round * ROUND_MILLIS + chance.between(0, ROUND_MILLIS - 1);
        return { at, kind: "deploy-key", region, to, headers: [], sameForAll };
      }),
    ),
  );
  return { ...plan, steps: [...steps, ...deployments] };
}

/** The family `same-for-all`. */
export function sameForAll(chance: Chance): Partial<Plan> {
  const { steps = [], ...plan } = chance.pick([rightWord, wrongWord, switchedWord])(chance);
  return { ...plan, sameForAll: true, steps: inOrder(steps) };
}
