// Filters the headers that a proxy forwards, keeping order and spelling (RFC 9110 section 7.6.1). Works on Node's raw
// headers: a flat list of name, value, name, value.

import { HOP_BY_HOP } from "../../../config/schema/reserved-headers.ts";

/**
 * The headers of `raw`, except those of the connection, those that `connection` names, and those in `dropped`:
 * lower-case names, or prefixes that end in `*`.
 */
export function endToEnd(raw: readonly string[], connection: string | undefined, dropped: readonly string[]): string[] {
  const names = [...(connection?.toLowerCase().split(/\s*,\s*/) ?? []), ...dropped];
  const prefixes = dropped.filter((rule) => rule.endsWith("*")).map((rule) => rule.slice(0, -1));
  const forwarded: string[] = [];
  for (let index = 0; index + 1 < raw.length; index += 2) {
    const name = raw[index] ?? "";
    const lower = name.toLowerCase();
    if (HOP_BY_HOP.has(lower) || names.includes(lower) || prefixes.some((prefix) => lower.startsWith(prefix))) continue;
    forwarded.push(name, raw[index + 1] ?? "");
  }
  return forwarded;
}
