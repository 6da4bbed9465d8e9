// Finds responses that stay in the cache for hours although their content can change. An edit, a deletion or a page
// that becomes private goes unseen until somebody purges.

import { configSchema } from "../../../config/schema/schema.ts";
import { lifetimeOf as cacheLifetimeOf } from "../../../edge/http/freshness.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import { selectDirectives } from "../../../edge/http/targeted.ts";
import { longTimeText, staysOldForLong } from "../../site/long-lifetimes.ts";
import { headersOf, pathAndQuery, sentAt } from "../../site/response.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { cacheStatusOf } from "./misses.ts";
import type { ObservedUrl } from "./observation.ts";

export const RETENTION_SECONDS = configSchema.shape.maxRetentionSeconds.parse(undefined);

/** The TTL in seconds that the route gives the origin's response; 0 if the origin was not contacted. */
function givenSeconds({ url, plan, direct }: ObservedUrl): number {
  const last = direct[0].at(-1);
  if (last === undefined) return 0;
  const headers = headersOf({ ...last, headers: { ...last.headers, age: "0" } });
  const policy = policyOf(plan.route, RETENTION_SECONDS);
  const head = { status: last.status, headers, bornAt: sentAt(last) };
  const { freshFor } = cacheLifetimeOf(head, selectDirectives(headers, policy.targets), policy, url.href);
  return Math.min(freshFor / 1000, RETENTION_SECONDS);
}

/** A cached response's lifetime in seconds, if it is long enough to warn of; otherwise 0. */
function lifetimeOf(observed: ObservedUrl): number {
  const { url, plan, through } = observed;
  const last = through[0].at(-1);
  if (last === undefined) return 0;
  const left = /;hit\b.*?;ttl=(\d+)/.exec(cacheStatusOf(last).join())?.[1];
  if (left === undefined) return 0;
  // The full TTL is the remaining `ttl` plus `Age`, and a second because both are rounded down.
  const shown = Number(left) + (Number(last.headers.age) || 0) + 1;
  // With `resetAge`, a hit's headers show only the remaining TTL, so the full one is computed from the origin's
  // response.
  const seconds = plan.route.resetAge ? Math.max(shown, givenSeconds(observed)) : shown;
  return staysOldForLong(pathAndQuery(url), last, seconds) ? seconds : 0;
}

/** Reports the URLs that are cached for hours. That is a warning only if the CDN knows of no purge (`lastPurgeAt`). */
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
