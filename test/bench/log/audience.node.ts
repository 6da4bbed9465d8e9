// Where a log's visitors are: worldwide, mostly near some place, or in the countries of their addresses. Addresses are
// looked up in the installed list of countries, and never leave the process.

import { fileURLToPath } from "node:url";
import { countryPlace } from "../../../config/runtime/geo/country-places.ts";
import { dataCentres, nearestDataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { greatCircle } from "../../../config/runtime/geo/distance.ts";
import { parseIpAddress } from "../../../config/runtime/geo/ip-address.ts";
import { openGeoDatabase } from "../../../control-plane/local/door/geo-database.node.ts";
import type { Chance } from "../../sim/chance.ts";
import { coordinatesOf } from "./places.ts";

/** The visitors of a site. */
export interface Audience {
  /** Completes "Visitors are". */
  readonly description: string;
  /** The data centre of a client's next visit. */
  readonly dataCentreOf: (client: string, chance: Chance) => string;
}

/** The busiest ones appear twice. */
const WORLD: readonly string[] =
  "IAD IAD EWR ORD ATL DFW LAX SJC SEA YYZ LHR LHR FRA FRA AMS CDG MAD MXP WAW ARN BOM BOM SIN CGK NRT HKG SYD GRU QRO JNB".split(
    " ",
  );

/** The percentage of a national site's visits that come from its own country. */
export const HOME_PERCENT = 85;
/** This radius stands for a country, because the table of data centres has no countries. */
export const HOME_KILOMETRES = 500;

/** A third of the visits each are from North America and from Europe. */
export const WORLDWIDE: Audience = { description: "worldwide", dataCentreOf: (_, chance) => chance.pick(WORLD) };

/** Most visits are at these data centres, and the others are worldwide. */
export const mostlyAt = (home: readonly string[]): Audience => ({
  description: `at ${[...new Set(home)].join(", ")} (${HOME_PERCENT} % of visits) or worldwide`,
  dataCentreOf: (_, chance) => chance.pick(chance.is(HOME_PERCENT / 100) ? home : WORLD),
});

/** Most visits are within `HOME_KILOMETRES` of a data centre or a region. */
export function mostlyNear(name: string): Audience {
  const centre = coordinatesOf(name);
  const near = [...dataCentres().values()].filter(({ place }) => greatCircle(centre, place) <= HOME_KILOMETRES);
  return mostlyAt((near.length > 0 ? near : [nearestDataCentre(centre)]).map(({ code }) => code));
}

/** Each country has one data centre. Host names and private addresses are worldwide. */
export async function byAddresses(): Promise<Audience> {
  const list = import.meta.resolve("@ip-location-db/geo-whois-asn-country-mmdb/geo-whois-asn-country.mmdb");
  const recordOf = await openGeoDatabase(fileURLToPath(list));
  return {
    description: "at one data centre for each address's country, or worldwide if that is unknown",
    dataCentreOf(client, chance) {
      const address = parseIpAddress(client);
      const country = address && countryPlace(recordOf(address.text).country ?? "");
      return country ? nearestDataCentre(country.coordinates).code : chance.pick(WORLD);
    },
  };
}
