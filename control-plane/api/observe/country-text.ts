// How the dashboard and `meridian top` name a country, and the regions that served it.

import type { CountryTraffic } from "./traffic.ts";

const NAMES = new Intl.DisplayNames(["en"], { type: "region" });
/** How many regions fit into a table cell. */
const SHOWN_REGIONS = 2;

export const countryName = ({ country }: CountryTraffic): string =>
  country === "XX" ? "Unknown" : (NAMES.of(country) ?? country);

/**
 * Names the regions that served a country: `weur`, or `weur 80 %, eeur 20 %`. Returns `the edge` if none did, as for a
 * blocked country.
 */
export function servedBy({ regions }: CountryTraffic): string {
  if (regions.length <= 1) return regions[0]?.region ?? "the edge";
  const all = regions.reduce((sum, { requests }) => sum + requests, 0);
  const shares = regions.map(({ region, requests }) => `${region} ${Math.floor((100 * requests) / all) || "<1"} %`);
  return shares.slice(0, SHOWN_REGIONS).join(", ") + (shares.length > SHOWN_REGIONS ? ", …" : "");
}
