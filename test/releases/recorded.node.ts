// The latest release. Only a release has a record of its messages, and only the latest keeps it.

import { readdirSync, readFileSync } from "node:fs";
import type { RecordedFormats } from "./compare.ts";

/** The record `name` in the folder `part` of this one. */
export const readRecord = <Content>(part: string, name: string): Content =>
  JSON.parse(readFileSync(new URL(`./${part}/${name}.json`, import.meta.url), "utf8"));

/** The names of the records in the folder `part` of this one. */
export const recordsIn = (part: string): string[] =>
  readdirSync(new URL(`./${part}/`, import.meta.url)).flatMap((file) => /^(.+)\.json$/.exec(file)?.[1] ?? []);

export function latestRelease(): { readonly release: string; readonly formats: RecordedFormats } {
  const [release, ...more] = recordsIn(".");
  if (release === undefined || more.length > 0)
    throw new Error("test/releases/ must have the messages of exactly one release, the latest");
  return { release, formats: readRecord(".", release) };
}

/** The page that must name whatever has been removed since the latest release. */
export const upgradingPage = (): string =>
  readFileSync(new URL("../../docs/reference/upgrading.md", import.meta.url), "utf8");
