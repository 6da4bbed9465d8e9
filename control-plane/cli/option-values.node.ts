// Reads the values of options: numbers, lengths of time and instants. Commander prints an error with the option's name.

import { InvalidArgumentError } from "commander";

/** A reader for whole numbers from `min` to `max`. */
export const wholeNumber =
  (min: number, max: number) =>
  (text: string): number => {
    const value = Number(text);
    if (text.trim() === "" || !Number.isInteger(value) || value < min || value > max) {
      throw new InvalidArgumentError(`Must be a whole number from ${min} to ${max}.`);
    }
    return value;
  };

/** Collects the values of a repeatable option. */
export const repeated = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Formats a duration in the largest unit that divides it evenly, such as `90s` or `2m`. */
function written(millis: number): string {
  const [unit, size] = Object.entries(UNITS).findLast(([, one]) => millis >= one && millis % one === 0) ?? ["s", 1000];
  return `${millis / size}${unit}`;
}

/** A parser for durations such as `30s`, `10m`, `1h` or `90d`. Its bounds and its result are in milliseconds. */
export const interval =
  ({ min, max }: { readonly min: number; readonly max: number }) =>
  (text: string): number => {
    const [, amount, unit = ""] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
    const value = Number(amount) * (UNITS[unit] ?? Number.NaN);
    if (!(value >= min && value <= max)) {
      throw new InvalidArgumentError(`Must be a time from ${written(min)} to ${written(max)}, such as 10m.`);
    }
    return value;
  };

/**
 * The milliseconds since 1970 of a date in ISO 8601, or with the month's name and a year. Undefined for all else:
 * `Date.parse` reads `3600` as a year, `01/02/2026` the American way, and 31 February as a day in March.
 */
export function instantIn(text: string): number | undefined {
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  const isDate =
    day === undefined
      ? /\b(?:jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec)/i.test(text) && /\b\d{4}\b/.test(text)
      : new Date(day).toJSON()?.startsWith(day);
  const at = Date.parse(text);
  return isDate && Number.isFinite(at) ? at : undefined;
}

const FACTORS: Readonly<Record<string, number>> = { "": 1, k: 1e3, m: 1e6, g: 1e9 };

/** Reads a site's client requests in a month, written like 800k or 100M. */
export function monthlyRequests(text: string): number {
  const [, digits, unit = ""] = /^(\d+(?:\.\d+)?)([kmg]?)$/i.exec(text.trim()) ?? [];
  const value = Number(digits) * (FACTORS[unit.toLowerCase()] ?? 0);
  if (Number.isFinite(value)) return value;
  throw new InvalidArgumentError("Must be a number such as 250000, 800k, 100M or 2G.");
}
