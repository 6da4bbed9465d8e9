// The English names that people give to countries and cities. The runtime's locale data has nearly all of them: the
// countries' own, and those of the cities after which time zones are named. A city only ever becomes a hint, because
// several countries may have one of that name.

import { countryCodes, countryPlace } from "../../config/runtime/geo/country-places.ts";

/** Everyday names that the locale data lacks. */
const OTHER_NAMES = `AE UAE, CD DR Congo, CI Ivory Coast, CV Cabo Verde, CZ Czech Republic, GB Britain, GB England,
  GB Great Britain, GB Northern Ireland, GB Scotland, GB Wales, KR Korea, MM Burma, MO Macau, NL Holland, SZ Swaziland,
  TL East Timor, TR Turkey, US USA, US United States of America, VN Viet Nam`;

/** Large cities and hosting sites after which no time zone is named. */
const OTHER_CITIES = `CA Montreal, CN Beijing, DE Frankfurt, DE Hamburg, DE Munich, ES Barcelona, GB Manchester,
  IN Bangalore, IN Delhi, IN Kolkata, IN Mumbai, IN New Delhi, IT Milan, JP Osaka, JP Sapporo, UA Kyiv, US Ashburn, US Atlanta,
  US Boston, US Dallas, US Miami, US San Francisco, US San Jose, US Seattle, US Washington, ZA Cape Town`;

type Entry = readonly [name: string, code: string];

/** A name without what people write in several ways. Its spaces stay, because `CU BA` is two codes and not Cuba. */
const plain = (name: string): string =>
  name
    .toLowerCase()
    .normalize("NFD")
    .replace(/[\p{Mark}.'’()]/gu, "")
    .replaceAll("&", " and ")
    .replace(/[\s_-]+/g, " ")
    .trim()
    .replace(/^the /, "")
    .replace(/\bsaint /, "st ");

const entriesOf = (table: string): Entry[] => table.split(/,\s+/).map((entry) => [entry.slice(3), entry.slice(0, 2)]);
const byName = (entries: readonly Entry[]): ReadonlyMap<string, string> =>
  new Map(entries.map(([name, code]) => [plain(name), code]));

let countries: ReadonlyMap<string, string> | undefined;
let cities: ReadonlyMap<string, string> | undefined;

/** The ISO 3166 code for a country's code or name, such as `de`, `Germany` or `UK`; undefined for all else. */
export function countryNamed(text: string): string | undefined {
  const code = text.trim().toUpperCase();
  if (countryPlace(code) !== undefined) return code;
  countries ??= byName([...localeNames("long"), ...localeNames("short"), ...entriesOf(OTHER_NAMES)]);
  return countries.get(plain(text));
}

function localeNames(style: "long" | "short"): Entry[] {
  const names = new Intl.DisplayNames(["en"], { type: "region", style });
  return countryCodes().map((code) => [names.of(code) ?? code, code]);
}

/** The code of a city's country; undefined if the text is no known city. */
export function countryOfCity(text: string): string | undefined {
  cities ??= byName([...countryCodes().flatMap(zoneCities), ...entriesOf(OTHER_CITIES)]);
  return cities.get(plain(text));
}

/** What to give instead of a city, as a clause; undefined if the text is no known city. */
export function cityHint(text: string): string | undefined {
  const code = countryOfCity(text);
  return code === undefined ? undefined : `for a city, give its country: ${code}`;
}

function zoneCities(code: string): Entry[] {
  // Node 22 has the property, and later versions have the method.
  const locale: { getTimeZones?: () => string[] | undefined; timeZones?: string[]; region?: string | undefined } =
    new Intl.Locale(`und-${code}`);
  const zones = locale.getTimeZones?.() ?? locale.timeZones ?? [];
  return zones.map((zone) => [zone.slice(zone.lastIndexOf("/") + 1), code]);
}
