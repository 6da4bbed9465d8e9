// Calm runs in which only the origin's responses show that a shared one does not fit a visitor: the origin reads a cookie
// that no list has, or refuses the requests that no browser made.

import type { Chance } from "./chance.ts";
import type { LinkPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt } from "./steps.ts";
import { ANONYMOUS, type VisitorKind } from "./visitors.ts";

/** Three crowds of eight, most of them at one edge. */
const crowds = (chance: Chance, kinds: readonly VisitorKind[]): Step[] =>
  [5_000, BEGINS + 1_000, BEGINS + 3_500].flatMap((at) => {
    const within = chance.pick([5, 150, 1_000]);
    return Array.from({ length: 8 }, () => ({
      ...requestAt(at + chance.between(0, within), chance.pick([NEAR, NEAR, FAR])),
      visitor: chance.pick(kinds),
    }));
  });

/**
 * Three expired logins in a row make a cookie look harmless (docs/reference/caching.md). So either there are only two, or a member
 * has been in each region before them. Then it takes ten, and there are at most nine.
 */
function club(chance: Chance): Partial<Plan> {
  if (chance.is(0.5)) {
    const purge = chance.is(0.5) ? [purges(BEGINS, NEAR, chance)] : [];
    return { objects: ["club"], steps: [...crowds(chance, ["new", "lapsed", "lapsed", "member"]), ...purge] };
  }
  const first = [NEAR, FAR].map((region): Step => ({ ...requestAt(2_000, region), visitor: "member" }));
  const visits = crowds(chance, ["new", "expired", "expired", "member"]);
  const surplus = visits.filter((step) => step.kind === "request" && step.visitor === "expired").slice(9);
  return { objects: ["club"], steps: [...first, ...visits.filter((step) => !surplus.includes(step))] };
}

/** The origin says in `Vary` that the cookie matters. */
const byCookie = (chance: Chance): Partial<Plan> => ({
  objects: ["by-cookie"],
  steps: crowds(chance, ["new", "guest", "guest"]),
});

const picky = (chance: Chance): Partial<Plan> => ({
  objects: ["picky"],
  steps: [...crowds(chance, ANONYMOUS), purges(BEGINS, NEAR, chance)],
});

/** The family `evidence`. Over a long link, requests wait for each other at the edge. */
export function evidence(chance: Chance, links: LinkPlan): Partial<Plan> {
  const { steps = [], ...plan } = chance.pick([club, club, byCookie, picky])(chance);
  const edge = chance.pick([1, 100]);
  return {
    ...plan,
    isCalm: true,
    answersAll: edge === 1,
    coalesces: chance.is(0.7),
    edges: { isolates: 1, churn: 0 },
    links: { ...links, edge },
    steps: inOrder(steps),
  };
}
