// A family in which the configuration changes while clients change objects: some objects bypass the cache under one
// version and are stored under the next, and back. Shards, isolates and hubs restart meanwhile, and objects are purged.

import { LIMITS } from "../../config/limits.ts";
import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, regionOf, requestAt } from "./steps.ts";

const OBJECTS = 3;
const LASTS = 60_000;

export function versionChanges(chance: Chance): Partial<Plan> {
  const steps: Step[] = [];
  const bypassed = chance.is(0.5) ? [0, 1, 2] : [];
  const anyObject = (): number => chance.between(0, OBJECTS - 1);
  const requests = (count: number, from: number, to: number, object: number): void => {
    for (let more = count; more > 0; more -= 1) steps.push({ ...requestAt(chance.between(from, to)), object } as Step);
  };
  for (let at = BEGINS; at < LASTS - 10_000; at += chance.pick([1_500, 4_000, 9_000, 13_000])) {
    const next = chance.is(0.3) ? bypassed : [0, 1, 2].filter(() => chance.is(0.4));
    const canary = chance.is(0.25) ? { trial: NEAR, for: chance.pick([3_000, 12_000]) } : {};
    steps.push({ at, kind: "version", via: chance.pick([NEAR, FAR]), bypassed: next, ...canary });
    const object = anyObject();
    requests(3, at, at + 9_000, object);
    for (const after of [chance.between(0, 8_000), chance.between(0, 13_000)]) {
      if (chance.is(0.3)) continue;
      steps.push({ at: at + after, kind: "change", region: NEAR, object, shard: chance.between(0, 1) });
      requests(2, at + after - 500, at + after + 300, object);
      requests(2, at + after + 300, at + after + 14_000, object);
    }
    const faultAt = at + chance.between(0, 8_000);
    if (chance.is(0.3)) steps.push({ at: faultAt, kind: "evict-shard", region: NEAR, shard: chance.between(0, 1) });
    if (chance.is(0.2)) steps.push({ at: faultAt, kind: "lose-isolate", region: NEAR });
    if (chance.is(0.2)) steps.push({ at: faultAt, kind: "crash-hub", region: chance.pick([NEAR, FAR]), for: 500 });
    if (chance.is(0.2)) steps.push({ at: faultAt, kind: "isolate", region: FAR, for: 3_000 });
    if (chance.is(0.2)) steps.push(purges(faultAt, chance.pick([NEAR, FAR]), chance));
  }
  return {
    regions: [regionOf(FAR, 1, chance), regionOf(NEAR, 2, chance)],
    shields: [NEAR],
    bypassed,
    shardsApart: chance.is(0.5),
    objects: Array.from({ length: OBJECTS }, () => "tagged"),
    links: { loss: 0, repetition: 0, delay: 5, hub: 1, hubSlow: 0, edge: 1, slow: 0, stragglers: 0 },
    lasts: LASTS,
    steps: inOrder(steps),
  };
}

/**
 * The family `first-after-version`. No fault occurs, and edges keep no copies. Their first requests after a new version
 * learn of it from a shard. If the version moves the origin, none of them may reach both addresses. An earlier request
 * may be in flight meanwhile, for a response that the origin makes for its client alone. If no request reaches a shard,
 * the edge must request the version when it has held its own for long enough.
 */
export function firstAfterVersion(chance: Chance): Partial<Plan> {
  const bypassesAll = chance.is(0.3);
  const replacedAt = BEGINS + 300 + (bypassesAll ? LIMITS.versionHeldMillis : 0);
  const visits = Array.from({ length: 6 }, () => ({
    ...requestAt(replacedAt + chance.between(1, 1_500), chance.pick([NEAR, FAR])),
    object: chance.between(0, OBJECTS - 1),
  }));
  const bypassed = [0, 1, 2].filter(() => chance.is(0.3));
  const inFlight = chance.is(0.5) ? [{ ...requestAt(BEGINS - chance.between(1, 30), FAR), object: 1 }] : [];
  return {
    isCalm: true,
    answersAll: true,
    replacedAt,
    bypassed: bypassesAll ? [0, 1, 2] : [],
    edgeCache: false,
    objects: ["tagged", "private", "private"],
    steps: inOrder([
      ...[NEAR, FAR].map((region) => requestAt(BEGINS - 500, region)),
      ...inFlight,
      { at: BEGINS, kind: "version", via: NEAR, bypassed, movesOrigin: chance.is(0.5) },
      ...visits,
    ]),
  };
}
