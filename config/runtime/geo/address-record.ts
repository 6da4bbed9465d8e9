// Reads a record of a MaxMind-format file. Files differ in shape: GeoLite2 and GeoIP2 nest country and location, the
// free lists of ip-location-db are flat, and some have coordinates as text. Users choose the file, so records are
// validated like any outside input: unknown shapes are ignored.

import type { Coordinates } from "./regions.ts";

/** The place in a record. The country is an ISO 3166 code. */
export interface AddressRecord {
  readonly country?: string;
  readonly point?: Coordinates;
  /** Only City databases have the city, region, postal code and time zone. The members are named as in `request.cf`. */
  readonly city?: string;
  readonly region?: string;
  readonly regionCode?: string;
  readonly postalCode?: string;
  readonly timezone?: string;
}

/** Extracts the place from an IP address's record in a MaxMind-format database. Unrecognized fields are ignored. */
export function readAddressRecord(record: unknown): AddressRecord {
  const top = objectOf(record);
  // The country where the address is used takes precedence over the country of registration, which may be the
  // provider's.
  const country = [top.country_code, objectOf(top.country).iso_code, objectOf(top.registered_country).iso_code].find(
    isCountryCode,
  );
  const point = pointOf(objectOf(top.location)) ?? pointOf(top);
  // Records list subdivisions from the largest, such as a state, to the smallest.
  const region = objectOf(objectOf(top.subdivisions)[0]);
  return {
    country,
    point,
    city: textOf(objectOf(objectOf(top.city).names).en ?? top.city),
    region: textOf(objectOf(region.names).en ?? top.state1),
    regionCode: textOf(region.iso_code),
    postalCode: textOf(objectOf(top.postal).code ?? top.postcode),
    timezone: textOf(objectOf(top.location).time_zone ?? top.timezone),
  };
}

const textOf = (value: unknown): string | undefined => (typeof value === "string" && value !== "" ? value : undefined);

const objectOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};

/** Some files use `ZZ` for "unknown". `EU` and `AP` in old ones are not countries, and no place is found for them. */
const isCountryCode = (value: unknown): value is string =>
  typeof value === "string" && /^[A-Z]{2}$/.test(value) && value !== "ZZ";

function pointOf(record: Readonly<Record<string, unknown>>): Coordinates | undefined {
  const latitude = degreesOf(record.latitude, 90);
  const longitude = degreesOf(record.longitude, 180);
  // Flat files write 0,0 for "unknown"; that point is in the sea.
  if (latitude === undefined || longitude === undefined || (latitude === 0 && longitude === 0)) return undefined;
  return { latitude, longitude };
}

function degreesOf(value: unknown, max: number): number | undefined {
  const degrees = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
  return typeof degrees === "number" && Math.abs(degrees) <= max ? degrees : undefined;
}
