// An origin with two replicas that lag, and the families that use it (families.ts). The production code chooses the
// servers (edge/upstream/replicas.ts). Trying them in turn is imitated.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { UpstreamRequest, UpstreamResult } from "../../edge/tier/tier.ts";
import type { Chance } from "./chance.ts";
import { PRIMARY } from "./origin.ts";
import type { Plan, Step } from "./plan.ts";
import { ORIGIN_DOWN } from "./sent.ts";
import { BEGINS, inOrder, purges, regionOf, requestAt } from "./steps.ts";
import { ANONYMOUS, type VisitorKind } from "./visitors.ts";

export const REPLICAS = {
  eu: { url: "http://eu.test", place: "weur" },
  ap: { url: "http://ap.test", place: "apac" },
} as const;

/** Each region's nearest server. */
export const NEAREST: Partial<Record<RegionId, string>> = { enam: PRIMARY, weur: "eu", apac: "ap", oc: "ap" };
const REGIONS = Object.keys(NEAREST) as RegionId[];
const DISTANT = REGIONS.slice(1);

/** Imitates `fetchInTurn` in `edge/upstream/fetch-from-origin.worker.ts`. */
export const inTurn =
  (send: (request: UpstreamRequest, server: string) => Promise<UpstreamResult>) =>
  async (servers: readonly string[], request: UpstreamRequest): Promise<UpstreamResult> => {
    for (const server of servers) {
      const result = await send(request, server);
      if (result.kind === "response") return { ...result, origin: server };
    }
    return ORIGIN_DOWN;
  };

/** Requests in each region, within three seconds. */
const reads = (chance: Chance, from: number, visitors = ANONYMOUS, regions = REGIONS) =>
  [...regions, ...regions, ...regions].map((region) => ({
    ...requestAt(from + chance.between(0, 3_000), region),
    visitor: chance.pick(visitors),
  }));

const WITH_LOGINS: readonly VisitorKind[] = [...ANONYMOUS, "program", "reload", "session", "session", "token"];

const replicated = (chance: Chance, steps: readonly Step[], plan: Partial<Plan>): Partial<Plan> => ({
  regions: REGIONS.map((region) => regionOf(region, region === "apac" ? 2 : 1, chance)),
  shields: ["enam"],
  replicaLag: 8_000,
  ...plan,
  steps: inOrder(steps),
});

/**
 * A fault around `BEGINS`, and the visitors for whom the promises hold under it. While the primary is down, a logged-in
 * visitor gets a replica's page (docs/reference/consistency.md#replicas).
 */
function faultAt(chance: Chance, region: RegionId): { faults: Step[]; visitors: readonly VisitorKind[] } {
  const [before, after] = [BEGINS - chance.between(1, 300), BEGINS + chance.between(300, 2_500)];
  if (chance.is(0.15))
    return { faults: [{ at: before, kind: "server-fails", server: PRIMARY, for: 5_000 }], visitors: ANONYMOUS };
  const faults = chance.pick<Step[]>([
    [],
    [{ at: after, kind: "lose-isolate", region }],
    [{ at: after, kind: "evict-shard", region, shard: 0 }],
    [{ at: after, kind: "crash-hub", region, for: 10 }],
    [{ at: before, kind: "deafen", region, for: 9_000 }],
    [{ at: before, kind: chance.pick(["isolate", "stop", "drain"] as const), region, for: 4_000 }],
    [{ at: before, kind: "server-fails", server: chance.pick(Object.keys(REPLICAS)), for: 4_000 }],
    [{ at: after, kind: "shards", region, weights: [0, 0, 1], via: region }],
  ]);
  return { faults, visitors: WITH_LOGINS };
}

/** A purge of a page that the regions may have stored. */
function purged(chance: Chance): Partial<Plan> {
  const { faults, visitors } = faultAt(chance, chance.pick(DISTANT));
  const replicaLag = chance.pick([3_000, 8_000, 50_000]);
  const times = [2_500, BEGINS - 1_000, BEGINS + 2_500].filter(() => chance.is(0.5));
  const steps = [...times, BEGINS + replicaLag - 3_000].flatMap((from) => reads(chance, from, visitors));
  const purge = purges(BEGINS, chance.pick(REGIONS), chance);
  return replicated(chance, [...steps, ...faults, purge], { replicaLag, lasts: 15_000 + replicaLag });
}

/** A new page appears without a purge. */
const published = (chance: Chance): Partial<Plan> =>
  replicated(chance, [{ at: BEGINS, kind: "publish", object: 0 }, ...reads(chance, BEGINS + 1, WITH_LOGINS)], {
    objects: ["missing"],
  });

/** The replicas respond again when a purge and a write are over a minute old. */
function caughtUp(chance: Chance): Partial<Plan> {
  const write: Step = { at: BEGINS, kind: "change", region: chance.pick(REGIONS), object: 0, shard: 0 };
  const steps = [write, purges(BEGINS, "enam", chance), ...reads(chance, 80_000)];
  return replicated(chance, steps, { objects: ["tagged"], asksNearest: true, lasts: 90_000 });
}

/** The family `replica-purges`. */
export const replicaPurges = (chance: Chance): Partial<Plan> =>
  chance.pick([purged, purged, purged, purged, published, caughtUp])(chance);

/** The family `replica-writes`. A write changes a public page, and a private one that only the writer reads. */
export function replicaWrites(chance: Chance): Partial<Plan> {
  const region = chance.pick(DISTANT);
  const { faults, visitors } = faultAt(chance, chance.is(0.7) ? region : chance.pick(REGIONS));
  // A program keeps no cookies, so it needs the primary (docs/reference/consistency.md#replicas).
  const writer = visitors === ANONYMOUS ? "session" : chance.pick(["session", "new", "program"] as const);
  const own = [2_500, BEGINS, BEGINS + 5_000].flatMap((from) => reads(chance, from, [writer], [region]));
  const times = [2_500, BEGINS - 1_000].filter(() => chance.is(0.5));
  const steps: Step[] = [
    { at: BEGINS, kind: "change", region, object: 0, shard: 0, also: 1 },
    ...own.map((step) => ({ ...step, object: 1, isWriter: writer !== "program" })),
    ...[...times, BEGINS + 3_000].flatMap((from) => reads(chance, from, visitors)),
    ...faults,
  ];
  return replicated(chance, steps, { objects: ["tagged", "private"], bypassed: chance.pick([[], [1]]) });
}
