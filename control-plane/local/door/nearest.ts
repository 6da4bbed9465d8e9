// Places a client of the local front door, and orders the regions as anycast would for it: the live, undrained region
// at the least emulated distance first, then the others. Residency and preferences are the edge's decision: like the
// network that it emulates, the front door has no routes.

import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { parseIpAddress } from "../../../config/runtime/geo/ip-address.ts";
import { parseMeridianFrom } from "../../../config/runtime/geo/meridian-from.ts";
import { type Coordinates, REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";

/** A region as the front door sees it when it chooses where to send a client. */
export interface Door {
  readonly region: RegionId;
  readonly place: Coordinates;
  readonly state: "live" | "drained" | "down";
}

/**
 * The regions to try for a client at `place`, nearest first. Drained ones come last, since a drained region still
 * serves clients when no other does; regions that are down are left out. Equal distances follow the fixed order of
 * regions.
 */
export function nearestFirst(place: Coordinates, doors: readonly Door[]): Door[] {
  const rank = (door: Door): number => (door.state === "drained" ? 1 : 0);
  return doors
    .filter((door) => door.state !== "down")
    .sort(
      (a, b) =>
        rank(a) - rank(b) ||
        roundTrip(place, a.place) - roundTrip(place, b.place) ||
        REGION_IDS.indexOf(a.region) - REGION_IDS.indexOf(b.region),
    );
}

/** The geographic data for placing a client. */
export interface Atlas {
  /** A country's representative place (ISO 3166 code, capitals), if known. */
  readonly country: (code: string) => Coordinates | undefined;
  /** An address's place, if known: its own, or its country's. Called only for public addresses. */
  readonly address: (address: string) => Coordinates | undefined;
  /** The location of clients that name none: that of the run's first region. */
  readonly home: Coordinates;
}

/**
 * A client's location, and how it was found. `unknown`: its `Meridian-From` header was unusable, so it is placed at the
 * run's first region.
 */
export interface ClientPlace {
  readonly kind: "country" | "address" | "coordinates" | "home" | "unknown";
  readonly place: Coordinates;
}

/**
 * Locates a client by its `Meridian-From` header: a country, an address or `lat,long`. If the header is missing,
 * invalid or names an unknown place, the client is at `atlas.home`. Only the edge may refuse a bad header.
 */
export function placeClient(header: string | undefined, atlas: Atlas): ClientPlace {
  if (header === undefined || header.trim() === "") return { kind: "home", place: atlas.home };
  const from = parseMeridianFrom(header);
  switch (from.kind) {
    case "coordinates":
      return { kind: "coordinates", place: from.coordinates };
    case "country":
      return found("country", atlas.country(from.country), atlas);
    case "address": {
      const lookup = parseIpAddress(from.address)?.lookup;
      return found("address", lookup === undefined ? undefined : atlas.address(lookup), atlas);
    }
    case "invalid":
      return { kind: "unknown", place: atlas.home };
  }
}

const found = (kind: "country" | "address", place: Coordinates | undefined, atlas: Atlas): ClientPlace =>
  place === undefined ? { kind: "unknown", place: atlas.home } : { kind, place };
