// Finds responses that stay in the cache for hours although their URLs can change. No comparison shows this fault
// before it happens: an edit, a deletion or a page that becomes private goes unseen until somebody purges.

import { type CheckResult, ok, warning } from "../check-result.ts";
import { cacheStatusOf } from "./misses.ts";
import { mediaTypeOf, type ObservedUrl, pathAndQuery } from "./observation.ts";

const HOUR_SECONDS = 3600;
/** Sites choose up to an hour as a delay that they accept. */
const LONG_SECONDS = 2 * HOUR_SECONDS;

/** A query with a number, or a word that looks like a hash: `?ver=6.4`, `app.3f2a9c1b.js`, `index-BxKqLmNo.js`. */
const VERSION = /\?.*\d|(?=\w*(?:\d|[A-Z]\w*[A-Z]))\w{8,}|[@/]v?\d+\.\d+\.\d+/;

/** For how many seconds Meridian answers with a response that may change; 0 for one that cannot. */
function lifetimeOf({ url, through }: ObservedUrl): number {
  const last = through[0].at(-1);
  if (last?.status !== 200 || /immutable/i.test(last.fields["cache-control"] ?? "")) return 0;
  if (!/html|json|(?<!svg\+)xml/.test(mediaTypeOf(last)) && VERSION.test(pathAndQuery(url))) return 0;
  const left = /;hit\b.*?;ttl=(\d+)/.exec(cacheStatusOf(last).join())?.[1];
  // Both numbers are rounded down.
  return left === undefined ? 0 : Number(left) + (Number(last.fields.age) || 0) + 1;
}

/** One result for all long lifetimes. `lastPurgeAt`: the time of the CDN's latest purge, if it remembers one. */
export function longLifetimes(urls: readonly ObservedUrl[], lastPurgeAt: string | undefined): CheckResult[] {
  const long = urls.filter((observed) => lifetimeOf(observed) >= LONG_SECONDS);
  if (long.length === 0) return [];
  const hours = Math.round(Math.max(...long.map(lifetimeOf)) / HOUR_SECONDS);
  const time = hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`;
  const detail = `${long.map(({ url }) => pathAndQuery(url)).join(", ")}: a change or a deletion stays unseen for up to ${time} without a purge`;
  if (lastPurgeAt !== undefined) return [ok("site lifetimes", `${detail}; the last purge was at ${lastPurgeAt}`)];
  const routes = [...new Set(long.map(({ plan }) => plan.route.name))].join(" and ");
  const advice = `Let the site or its release script purge what changes (docs/purging.md). Otherwise send a shorter max-age, or set ttl.maxSeconds on the route ${routes}`;
  return [warning("site lifetimes", `${detail}, and the CDN knows of no purge`, advice)];
}
