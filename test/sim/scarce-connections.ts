// The families in which shards have the production client of the origin (origin-client.ts) and a pool of
// connections (connections.ts). Slow requests for other URLs take a shard's own connections, so it needs fetchers.
// In the calm families each region has one shard, so all requests meet there.

import { SILENCE_MILLIS } from "../../origin/admission/adaptive-limit.ts";
import { Chance } from "./chance.ts";
import type { ObjectKind } from "./origin.ts";
import type { FetchersPlan, Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, regionOf, requestAt, several } from "./steps.ts";

/** A separate random stream. */
const SLOW = 11_000_003;
/** Enough for a scout, a fill and the starts of their fetchers. */
const MAX_DELAY = 3_000;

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
    maxDelay: MAX_DELAY,
    lasts: BEGINS + takes + 5_000,
    steps: inOrder([...slow.steps, ...crowd]),
  };
}

/** Each slow page has two visitors. The second waits for the first one's scout, and then for its own request. */
function slowCrowds(chance: Chance): Partial<Plan> {
  const { steps = [], ...plan } = coldCrowd(chance);
  const others = steps
    .filter((step) => step.kind === "request" && step.object > 0)
    .map((step) => ({ ...step, at: step.at + chance.between(0, 300) }));
  // An origin that has been silent gets fewer requests for a while (docs/reference/origins.md#overload).
  const takes = plan.slowPages?.takes ?? 0;
  const maxDelay = takes < SILENCE_MILLIS ? takes + MAX_DELAY : undefined;
  return { ...plan, maxDelay, steps: inOrder([...steps, ...others]) };
}

function faultyFetchers(chance: Chance): FetchersPlan {
  const share = (): number => chance.pick([0, 0.1, 0.5]);
  const older = Array.from({ length: 8 }, (_, index) => index + 1).filter(() => chance.is(0.3));
  return { older, refuses: share(), silent: share(), resets: share() };
}

/** Fetchers fail during a burst of new pages and forms. Everybody gets a response, and only a reset repeats a read. */
function failingFetchers(chance: Chance): Partial<Plan> {
  const lasts = chance.pick([100, 15_000]);
  const at = (): number => BEGINS + chance.between(0, lasts);
  const slow = withSlowPages(["tagged"], { count: 30, takes: chance.pick([300, 1_500]), at }, chance);
  const forms = Array.from(
    { length: 3 },
    (): Step => ({ at: at(), kind: "change", region: chance.pick([NEAR, FAR]), object: 0, shard: 0, isForm: true }),
  );
  const fetchers = faultyFetchers(chance);
  return {
    ...calm(chance),
    ...slow,
    isCalm: fetchers.resets === 0,
    limiter: {},
    fetchers,
    formsIn: chance.pick([NEAR, FAR]),
    answersAll: true,
    lasts: 60_000,
    steps: inOrder([...slow.steps, ...forms]),
  };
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
    maxDelay: MAX_DELAY,
    steps: inOrder([...slow.steps, errors, ...visits]),
  };
}

/** The family `scarce-connections`. */
export const scarceConnections = (chance: Chance): Partial<Plan> =>
  chance.pick([coldCrowd, slowCrowds, stalePage, failingFetchers, failingFetchers])(chance);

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

/**
 * The family `late-guests`: the origin slows down under the guests of one private page, and recovers. Their edges report
 * that, so they wait at the limiter meanwhile (edge/sharing/late-origins.ts). Each reaches the origin once.
 */
export function lateGuests(chance: Chance): Partial<Plan> {
  const rush = { from: BEGINS + 3_000, to: BEGINS + 13_000, takes: chance.pick([3_000, 5_000]) };
  const region = chance.pick([NEAR, FAR]);
  const guests = Array.from({ length: 80 }, (_, index) =>
    requestAt(BEGINS + 300 * index + chance.between(0, 100), region),
  );
  const plan = { objects: ["private"], rush, limiter: {}, answersAll: true, lasts: 45_000 } as const;
  return { ...calm(chance), ...plan, steps: guests };
}

/** The family `scarce-mixed`: a mixed plan, with all its purges and faults, behind slow requests. */
export function withScarceConnections(plan: Plan): Plan {
  const chance = new Chance(plan.seed + SLOW);
  const pages = { count: 8, takes: chance.pick([6_000, 16_000]), at: () => chance.between(1_000, 4_000) };
  const slow = withSlowPages(plan.objects, pages, chance);
  const limiter = chance.is(0.3) ? { maxConcurrent: 8, maxQueued: 100 } : {};
  const fetchers = chance.is(0.5) ? faultyFetchers(chance) : {};
  return { ...plan, ...slow, limiter, fetchers, steps: inOrder([...plan.steps, ...slow.steps]) };
}
