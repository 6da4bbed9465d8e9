// Assigns origins to *ways*. A way is one service binding, with a link from each region. A run that reloads its files
// has spare ways, so that a new or moved origin needs no restart. Invariant: a way that has led to an origin never
// leads elsewhere, because the runtime keeps its connections.

import { isDeepStrictEqual } from "node:util";
import type { Coordinates, RegionId } from "../../../config/runtime/geo/regions.ts";
import { originBinding } from "../../../config/schema/origin-binding.ts";
import { originGroup } from "../../../config/schema/origin-group.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { originAddress } from "../../site/origin-address.node.ts";
import { emulatedOrigin } from "../prepare/emulated-origin.ts";
import type { Link, LinkOptions } from "./link.node.ts";

interface OriginEnd {
  readonly name: string;
  readonly target: Omit<LinkOptions, "oneWay">;
}

export interface OriginWay {
  readonly binding: `ORIGIN_${string}`;
  readonly place: Coordinates;
  readonly links: Map<RegionId, Link>;
  /** The origin that this binding leads to; absent while the binding is spare. */
  end?: OriginEnd;
}

function endsOf(config: Config): { readonly end: OriginEnd; readonly place: Coordinates }[] {
  const sites = Object.keys(config.origins).map((name) => originGroup(name, config));
  return Object.entries(config.origins).map(([name, origin]) => {
    const reportsRefusal = sites.some((origins) => origins.length > 1 && origins.includes(name));
    const target = { ...originAddress(origin), reportsRefusal };
    return { end: { name, target }, place: emulatedOrigin(config, origin).place };
  });
}

/**
 * Plans a service binding for each origin, and `spares` unused bindings for origins that are added later. The spares
 * are spread over the present origins' locations.
 */
export function planWays(config: Config, spares: number): OriginWay[] {
  const used = endsOf(config).map((way) => ({ ...way, binding: originBinding(way.end.name), links: new Map() }));
  // The lower-case `spare` avoids collisions, since origins' bindings are all in upper case.
  const spare = Array.from({ length: spares }, (_, index): OriginWay => {
    const { place } = used[index % used.length] as OriginWay;
    return { binding: `ORIGIN_spare_${index}`, place, links: new Map() };
  });
  return [...used, ...spare];
}

/**
 * Assigns a service binding to each origin of `config`, by name. A new or moved origin takes an unused binding for its
 * location. Returns undefined if none is left.
 */
export function takeWays(ways: readonly OriginWay[], config: Config): ReadonlyMap<string, OriginWay> | undefined {
  const taken = new Map<string, OriginWay>();
  for (const { end, place } of endsOf(config)) {
    const there = ways.filter((way) => isDeepStrictEqual(way.place, place));
    const way = there.find((one) => JSON.stringify(one.end) === JSON.stringify(end)) ?? there.find((one) => !one.end);
    if (way === undefined) return undefined;
    way.end = end;
    for (const link of way.links.values()) link.leadTo(end.target);
    taken.set(end.name, way);
  }
  return taken;
}
