// Calm runs on a page that members get in another version, which is cacheable too. Their cookie is in no list, and other
// visitors have expired values of it. No member may get the guests' page, within the limits that docs/reference/caching.md states.
// And the origin gets no more requests than without a CDN, apart from a new URL's fill and its repetition.

import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { FAR, NEAR, requestAt } from "./steps.ts";
import type { VisitorKind } from "./visitors.ts";

type Case = Pick<Plan, "objects"> & { readonly visitors: readonly VisitorKind[] };

const times = (count: number, kind: VisitorKind): VisitorKind[] => Array.from({ length: count }, () => kind);

/** However many expired values come first, they clear nothing: bodies differ or are unknown, or `Vary` forbids it. */
const neverCleared = (chance: Chance): Case => ({
  objects: [chance.pick(["nonce-shop", "opaque-shop", "declared-shop"])],
  visitors: [...times(chance.between(0, 2), "new"), ...times(chance.between(3, 12), "expired"), "member", "member"],
});

/** After a member, nine expired values in a row are too few. */
const setBack = (chance: Chance): Case => ({
  objects: ["shop"],
  visitors: [
    ...times(chance.between(0, 2), "new"),
    ...times(chance.between(0, 2), "expired"),
    "member",
    ...times(chance.between(3, 9), "expired"),
    "member",
  ],
});

/** The family `comparisons`. Visitors come in turn, to the shield's region or to the other one. */
export function comparisons(chance: Chance): Partial<Plan> {
  const { objects, visitors } = chance.pick([neverCleared, neverCleared, setBack])(chance);
  const region = chance.pick([NEAR, FAR]);
  const steps = visitors.map((visitor, index): Step => ({ ...requestAt(2_000 + 2_500 * index, region), visitor }));
  return {
    objects,
    isCalm: true,
    answersAll: true,
    // Otherwise the lengths would show a difference.
    size: 300,
    maxFetches: { all: visitors.length + 2 },
    lasts: 5_000 + 2_500 * visitors.length,
    steps,
  };
}
