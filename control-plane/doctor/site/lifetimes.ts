// Finds responses that stay in the cache for hours although their URLs can change. No comparison shows this fault
// before it happens: an edit, a deletion or a page that becomes private goes unseen until somebody purges.

import { longTimeText, staysOldForLong } from "../../site/long-lifetimes.ts";
import { pathAndQuery } from "../../site/response.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { cacheStatusOf } from "./misses.ts";
import type { ObservedUrl } from "./observation.ts";

/** For how many seconds Meridian answers with a response that would stay old for long; otherwise 0. */
function lifetimeOf({ url, through }: ObservedUrl): number {
  const last = through[0].at(-1);
  if (last === undefined) return 0;
  const left = /;hit\b.*?;ttl=(\d+)/.exec(cacheStatusOf(last).join())?.[1];
  // Both numbers are rounded down.
  const seconds = left === undefined ? 0 : Number(left) + (Number(last.fields.age) || 0) + 1;
  return staysOldForLong(pathAndQuery(url), last, seconds) ? seconds : 0;
}

/** One result for all long lifetimes. `lastPurgeAt`: the time of the CDN's latest purge, if it remembers one. */
export function longLifetimes(urls: readonly ObservedUrl[], lastPurgeAt: string | undefined): CheckResult[] {
  const long = urls.filter((observed) => lifetimeOf(observed) > 0);
  if (long.length === 0) return [];
  const time = longTimeText(Math.max(...long.map(lifetimeOf)));
  const detail = `${long.map(({ url }) => pathAndQuery(url)).join(", ")}: a change or a deletion stays unseen for up to ${time} without a purge`;
  if (lastPurgeAt !== undefined) return [ok("site lifetimes", `${detail}; the last purge was at ${lastPurgeAt}`)];
  const routes = [...new Set(long.map(({ plan }) => plan.route.name))].join(" and ");
  const advice = `Let the site or its release script purge what changes (docs/reference/purging.md). Otherwise send a shorter max-age, or set ttl.maxSeconds on the route ${routes}`;
  return [warning("site lifetimes", `${detail}, and the CDN knows of no purge`, advice)];
}
