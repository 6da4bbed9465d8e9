// Says how much a purge has removed. A mistyped URL is a valid purge too, so its state does not show that.
// `meridian purge` and the dashboard use the same words. Only types are imported from the schemas.

import type { z } from "zod";
import type { receiptSchema } from "../schemas.ts";

type Purged = Pick<z.output<typeof receiptSchema>, "regions" | "scopes" | "warnings">;

/** How many responses in memory a purge has matched; undefined unless every region has counted them. */
export const purgedCountOf = ({ regions }: Pick<Purged, "regions">): number | undefined =>
  regions.some(({ entries }) => entries === undefined)
    ? undefined
    : regions.reduce((sum, { entries = 0 }) => sum + entries, 0);

/** The message for a purge that has removed nothing; undefined for any other. */
export function emptyPurgeText({ regions, scopes, warnings }: Purged): string | undefined {
  const isWidened = warnings?.some(({ code }) => code === "widened");
  if (purgedCountOf({ regions }) !== 0 || isWidened || regions.some(({ spared }) => spared)) return undefined;
  const hasUrls = scopes.urls.length + scopes.prefixes.length > 0;
  const usual = hasUrls
    ? "It was not cached, or visitors use another scheme, host, path or query."
    : `Nothing was cached${scopes.tags.length > 0 ? " with this tag, or the origin does not send it" : " there"}.`;
  return `Nothing in memory matched it. ${usual}`;
}
