// The option `--requests` of `cost` and `init`: a site's client requests in a month, written like 800k or 100M. It only
// reads the number; what that traffic needs and costs is decided in needed-shards.ts and bill.ts.

import { InvalidArgumentError } from "commander";

const FACTORS: Readonly<Record<string, number>> = { "": 1, k: 1e3, m: 1e6, g: 1e9 };

/** Reads the option's value. Throws a usage error for anything else. */
export function monthlyRequests(text: string): number {
  const [, digits, unit = ""] = /^(\d+(?:\.\d+)?)([kmg]?)$/i.exec(text.trim()) ?? [];
  const value = Number(digits) * (FACTORS[unit.toLowerCase()] ?? 0);
  if (Number.isFinite(value)) return value;
  throw new InvalidArgumentError("Must be a number such as 250000, 800k, 100M or 2G.");
}
