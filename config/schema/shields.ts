// The shield regions of an origin and their order: those in the configuration, then all others, nearest to the origin
// first. Every region computes the same list, so that each object has one shield. Only the first few serve other
// regions. A route's residency applies to shields as it does to shards, because they see the same responses.
// With `replicas`, only regions with the same nearest server shield each other.

import { roundTrip } from "../runtime/geo/distance.ts";
import type { RegionId } from "../runtime/geo/regions.ts";
import { memoizedFor } from "../runtime/memoized.ts";
import { nearestFirst } from "./origin-group.ts";
import { configuredShields, originPlace, regionPlace, regionsOf } from "./places.ts";
import type { Config, Origin } from "./schema.ts";

/**
 * How many shield regions an origin has unless `shield` lists more: one, and a spare. Each adds a message to every
 * invalidation by a POST, PUT or DELETE.
 */
const MIN_SHIELDS = 2;

type Places = Pick<Config, "regions" | "origins">;

/**
 * The shields through which region `own` may fetch, in order. If none responds, `own` contacts the origin itself.
 * **Decided: the list is short, and stays the same during outages**, because an invalidation by a POST, PUT or DELETE
 * must reach every shield (edge/changes/report-change.ts).
 */
export function shieldsBefore(
  own: RegionId,
  origin: Origin,
  config: Places,
  allowed?: readonly RegionId[],
): RegionId[] {
  const servers = origin.replicas && nearestServers(config)(origin);
  // mutant: one-shield-for-all-replicas, with origin
  const server = servers?.get(own) ?? origin;
  const max = Math.max(MIN_SHIELDS, configuredShields(server).length);
  const sharesServer = (region: RegionId): boolean => servers === undefined || servers.get(region) === server;
  const shields = shieldRegions(server, config, allowed).filter(sharesServer).slice(0, max);
  return shields.includes(own) ? shields.slice(0, shields.indexOf(own)) : shields;
}

/** The primary shield regions of an origin and of each of its replicas. Empty if it has no replicas. */
export function shieldsOfServers(origin: Origin, config: Places, allowed?: readonly RegionId[]): RegionId[] {
  if (origin.replicas === undefined) return [];
  return shieldRegions(origin, config, allowed).filter(
    (one) => shieldsBefore(one, origin, config, allowed).length === 0,
  );
}

/** For each region, the nearest of an origin and its replicas. */
const nearestServers = memoizedFor((config: Places) =>
  memoizedFor((primary: Origin): ReadonlyMap<RegionId, Origin> => {
    const name = Object.keys(config.origins).find((one) => config.origins[one] === primary) ?? "";
    const nearest = (region: RegionId): string => nearestFirst(name, config, regionPlace(config, region))[0] ?? name;
    return new Map(regionsOf(config).map((region) => [region, config.origins[nearest(region)] ?? primary]));
  }),
);

/**
 * Orders the regions that may contact the origin for region `own`: healthy shields, then `own`, then shields that
 * failed recently.
 */
export function shieldsByHealth(
  own: RegionId,
  origin: Origin,
  config: Places,
  unhealthy: ReadonlySet<RegionId>,
  allowed?: readonly RegionId[],
): RegionId[] {
  const shields = shieldsBefore(own, origin, config, allowed);
  return [
    ...shields.filter((shield) => !unhealthy.has(shield)),
    ...(allowed?.includes(own) === false ? [] : [own]),
    ...shields.filter((shield) => unhealthy.has(shield)),
  ];
}

/**
 * The regions that a fetch from region `own` tries: the first `attempts` of `shields`. If `own` is further down the
 * list, it replaces the last of them. So a region that is cut off from all others can still fetch from the origin.
 */
export function shieldsToTry(shields: readonly RegionId[], own: RegionId, attempts: number): readonly RegionId[] {
  const first = shields.slice(0, attempts);
  return first.includes(own) || !shields.includes(own) ? first : [...first.slice(0, -1), own];
}

/**
 * The origin's shield regions, best first; if `allowed` (a route's residency) is given, only those. Empty only if no
 * configured region is allowed. If the origin's place is unknown, the other regions follow in their fixed order.
 */
export function shieldRegions(
  origin: Origin,
  config: Pick<Config, "regions">,
  allowed?: readonly RegionId[],
): RegionId[] {
  return orderIn(config)(origin).filter((region) => allowed === undefined || allowed.includes(region));
}

/** Caches the order of each origin's shields: every fetch needs it, and a configuration is immutable. */
const orderIn = memoizedFor((config: Pick<Config, "regions">) =>
  memoizedFor((origin: Origin) => inOrder(origin, config)),
);

function inOrder(origin: Origin, config: Pick<Config, "regions">): readonly RegionId[] {
  const candidates = [...regionsOf(config)];
  const place = originPlace(config, origin);
  if (place !== undefined) {
    const trips = new Map(candidates.map((region) => [region, roundTrip(place, regionPlace(config, region))] as const));
    candidates.sort((a, b) => (trips.get(a) ?? 0) - (trips.get(b) ?? 0));
  }
  const configured = configuredShields(origin).filter((region) => candidates.includes(region));
  return [...new Set([...configured, ...candidates])];
}
