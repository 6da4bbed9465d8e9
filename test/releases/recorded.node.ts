// The recorded releases, one file for each.
// Where two releases share a version, all their records are named by commit: `5392365` and `35d78f91` are 0.1.0, and
// `9ca3a38d` is the second 0.7.0.

import { readdirSync, readFileSync } from "node:fs";
import type { RecordedFormats } from "./compare.ts";

/** Releases that are named by their commit, each with the earlier release whose version it shares. */
const FOLLOWS: Readonly<Record<string, string>> = { "35d78f91": "0.1.0", "9ca3a38d": "0.7.0" };

const placeOf = (release: string): string => (release in FOLLOWS ? `${FOLLOWS[release]}.1` : release);

/** The recorded releases, the latest last. */
export function recordedReleases(): { readonly release: string; readonly formats: RecordedFormats }[] {
  const folder = new URL("./", import.meta.url);
  return readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .map((name) => name.replace(".json", ""))
    .sort((a, b) => placeOf(a).localeCompare(placeOf(b), "en", { numeric: true }))
    .map((release) => ({ release, formats: JSON.parse(readFileSync(new URL(`${release}.json`, folder), "utf8")) }));
}
