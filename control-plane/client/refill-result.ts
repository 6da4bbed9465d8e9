// Messages about a refill's result, for the client, the command line, the Action and the dashboard. All of them request
// a refill after they have the purge's receipt, so a refill that fails cannot hide the purge.

import { LIMITS } from "../../config/limits.ts";
import type { PrefetchResult } from "../api/prefetch/lines.ts";
import { emptyPrefetchResult } from "../api/prefetch/prefetch-run.ts";

/** Why a refill's URL count is invalid, if it is. Check before purging, so that bad input changes nothing. */
export const refillCountError = (count: number): string | undefined =>
  Number.isInteger(count) && count >= 1 && count <= LIMITS.refillUrls
    ? undefined
    : `refill must be a whole number from 1 to ${LIMITS.refillUrls}`;

/** The result of a refill whose request failed. `*` stands for all its URLs, which are unknown. */
export const failedRefill = (reason: string): PrefetchResult => ({
  ...emptyPrefetchResult(),
  failed: 1,
  failures: [{ url: "*", detail: `the refill got no result: ${reason}` }],
});

export const refillErrors = ({ failures }: Pick<PrefetchResult, "failures">): string[] => [
  ...new Set(failures.map(({ url, detail }) => (url === "*" ? detail : `${url}: ${detail}`))),
];

/** Says why a refill without failures has fetched nothing. */
export const NOTHING_TO_REFILL =
  "Nothing was refilled: no matching URL is among the shared pages that visitors have requested. " +
  "Pages with Vary: User-Agent are left out, because each browser has its own variant: remove that header, or set key.device.";

/** The maximum number of skipped URLs that are listed after a refill. */
const NAMED_SKIPS = 5;

/** Notes on a refill's harmless omissions: skipped URLs, and recent requests that may not have been counted yet. */
export function refillNotes(result: Pick<PrefetchResult, "skipped" | "uncountedSeconds">): string[] {
  const skips = [...new Set(result.skipped?.map(({ url, detail }) => `Skipped ${url}: ${detail}.`))];
  const notes = skips.slice(0, NAMED_SKIPS);
  if (skips.length > NAMED_SKIPS) notes.push(`Skipped ${skips.length - NAMED_SKIPS} more.`);
  const seconds = result.uncountedSeconds;
  if (seconds !== undefined) notes.push(`The refill may not know requests of the last ${seconds} s before the purge.`);
  return notes;
}
