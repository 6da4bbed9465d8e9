// Whether the cache would keep serving a site's pages while their origin is down. The cache's own `decideStore` gives
// each verdict from the origin's headers, and also says whether `ttl.forceStaleIfError` would help. This file only
// words the reason. Private and bypassed pages are meant to need their origin, and are left out.

import { seconds as asSeconds, toMillis } from "../../../config/runtime/units.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { conflictsOfPageSeconds } from "../../../edge/advice/page-check.ts";
import type { Directives } from "../../../edge/http/cache-control.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { decideStore, type StoreDecision } from "../../../edge/http/store.ts";
import { type Policy, policyOf } from "../../../edge/http/stored-response.ts";
import { selectDirectives } from "../../../edge/http/targeted.ts";
import { routeForUrl } from "../../../edge/request/cache-key.ts";
import { isReusable } from "../../../edge/sharing/suitability.ts";
import { visitorOf } from "../../../edge/sharing/visitor.ts";
import { headersOf, htmlOf, type SeenResponse, sentAt } from "../../site/response.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { RETENTION_SECONDS } from "./lifetimes.ts";
import { hasHits } from "./misses.ts";
import type { ObservedUrl } from "./observation.ts";
import { grouped, type SiteInfo } from "./site-checks.ts";

const CHECK = "site outage";

/** A result for each group of pages that an outage would affect alike. */
export const checkOutage = (info: SiteInfo): CheckResult[] =>
  info.kind === "observed" ? grouped(info.urls, outageOf) : [];

function outageOf(observed: ObservedUrl): CheckResult[] {
  const { url, plan, direct } = observed;
  const [page, route] = [direct[0].at(-1), routeForUrl(plan.route, url.href)];
  if (page?.status !== 200 || route.mode !== "cache") return [];
  const policy = policyOf(route, RETENTION_SECONDS);
  const decision = decisionOn(url, page, policy);
  if (decision.kind === "refuse" && !["no-freshness", "never-usable"].includes(decision.reason)) return [];
  const { directives } = selectDirectives(headersOf(page), policy.targets);
  if (directives.staleIfError && !hasHits(observed) && isNeverShared(url, route, decision, page, policy))
    return [UNCOVERED];
  if (htmlOf(page) === "") return [];
  const seconds = staleSeconds(decision);
  const forced = staleSeconds(decisionOn(url, page, { ...policy, forceStaleIfError: true }));
  const setting = `ttl.forceStaleIfError: true on the route ${route.name}`;
  if (forced > seconds) {
    const when = seconds === 0 ? "once the TTL ends" : `${seconds} s after the TTL`;
    const advice = `To serve the old page for ${forced} s after its TTL, set ${setting}`;
    return hasHits(observed) ? [failure(when, whyForbidden(directives), advice)] : [];
  }
  if (seconds > 0) return hasHits(observed) ? [ok(CHECK, `served in an outage for ${seconds} s after the TTL`)] : [];
  const freshFor = decision.kind === "store" && !decision.freshness.alwaysRevalidate ? decision.freshness.freshFor : 0;
  // A page that is fresh for as long as it is stored never needs to be served stale.
  if (freshFor >= toMillis(policy.maxRetentionSeconds)) return [];
  if (freshFor > 0) return [withoutWindow(directives, policy, route.name)];
  // If the page gets hits without a TTL in its headers, a team's own code has set one, so the headers prove nothing.
  if (hasHits(observed)) return [];
  if (directives.noCache)
    return [failure("at once", "the origin sends no-cache", "If guests may share the page, send a max-age instead")];
  // Tests whether `pageSeconds` would cache the page. That setting skips carts, pages with a nonce and the like, which
  // need their origin.
  const advised = decisionOn(url, page, { ...policy, pageSeconds: asSeconds(1), forceStaleIfError: true });
  if (advised.kind !== "store" || advised.freshness.freshFor === 0) return [];
  const unread = conflictsOfPageSeconds(route.ttl).map((name) => `ttl.${name}`);
  const removal = unread.length > 0 ? `, and remove its ${unread.join(" and ")}` : "";
  const advice = `If guests may share the page, set ttl.pageSeconds and ${setting}${removal}`;
  return [failure("at once", "the page has no TTL", advice)];
}

/** Whether and for how long the cache would store a page. `Set-Cookie` is ignored, because other checks report it. */
function decisionOn(url: URL, page: SeenResponse, policy: Policy): StoreDecision {
  const [headers, at] = [headersOf({ ...page, setCookies: [] }), sentAt(page)];
  const request = { method: "GET", url: url.href, headers: HeadersList.from([]) };
  return decideStore(request, { status: page.status, headers, bornAt: at, receivedAt: at }, policy);
}

/** Whether no visitor gets a stored response, because it is never fresh. */
function isNeverShared(url: URL, route: Route, decision: StoreDecision, page: SeenResponse, policy: Policy): boolean {
  if (decision.kind === "refuse") return true;
  const stored = { status: page.status, headers: headersOf(page), freshness: decision.freshness };
  return !isReusable(stored, visitorOf(HeadersList.from([]), { url: url.href }, route), policy);
}

/**
 * How long a page may be served stale in an outage. `stale-while-revalidate` counts too, because it outlasts a failed
 * refresh.
 */
const staleSeconds = (decision: StoreDecision): number =>
  decision.kind === "store"
    ? Math.max(decision.freshness.staleIfErrorFor, decision.freshness.staleWhileRevalidateFor) / 1000
    : 0;

const failure = (when: string, reason: string, advice: string): CheckResult =>
  warning(CHECK, `in an outage, the cache stops serving ${when}, because ${reason}`, advice);

const UNCOVERED = failure(
  "at once",
  "stale-if-error has no effect on a response that is never fresh",
  "If all guests may get the same response, let the origin send Cache-Control: max-age=1 with its stale-if-error",
);

function whyForbidden({ mustRevalidate, proxyRevalidate }: Directives): string {
  if (mustRevalidate) return "the origin sends must-revalidate";
  return `the origin sends ${proxyRevalidate ? "proxy-revalidate" : "s-maxage"}`;
}

/** The warning for a page that has a TTL but is never served stale, even with `forceStaleIfError`. */
function withoutWindow({ staleIfError }: Directives, { maxStaleSeconds }: Policy, route: string): CheckResult {
  const setting = maxStaleSeconds === 0 ? "maxStaleSeconds" : "staleIfErrorSeconds";
  const reason = staleIfError === 0 ? "the origin sends stale-if-error=0" : `the route ${route} has ttl.${setting}: 0`;
  return failure("once the TTL ends", reason, "Raise it if an old page is better than an error");
}
