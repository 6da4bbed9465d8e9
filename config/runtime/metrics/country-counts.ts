// Requests by their visitors' country. The counts travel with the other metrics, and are stored in the rows of a
// meter's history. They are no metric, because a label would multiply the series.
// Invariant: the keys are the countries of the world and XX, so a table has about 250 entries at most.

import { countryPlace } from "../geo/country-places.ts";
import { excludedMember } from "./hit-ratio.ts";
import type { CountryCounts } from "./push-schemas.ts";

/** Counts by ISO 3166 country code. */
export type Countries = Readonly<Record<string, CountryCounts>>;

const UNKNOWN_COUNTRY = "XX";

/** Adds to a country's counts, in place. A code that names no country counts as `XX`. */
export function addCountry(sums: Map<string, CountryCounts>, code: string | undefined, added: CountryCounts): void {
  const isCountry = code !== undefined && (sums.has(code) || countryPlace(code) !== undefined);
  const key = isCountry ? code : UNKNOWN_COUNTRY;
  const known = sums.get(key);
  sums.set(key, {
    requests: (known?.requests ?? 0) + added.requests,
    hits: (known?.hits ?? 0) + added.hits,
    millis: (known?.millis ?? 0) + added.millis,
    atEdge: (known?.atEdge ?? 0) + added.atEdge,
    ...excludedMember((known?.excluded ?? 0) + (added.excluded ?? 0)),
  });
}

/** Adds up the country counts of several pushes, quarters of an hour or regions. A part may have none. */
export function sumCountries(parts: readonly { readonly countries?: Countries | undefined }[]): {
  readonly countries?: Countries;
} {
  const sums = new Map<string, CountryCounts>();
  for (const { countries = {} } of parts)
    for (const [code, counts] of Object.entries(countries)) addCountry(sums, code, counts);
  return sums.size === 0 ? {} : { countries: Object.fromEntries(sums) };
}
