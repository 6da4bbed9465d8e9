// All links of a run: one for each ordered pair of regions, and one from each region to each origin. Decides the target
// of each region's bindings. Without emulated distances, links delay nothing, but still signal a caller's abort to the
// far end (link.node.ts), and can be cut. An origin on another machine adds its real distance.

import type { Destinations } from "../../../config/rpc/emulated-edges.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { type Coordinates, isRegionId, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { millis } from "../../../config/runtime/units.ts";
import { regionPlace } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { type Cut, type Impairment, Link, type LinkOptions } from "./link.node.ts";
import { type OriginWay, planWays } from "./origin-ways.node.ts";

/** The end of a link: a region, or an origin by its name. */
export type LinkEnd = RegionId | `origin:${string}`;

/** A run's emulated network: its links, and for each region the local port of each service binding. */
export interface Cabling {
  readonly links: ReadonlyMap<string, Link>;
  readonly ways: readonly OriginWay[];
  readonly bindings: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /**
   * Tells each region's emulated data centres how to reach a service: which binding to call, and where the service is
   * located.
   */
  readonly destinations: Readonly<Record<string, Destinations>>;
}

export const linkName = (from: RegionId, to: LinkEnd): string => `${from}>${to}`;

/** The links of a run, to cut and heal them. Each method returns false if there is no such link. */
export class Cables {
  readonly links: ReadonlyMap<string, Link>;

  constructor(links: ReadonlyMap<string, Link>) {
    this.links = links;
  }

  cut(from: RegionId, to: string, how: Cut): boolean {
    return this.#change([`${from}>${to}`], (link) => link.cut(how));
  }

  impair(from: RegionId, to: string, impairment: Impairment): boolean {
    return this.#change([`${from}>${to}`], (link) => link.impair(impairment));
  }

  heal(from: RegionId, to: string): boolean {
    return this.#change([`${from}>${to}`], (link) => link.heal());
  }

  /** Cuts the links between a region and all others, in both directions. Clients and origins still reach it. */
  isolate(region: RegionId): boolean {
    return this.#change(this.#peersOf(region), (link) => link.cut());
  }

  /** Heals the links between a region and all others. */
  rejoin(region: RegionId): boolean {
    return this.#change(this.#peersOf(region), (link) => link.heal());
  }

  /** The targets of a region's cut links: regions, and origins as `origin:NAME`. */
  cutFrom(region: RegionId): string[] {
    const own = `${region}>`;
    const isCut = ({ state }: Link): boolean => state === "silent" || state === "reset";
    return [...this.links].flatMap(([name, link]) =>
      name.startsWith(own) && isCut(link) ? [name.slice(own.length)] : [],
    );
  }

  #peersOf(region: RegionId): string[] {
    return [...this.links.keys()].filter((name) => {
      const [from, to = ""] = name.split(">");
      return to === region || (from === region && isRegionId(to));
    });
  }

  #change(names: readonly string[], action: (link: Link) => void): boolean {
    const found = names.flatMap((name) => this.links.get(name) ?? []);
    for (const link of found) action(link);
    return found.length > 0;
  }
}

const peerBinding = (region: RegionId): string => `PEER_${region.toUpperCase()}`;

/** The placeholder target of a link that is kept for a future origin. Nothing calls it. */
const NOWHERE = { host: "127.0.0.1", port: 0 } as const;

/** Creates every link between `regions`, whose processes listen on `internalPorts`. */
export async function layLinks(
  config: Config,
  regions: readonly RegionId[],
  internalPorts: Readonly<Partial<Record<RegionId, number>>>,
  distances: "emulated" | "none",
  spareWays = 0,
): Promise<Cabling> {
  const links = new Map<string, Link>();
  const bindings: Record<string, Record<string, number>> = {};
  const destinations: Record<string, Destinations> = {};
  const ways = planWays(config, spareWays);
  for (const from of regions) {
    const here = regionPlace(config, from);
    const own: Record<string, number> = {};
    const leads = Object.fromEntries(["SHARD", "HUB", "METER"].map((binding) => [binding, { binding, place: here }]));
    const lay = async (binding: string, target: Omit<LinkOptions, "oneWay">, place: Coordinates) => {
      const isDelayed = distances === "emulated";
      const link = new Link({ ...target, oneWay: millis(isDelayed ? roundTrip(here, place) / 2 : 0) });
      own[binding] = await link.listen();
      if (isDelayed) own[`SHORT_${binding}`] = await link.listen("short");
      leads[binding] = { binding: `SHORT_${binding}`, place };
      return link;
    };
    for (const to of regions) {
      const port = internalPorts[to];
      if (to === from || port === undefined) continue;
      links.set(linkName(from, to), await lay(peerBinding(to), { host: "127.0.0.1", port }, regionPlace(config, to)));
    }
    for (const way of ways) {
      const link = await lay(way.binding, way.end?.target ?? NOWHERE, way.place);
      way.links.set(from, link);
      if (way.end !== undefined) links.set(linkName(from, `origin:${way.end.name}`), link);
    }
    bindings[from] = own;
    destinations[from] = distances === "none" ? {} : leads;
  }
  return { links, ways, bindings, destinations };
}
