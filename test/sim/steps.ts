// The parts from which families make their runs: two regions, clocks as far apart as allowed, and steps at given times.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Scope } from "../../control-plane/purge/event.ts";
import type { Chance } from "./chance.ts";
import { type Clock, MAX_DRIFT, type RegionPlan, type Step } from "./plan.ts";

/** The region with the faults, and the other one. */
export const NEAR: RegionId = "enam";
export const FAR: RegionId = "weur";
/** When the faults begin: by then hubs know each other, and the objects are stored. */
export const BEGINS = 7_000;

/**
 * Clocks as far apart as allowed: those that decide when a purge is complete are fast, those that measure a lease are
 * slow.
 */
export function regionOf(region: RegionId, shards: number, chance: Chance): RegionPlan {
  const clock = (drift: number): Clock => ({ skew: chance.between(-2_000, 2_000), drift: drift * MAX_DRIFT });
  return { region, shards, clocks: { hub: clock(1), shards: clock(-1), edge: clock(-1) } };
}

export const requestAt = (at: number, region: RegionId = NEAR): Extract<Step, { kind: "request" }> => ({
  at: Math.max(0, at),
  kind: "request",
  region,
  object: 0,
  language: "en",
  demands: false,
  leavesAfter: undefined,
});

export const several = (count: number, chance: Chance, from: number, to: number, region?: RegionId): Step[] =>
  Array.from({ length: count }, () => requestAt(chance.between(from, to), region));

const SCOPES: readonly Scope[] = [
  { kind: "everything" },
  { kind: "url", url: "http://site.test/a/0" },
  { kind: "tag", tag: "object-0" },
];

export const NOTHING_HERE: readonly Scope[] = [{ kind: "tag", tag: "unrelated" }];

export const purges = (at: number, region: RegionId, chance: Chance): Extract<Step, { kind: "purge" }> => ({
  at,
  kind: "purge",
  region,
  object: 0,
  scopes: [chance.pick(SCOPES)],
  severity: "hard",
  key: undefined,
  waits: "complete",
});

/** Two regions that do not reach each other for a while. */
export const apart = (one: RegionId, other: RegionId, from: number, to: number): Step[] =>
  to <= from
    ? []
    : [
        { at: from, kind: "cut", from: one, to: other, for: to - from },
        { at: from, kind: "cut", from: other, to: one, for: to - from },
      ];

export const inOrder = (steps: readonly Step[]): readonly Step[] => [...steps].sort((one, other) => one.at - other.at);
