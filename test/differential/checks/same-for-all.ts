// What sites cost on a route with `sameForAll` (docs/reference/caching.md, "Routes that are the same for all").

import type { Run } from "../play.ts";
import { NO_INPUT } from "../sites/input.ts";
import { ALWAYS_VALIDATE, hasGuestCookie } from "../sites/site.ts";
import { isWhole } from "./expected.ts";

/** With a right word, each URL and encoding is sent once. A wrong one may add a fill to each visitor's own request. */
export function sameForAllProblemsOf({ site, exchanges, arrivals }: Run): string[] {
  const isAlike = site.input === NO_INPUT && site.declaration === "silent" && !hasGuestCookie(site);
  const staysFresh = ["steady", "purged"].includes(site.story) && site.sharedControl !== ALWAYS_VALIDATE;
  // A HEAD or a range may store nothing, and a reload is revalidated.
  const fetches = exchanges.map(({ period, request }, index) =>
    isWhole(request) && request.headers["cache-control"] === undefined
      ? `${period} ${request.target} ${site.encodings.length > 0 && request.headers["accept-encoding"]}`
      : index,
  );
  const allowed = isAlike && staysFresh ? new Set(fetches).size : 2 * exchanges.length;
  return arrivals.length <= allowed
    ? []
    : [`${exchanges.length} visits cost ${arrivals.length} origin requests, but may cost ${allowed}`];
}
