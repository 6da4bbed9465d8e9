// The seven continents by their two-letter codes, as in country-places.ts and Cloudflare's `request.cf.continent`. Four
// of the codes are also country codes (AF, AS, NA, SA), so the configuration distinguishes the two: see `preferenceOf`.

/** Africa, Antarctica, Asia, Europe, North America (with Central America and the Caribbean), Oceania, South America. */
export const CONTINENTS = ["AF", "AN", "AS", "EU", "NA", "OC", "SA"] as const;
export type Continent = (typeof CONTINENTS)[number];

export const isContinent = (text: string): text is Continent => (CONTINENTS as readonly string[]).includes(text);

/** The meaning of a key in a route's `prefer`. */
export type Preference =
  | { readonly kind: "continent"; readonly continent: Continent }
  | { readonly kind: "country"; readonly country: string };

/**
 * Parses a key of `prefer`. A code of both a continent and a country means the continent: `SA` is South America, and
 * `country:SA` is Saudi Arabia.
 */
export function preferenceOf(key: string): Preference {
  if (isContinent(key)) return { kind: "continent", continent: key };
  return { kind: "country", country: key.replace(/^country:/, "") };
}
