// Calm runs, in which no message or node is lost: many visitors request one page, in both regions at once. So the
// origin's requests can be counted exactly, and a stored response must outlast every error of the origin.

import { AGREEING_VALUES } from "../../edge/sharing/comparisons.ts";
import type { Chance } from "./chance.ts";
import type { ObjectKind } from "./origin.ts";
import type { LinkPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt } from "./steps.ts";
import { ANONYMOUS, VISITORS, type VisitorKind } from "./visitors.ts";

type Visit = Extract<Step, { kind: "request" }> & { readonly visitor: VisitorKind };

const CALM = { isCalm: true, answersAll: true } as const;
/** When a second crowd arrives: a purge at `BEGINS` is complete by then. */
const LATER = BEGINS + 5_000;

/** Twelve visitors of these kinds, within a moment or within a second. */
function crowd(chance: Chance, at: number, kinds: readonly VisitorKind[]): Visit[] {
  const within = chance.pick([5, 150, 1_000]);
  return Array.from({ length: 12 }, () => ({
    ...requestAt(at + chance.between(0, within), chance.pick([NEAR, FAR])),
    visitor: chance.pick(kinds),
  }));
}

/** Two visitors in each region, from whom the region learns that the page is private. */
const FIRST_VISITS: readonly Step[] = [
  requestAt(2_000, NEAR),
  requestAt(3_200, NEAR),
  requestAt(4_400, FAR),
  requestAt(5_600, FAR),
];

/** Those who have no cookie that needs a comparison. */
const PLAIN = ANONYMOUS.filter((kind) => kind !== "guest");

/** Cacheable pages, and who needs a response of their own from each. */
const OUTSIDERS: readonly (readonly [ObjectKind, readonly VisitorKind[]])[] = [
  ["tagged", ["session"]],
  ["varied", ["session", "token"]],
  ["members", ["session", "token"]],
  ["by-cookie", ["session", "guest"]],
  ["guest", ["session", "new", "analytics", "campaign"]],
];

/** `Vary: Cookie` holds for analytics cookies too, although the origin reads none of them. */
const isBarredByVary = (object: ObjectKind, visitor: VisitorKind): boolean =>
  object === "by-cookie" && (visitor === "analytics" || visitor === "campaign");

/**
 * A cacheable page costs two origin requests, one for its refresh, and one for each visitor who cannot share it. Each
 * region compares the guests' cookie before and after the purge.
 */
function cacheable(chance: Chance): Partial<Plan> {
  const [object, outsiders] = chance.pick(OUTSIDERS);
  const sharers = (object === "guest" || chance.is(0.3) ? ANONYMOUS : PLAIN).filter(
    (kind) => !outsiders.includes(kind),
  );
  const comparisons = sharers.includes("guest") ? 2 * 2 * AGREEING_VALUES : 0;
  const kinds = chance.is(0.5) ? sharers : [...sharers, chance.pick(outsiders)];
  const visits = [...crowd(chance, 2_000, kinds), ...crowd(chance, LATER, kinds)];
  const purge = { ...purges(BEGINS, NEAR, chance), severity: chance.pick(["hard", "soft"] as const) };
  const unshared = visits.filter(({ visitor }) => outsiders.includes(visitor) || isBarredByVary(object, visitor));
  return {
    objects: [object],
    maxFetches: { all: 3 + comparisons + unshared.length },
    steps: [...visits, purge],
  };
}

/** Once a page is known to be private, its requests go from the edge. */
const staysPrivate = (chance: Chance): Partial<Plan> => ({
  objects: ["private"],
  maxFetches: { byShards: FIRST_VISITS.length },
  steps: [...FIRST_VISITS, ...crowd(chance, LATER, VISITORS)],
});

/** A private page becomes cacheable. A purge shows that, or else the response to one visitor in each region. */
function becomesCacheable(chance: Chance): Partial<Plan> {
  const isPurged = chance.is(0.5);
  const change: Step[] = isPurged
    ? [purges(BEGINS, NEAR, chance)]
    : [{ at: BEGINS, kind: "publish", object: 0 }, requestAt(BEGINS + 1, NEAR), requestAt(BEGINS + 1, FAR)];
  return {
    objects: ["fickle"],
    maxFetches: { all: FIRST_VISITS.length + (isPurged ? 2 : 3) },
    steps: [...FIRST_VISITS, ...change, ...crowd(chance, LATER, PLAIN)],
  };
}

/** Visitors of all kinds, on a page that treats them differently. */
const diverse = (chance: Chance): Partial<Plan> => ({
  objects: [chance.pick(["private", "guest", "members", "by-cookie", "brief", "fickle"])],
  steps: [
    // A fickle page is cacheable at first, and private after the purge.
    { at: 0, kind: "publish", object: 0 },
    ...crowd(chance, 2_000, VISITORS),
    purges(chance.pick([2_100, BEGINS]), NEAR, chance),
    ...crowd(chance, LATER, VISITORS),
  ],
});

/** The family `crowds`. */
export function crowds(chance: Chance): Partial<Plan> {
  const { steps = [], ...plan } = chance.pick([cacheable, cacheable, staysPrivate, becomesCacheable, diverse, diverse])(
    chance,
  );
  return { ...CALM, ...plan, steps: inOrder(steps) };
}

/** The family `outages`: the origin responds with errors while a stored page expires, is reloaded or is made stale. */
export const outages = (chance: Chance): Partial<Plan> => ({
  ...CALM,
  objects: [chance.pick(["brief", "tagged", "varied", "members"])],
  steps: inOrder([
    ...crowd(chance, 2_000, ANONYMOUS),
    { at: BEGINS, kind: "origin-errs", for: 12_000 },
    ...(chance.is(0.5) ? [{ ...purges(BEGINS, NEAR, chance), severity: "soft" as const }] : []),
    ...[BEGINS, LATER, LATER + 3_000].flatMap((at) => crowd(chance, at, VISITORS)),
  ]),
});

/**
 * The family `followers`. Clients of one isolate keep arriving for a cold page, and a change follows while it is fetched
 * or on its way to the edge. So it goes for several pages, one of which is purged meanwhile.
 */
export function followers(chance: Chance, links: LinkPlan): Partial<Plan> {
  const objects = ["tagged", "varied", chance.pick(["private", "guest"] as const), "members", "by-cookie"] as const;
  const edge = chance.pick([1, 1, 150]);
  const thinks = chance.pick([200, 1_500]);
  const steps = objects.flatMap((kind, object): Step[] => {
    const at = 3_000 + 2_000 * object;
    const during = (): number => at + chance.between(0, 1.5 * thinks);
    const other = kind === "members" && chance.is(0.5) ? "session-image" : chance.pick(VISITORS);
    const kinds = object < 2 ? (["analytics"] as const) : [chance.pick(ANONYMOUS), other];
    const visits = Array.from({ length: 8 }, () => ({
      ...requestAt(during()),
      object,
      visitor: chance.pick(kinds),
      language: chance.pick(["en", "en", "en", "de"] as const),
      demands: chance.is(0.1),
    }));
    const purge = object === 1 ? [{ ...purges(during(), NEAR, chance), waits: "accepted" as const }] : [];
    return [...visits, ...purge, { at: during(), kind: "change", region: NEAR, object, shard: 0 }];
  });
  return {
    coalesces: true,
    edges: { isolates: 1, churn: 0, store: undefined },
    shields: [NEAR],
    objects,
    edgeCache: true,
    links: { ...links, edge },
    thinks,
    // Over a long link, a body in several pieces may outlast its lease.
    answersAll: edge === 1,
    steps: inOrder(steps),
  };
}
