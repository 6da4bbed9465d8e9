// After a purge, a prefetched script or style sheet of a build counts as warm only if it will outlast the next build
// (edge/http/build-file.ts). This file words why it will not. A prefetch without a purge promises only hits.

import type { Prefetched } from "../../../config/runtime/prefetch.ts";
import { HASHED_NAME, namesScriptOrStyle } from "../../../config/runtime/url/script-names.ts";
import type { Followed } from "./site-urls.ts";

type Answered = Extract<Prefetched, { kind: "answered" }>;

const RISKS: Readonly<Record<NonNullable<Answered["risk"]>, string>> = {
  deleted: "your server no longer has it, and the kept copy was served instead of the file",
  "no-disk": "it is only in memory, because shelfMiB is 0",
  refused: "the disk refused it: free space or raise shelfMiB, and repeat the command in ten minutes",
  large: "it is too large for the disk: split the bundle, or send it with a strong ETag, a length and ranges",
  part: "only a range of it is cached",
  groups: "it is only in memory, because it has Cache-Groups",
  "short-lived": "it is only in memory, because it expires within a minute: give it a longer TTL",
};

/** The result of a prefetch of `requested` that follows a purge. */
export function afterPurge(requested: string, { url, prefetched }: Followed): Prefetched {
  if (prefetched.kind !== "answered") return prefetched;
  const detail = whyAtRisk(requested, prefetched.redirect ?? url, prefetched);
  return detail === undefined ? prefetched : { kind: "failed", detail };
}

function whyAtRisk(requested: string, target: string, { status, stored, isPage, risk }: Answered): string | undefined {
  // Only a hashed name shows that a script is meant, because `/tags/node.js` may be a page.
  if (HASHED_NAME.test(requested)) {
    if (!namesScriptOrStyle(target)) return `your server redirects to ${target} instead of sending the file`;
    if (status === 200 && isPage) return "your server sends a page instead of the file";
  }
  return stored === false || risk === undefined ? undefined : RISKS[risk];
}
