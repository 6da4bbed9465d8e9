// The places to measure from, sent as `Meridian-From` (local mode only). It parses the user's list and has a default
// place per region; it never guesses coordinates: they come from the user, from the list below, or are absent.

import { parseMeridianFrom } from "../../config/runtime/geo/meridian-from.ts";
import { type Coordinates, isRegionId, type RegionId } from "../../config/runtime/geo/regions.ts";
import { cityHint, countryHint, countryName, countryNamed, countryOfCity, pointOfCity } from "../input/place-names.ts";
import { quoted } from "../lists/scopes.ts";
import { LATENCY_LIMITS } from "./limits.ts";

/** A place to measure from: its `Meridian-From` value, name, and coordinates if known. */
export interface ProbePlace {
  /** The value of `Meridian-From`: a country's code, an address, or `latitude,longitude`. Absent for "here". */
  readonly from?: string;
  readonly name: string;
  readonly place?: Coordinates;
  /** In a local run, the origin that serves the measured URL for this place, and the path if the route rewrites it. */
  readonly origin?: { readonly name: string; readonly path?: string | undefined };
}

/** The measuring machine as a place, for deployments that locate clients by their real address. */
export const HERE: ProbePlace = { name: "here" };

const city = (name: string, country: string, latitude: number, longitude: number): ProbePlace => ({
  name,
  from: `${latitude},${longitude} ${country}`,
  place: { latitude, longitude },
});

/**
 * For each region a large city some distance from its data centre: measuring next to the data centre would not
 * represent its clients.
 */
export const PLACE_OF_REGION: Readonly<Record<RegionId, ProbePlace>> = {
  wnam: city("Seattle", "US", 47.61, -122.33),
  enam: city("Toronto", "CA", 43.65, -79.38),
  sam: city("Buenos Aires", "AR", -34.6, -58.38),
  weur: city("London", "GB", 51.51, -0.13),
  eeur: city("Kyiv", "UA", 50.45, 30.52),
  apac: city("Sapporo", "JP", 43.06, 141.35),
  oc: city("Auckland", "NZ", -36.85, 174.76),
  afr: city("Nairobi", "KE", -1.29, 36.82),
  me: city("Mumbai", "IN", 19.08, 72.88),
  "apac-ne": city("Taipei", "TW", 25.03, 121.57),
  "apac-se": city("Jakarta", "ID", -6.21, 106.85),
};

export type PlaceList =
  | { readonly kind: "places"; readonly places: readonly ProbePlace[] }
  | { readonly kind: "invalid"; readonly detail: string };

const PART = /[+-]?\d+(?:\.\d+)?\s*,\s*[+-]?\d+(?:\.\d+)?|[^,;\s]+/g;

/** The number of words in the longest country name: South Georgia and South Sandwich Islands. */
const NAME_WORDS = 6;

/**
 * Reads `JP,New Zealand,203.0.113.7,35.68,139.69`: countries (ISO 3166-1 codes or names), IP addresses, and pairs of
 * latitude and longitude, separated by commas, semicolons or spaces. Two plain numbers in a row are one pair.
 * Repetitions are dropped. `countryForms` is passed to `whyNoPlace` for error messages.
 */
export function parsePlaces(text: string, countryForms?: string): PlaceList {
  const places = new Map<string, ProbePlace>();
  for (const part of partsOf(text)) {
    const place = parsePlace(part);
    if (!place) return { kind: "invalid", detail: whyNoPlace(part, countryForms) };
    places.set(place.from ?? "", place);
  }
  if (places.size === 0) return { kind: "invalid", detail: "give at least one place, for example JP,DE,BR" };
  if (places.size > LATENCY_LIMITS.latencyPlaces)
    return { kind: "invalid", detail: `at most ${LATENCY_LIMITS.latencyPlaces} places can be measured` };
  return { kind: "places", places: [...places.values()] };
}

/** Splits a list of places. A name of several words stays one part, and the longest matching name wins. */
function* partsOf(text: string): Iterable<string> {
  const words = [...text.matchAll(PART)];
  for (let at = 0; at < words.length;) {
    const start = words[at]?.index;
    const spans = words.slice(at, at + NAME_WORDS).map((last) => text.slice(start, last.index + last[0].length));
    const more = spans.findLastIndex((span, index) => index === 0 || (countryNamed(span) ?? countryOfCity(span)));
    yield spans[more] ?? "";
    at += more + 1;
  }
}

/**
 * The error message for a text that is not a place, with a hint. An option that takes only countries passes
 * `countryForms`, which says how to write one. The hint then suggests no coordinates.
 */
export function whyNoPlace(text: string, countryForms?: string): string {
  if (isRegionId(text)) return `${quoted(text)} is a region: ${regionHint(text, countryForms)}`;
  // Well-formed coordinates are refused only if they are out of range, as when latitude and longitude are swapped.
  const from = parseMeridianFrom(text);
  if (from.kind === "invalid" && /^l(?:at|ong)itude /.test(from.detail)) return `${quoted(text)}: ${from.detail}`;
  const hint = countryForms === undefined ? cityHint(text) : countryHint(text);
  const forms = countryForms ?? "a country (JP, Japan), an IP address, or latitude,longitude";
  return `${quoted(text)} is not a known place: ${hint ?? `give ${forms}`}`;
}

/**
 * A hint for a user who gave a region as a place. It suggests the country of the region's default city, or the city's
 * coordinates if another region serves that country.
 */
function regionHint(region: RegionId, countryForms: string | undefined): string {
  const { name } = PLACE_OF_REGION[region];
  const point = pointOfCity(name);
  if (point === undefined) return `give a country that it serves, such as ${countryOfCity(name)}`;
  return `give ${countryForms ?? `a point that it serves, such as ${point} (${name})`}`;
}

/** Converts one place to a value of `Meridian-From`; undefined if `text` is not a place. `XX` is an unknown country. */
export function clientPlace(text: string): string | undefined {
  const from = parseMeridianFrom(text);
  if (from.kind === "invalid") return countryNamed(text);
  if (from.kind === "address" || from.country === undefined || from.country === "XX") return text;
  const country = countryNamed(from.country);
  return country === from.country ? text : country && text.trim().slice(0, -2) + country;
}

function parsePlace(text: string): ProbePlace | undefined {
  const country = countryNamed(text);
  if (country !== undefined) return { from: country, name: countryName(country) };
  const from = parseMeridianFrom(text);
  switch (from.kind) {
    case "address":
      return { from: from.address, name: from.address };
    case "coordinates": {
      const point = text.replace(/\s*,\s*/, ",");
      return { from: point, name: point, place: from.coordinates };
    }
    case "country":
    case "invalid":
      return undefined;
  }
}
