// The families in which shards have the production client of the origin and six connections (origin-client.ts). Slow
// requests for other URLs take those connections, so shards hand requests over to their edges.
// In the calm families each region has one shard, so all requests meet there.

import { Chance } from "./chance.ts";
import type { ObjectKind } from "./origin.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, regionOf, requestAt, several } from "./steps.ts";

/** A separate random stream. */
const SLOW = 11_000_003;

const calm = (chance: Chance): Partial<Plan> => ({
  isCalm: true,
  regions: [regionOf(FAR, 1, chance), regionOf(NEAR, 1, chance)],
});

interface SlowPages {
  readonly count: number;
  readonly takes: number;
  /** When each is requested. */
  readonly at: () => number;
}

/** `objects` and some slow ones, private or cacheable, with one request for each of those. A program's request is a fill. */
function withSlowPages(objects: readonly ObjectKind[], { count, takes, at }: SlowPages, chance: Chance) {
  const kinds = chance.pick<readonly ObjectKind[]>([["private"], ["tagged"], ["private", "tagged"]]);
  const regions = chance.pick([[NEAR], [FAR], [NEAR, FAR]]);
  const slow = Array.from({ length: count }, () => chance.pick(kinds));
  const steps = slow.map(
    (kind, index): Step => ({
      ...requestAt(at(), chance.pick(regions)),
      object: objects.length + index,
      visitor: chance.pick(kind === "private" ? ["token", "analytics"] : ["program", "program", "analytics"]),
    }),
  );
  return { objects: [...objects, ...slow], slowPages: { from: objects.length, takes }, steps };
}

/** A crowd on a cold page costs two requests behind slow ones, and nobody waits for those. */
function coldCrowd(chance: Chance): Partial<Plan> {
  const takes = chance.pick([1_500, 12_000, 30_000]);
  const slow = withSlowPages(["tagged"], { count: 8, takes, at: () => BEGINS - chance.between(0, 1_000) }, chance);
  const within = chance.pick([5, 150, 1_000]);
  const crowd = Array.from({ length: 12 }, () =>
    requestAt(BEGINS + chance.between(0, within), chance.pick([NEAR, FAR])),
  );
  return {
    ...calm(chance),
    ...slow,
    limiter: {},
    answersAll: true,
    maxFetches: { firstObject: 2 },
    maxDelay: 3_000,
    lasts: BEGINS + takes + 5_000,
    steps: inOrder([...slow.steps, ...crowd]),
  };
}

/** Each slow page has two visitors. Their fills may then take the last connection too, unless all are private. */
function slowCrowds(chance: Chance): Partial<Plan> {
  const { steps = [], maxFetches, maxDelay: _, ...plan } = coldCrowd(chance);
  const others = steps
    .filter((step) => step.kind === "request" && step.object > 0)
    .map((step) => ({ ...step, at: step.at + chance.between(0, 300) }));
  const arePrivate = plan.objects?.slice(1).every((kind) => kind === "private");
  return { ...plan, ...(arePrivate && { maxFetches }), steps: inOrder([...steps, ...others]) };
}

/** A stored page has expired, and the origin responds with errors. Its visitors still get the stale page, and soon. */
function stalePage(chance: Chance): Partial<Plan> {
  const expiredAt = BEGINS + 5_000;
  const slow = withSlowPages(
    ["brief"],
    { count: 8, takes: 30_000, at: () => BEGINS - chance.between(0, 1_000) },
    chance,
  );
  const visits = [NEAR, FAR].flatMap((region) => [
    requestAt(2_000, region),
    requestAt(3_500, region),
    ...several(3, chance, expiredAt, expiredAt + 6_000, region),
  ]);
  const errors = { at: expiredAt - 1, kind: "origin-errs", for: 8_000 } as const;
  return {
    ...calm(chance),
    ...slow,
    limiter: {},
    encodes: false,
    maxDelay: 3_000,
    steps: inOrder([...slow.steps, errors, ...visits]),
  };
}

/** The family `scarce-connections`. */
export const scarceConnections = (chance: Chance): Partial<Plan> =>
  chance.pick([coldCrowd, coldCrowd, coldCrowd, slowCrowds, stalePage])(chance);

/** The family `full-limiters`: more slow requests than `maxConcurrent` and its queue hold, or an origin whose breaker opens. */
export function fullLimiters(chance: Chance): Partial<Plan> {
  const fails = chance.is(0.4);
  const at = (): number => BEGINS + chance.between(0, 4_000);
  const slow = withSlowPages(["tagged"], { count: 14, takes: chance.pick([1_500, 7_000]), at }, chance);
  const failure: Step[] = fails ? [{ at: BEGINS + chance.between(0, 1_000), kind: "origin-fails", for: 2_000 }] : [];
  return {
    ...calm(chance),
    ...slow,
    // The origin's client repeats a request whose connection was refused.
    isCalm: !fails,
    limiter: { maxConcurrent: chance.between(3, 7), maxQueued: chance.pick([2, 100]), breakerFailures: 2 },
    lasts: 60_000,
    steps: inOrder([...slow.steps, ...failure]),
  };
}

/** The family `scarce-mixed`: a mixed plan, with all its purges and faults, behind slow requests. */
export function withScarceConnections(plan: Plan): Plan {
  const chance = new Chance(plan.seed + SLOW);
  const pages = { count: 8, takes: chance.pick([6_000, 16_000]), at: () => chance.between(1_000, 4_000) };
  const slow = withSlowPages(plan.objects, pages, chance);
  const limiter = chance.is(0.3) ? { maxConcurrent: 8, maxQueued: 100 } : {};
  return { ...plan, ...slow, limiter, steps: inOrder([...plan.steps, ...slow.steps]) };
}
