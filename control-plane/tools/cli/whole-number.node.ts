// Reads options that are whole numbers or lengths of time within bounds; commander prints the error with the option's
// name.

import { InvalidArgumentError } from "commander";

/** A reader for whole numbers from `least` to `most`. */
export const wholeNumber =
  (least: number, most: number) =>
  (text: string): number => {
    const value = Number(text);
    if (text.trim() === "" || !Number.isInteger(value) || value < least || value > most) {
      throw new InvalidArgumentError(`Must be a whole number from ${least} to ${most}.`);
    }
    return value;
  };

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000 };

/** A reader for lengths of time (`30s`, `10m`, `1h`) in milliseconds, within bounds in milliseconds. */
export const interval =
  ({ least, most }: { readonly least: number; readonly most: number }) =>
  (text: string): number => {
    const [, amount, unit = ""] = /^(\d{1,6})([smh])$/.exec(text) ?? [];
    const value = Number(amount) * (UNITS[unit] ?? Number.NaN);
    if (!(value >= least && value <= most)) {
      throw new InvalidArgumentError(`Must be a time from ${least / 1000}s to ${most / 3_600_000}h, such as 10m.`);
    }
    return value;
  };
