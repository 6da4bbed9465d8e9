// HTTP-dates: the current form and the two obsolete ones that recipients must still accept (RFC 9110 section 5.6.7).
// Everything else is invalid, and callers then choose the safe meaning: an invalid `Expires` is in the past (RFC 9111
// section 5.3). Case is ignored, as the public cache test suite expects.

import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const MONTH = `(?<month>${MONTHS.join("|")})`;
const TIME = "(?<hour>\\d\\d):(?<minute>\\d\\d):(?<second>\\d\\d)";
const SHORT_DAY = "(?:mon|tue|wed|thu|fri|sat|sun)";
const LONG_DAY = "(?:mon|tues|wednes|thurs|fri|satur|sun)day";

const FORMS = [
  new RegExp(`^${SHORT_DAY}, (?<day>\\d\\d) ${MONTH} (?<year>\\d{4}) ${TIME} gmt$`, "i"),
  new RegExp(`^${LONG_DAY}, (?<day>\\d\\d)-${MONTH}-(?<year>\\d\\d) ${TIME} gmt$`, "i"),
  new RegExp(`^${SHORT_DAY} ${MONTH} (?<day>[ \\d]\\d) ${TIME} (?<year>\\d{4})$`, "i"),
];

/**
 * Two-digit years from here on belong to the 1900s. The RFC's rule, that a year more than 50 years ahead is in the
 * past, would need a clock; a fixed limit gives the same result, because nothing on the web is older than 1970.
 */
const FIRST_YEAR_OF_1900S = 70;

/**
 * Caches the last parsed date. A response's date is read several times on its way, and all responses of one second have
 * the same date.
 */
let latest: { readonly value: string; readonly instant: EpochMillis | undefined } | undefined;

/** The instant of an HTTP-date, in whole seconds; undefined if it is missing or invalid. */
export function parseHttpDate(value: string | undefined): EpochMillis | undefined {
  if (value === undefined) return undefined;
  if (latest?.value !== value) latest = { value, instant: parsed(value) };
  return latest.instant;
}

function parsed(value: string): EpochMillis | undefined {
  for (const form of FORMS) {
    const parts = form.exec(value)?.groups;
    if (parts !== undefined) return instantOf(parts);
  }
  return undefined;
}

function instantOf(parts: Record<string, string>): EpochMillis | undefined {
  const part = (name: string): number => Number(parts[name]);
  const month = MONTHS.indexOf((parts.month ?? "").toLowerCase());
  const written = part("year");
  const year = (parts.year ?? "").length === 4 ? written : written + (written >= FIRST_YEAR_OF_1900S ? 1900 : 2000);
  if (part("hour") > 23 || part("minute") > 59 || part("second") > 60) return undefined;
  // A leap second counts as the second before it, because JavaScript's time has none.
  const second = Math.min(part("second"), 59);
  const date = new Date(Date.UTC(2000, month, part("day"), part("hour"), part("minute"), second));
  // The year is set separately: `Date.UTC` adds 1900 to years below 100.
  date.setUTCFullYear(year, month, part("day"));
  // Reject an impossible date such as 31 November, which `Date` has rolled over.
  if (date.getUTCDate() !== part("day") || date.getUTCMonth() !== month) return undefined;
  return epochMillis(date.getTime());
}
