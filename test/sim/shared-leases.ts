// A family in which one isolate stores a long lease, and others with other clocks serve copies under it. Meanwhile the
// object is purged, a client changes it, or another version of the configuration comes into force.

import { LIMITS } from "../../config/limits.ts";
import type { Chance } from "./chance.ts";
import { RELIABLE, UNRELIABLE } from "./edge-plans.ts";
import { MAX_DRIFT, type Plan, type Step } from "./plan.ts";
import { FAR, inOrder, NEAR, purges, regionOf, requestAt, several } from "./steps.ts";

const SECONDS = 20;
const SKEW = LIMITS.dataCentreSkewMillis;
/** By then, new logs no longer wait for leases of earlier ones, and the hubs know each other's claims. */
const LEASED_AT = 50_000;

/** Each further object is requested once, so its request reaches a shard and brings a lease. */
const leases = (at: number, object: number): Step => ({ ...requestAt(at), object });

const BEFORE: readonly Step[] = [
  ...[-12_000, -11_000, -10_000, -9_000].map((ago) => requestAt(LEASED_AT + ago)),
  ...[-8_000, -4_000, -1_500, -50].map((ago, index) => leases(LEASED_AT + ago, index + 1)),
];

/** The hub may have a shorter setting than the edges, so that nothing but the rules limits a shared lease. */
function purged(chance: Chance): Partial<Plan> {
  const permitted = chance.pick([2, 2, SECONDS]);
  const ends = LEASED_AT + (permitted * 1_000 + SKEW) / (1 - MAX_DRIFT);
  const purgedAt = LEASED_AT + chance.pick([100, 500]);
  const isRenewed = chance.is(0.4);
  return {
    edges: { isolates: 3, churn: chance.pick([0, 0.5, 1]), store: chance.pick([RELIABLE, UNRELIABLE]), skew: SKEW },
    steps: [
      ...[NEAR, FAR].map((region) => ({ at: 0, kind: "deploy-lease", region, seconds: permitted }) as const),
      purges(purgedAt, chance.pick([NEAR, FAR]), chance),
      ...(isRenewed ? [leases(ends + 2_500, 5)] : []),
      ...several(chance.between(1, 3), chance, ends + (chance.is(0.2) ? -3_000 : 3_000), ends + SKEW),
    ],
  };
}

/** Only a lease from the store could let a new isolate serve the page from before. */
const written = (chance: Chance): Partial<Plan> => ({
  edges: { isolates: 1, churn: 1, store: RELIABLE, skew: SKEW },
  keepsWrites: true,
  steps: [
    { at: LEASED_AT + 500, kind: "change", region: NEAR, object: 0, shard: 0 },
    ...several(2, chance, LEASED_AT + 3_000, LEASED_AT + 10_000),
  ],
});

/** New isolates begin with the compiled version, while those before them have stored leases under the next. */
function replaced(chance: Chance): Partial<Plan> {
  const replacedAt = LEASED_AT + SECONDS * 1_000 + 3 * SKEW;
  return {
    edges: { isolates: 1, churn: 1, store: RELIABLE, skew: SKEW },
    replacedAt,
    steps: [
      { at: LEASED_AT + 100, kind: "version", via: NEAR, bypassed: [], edgeLease: SECONDS },
      leases(replacedAt - 2_000, 5),
      ...several(2, chance, replacedAt + 1, replacedAt + 5_000),
    ],
  };
}

export function sharedLeases(chance: Chance): Partial<Plan> {
  const { steps = [], ...situation } = chance.pick([purged, purged, purged, written, replaced])(chance);
  return {
    regions: [regionOf(FAR, 1, chance), regionOf(NEAR, 1, chance)],
    shields: [NEAR],
    whenCutOff: "revalidate",
    edgeCache: true,
    edgeLease: SECONDS,
    holdsClocks: chance.is(0.3),
    objects: Array.from({ length: 6 }, () => "tagged"),
    lasts: LEASED_AT + SECONDS * 1_000 + 25_000,
    ...situation,
    steps: inOrder([...BEFORE, ...steps]),
  };
}
