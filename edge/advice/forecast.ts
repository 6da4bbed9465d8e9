// Predicts whether requests like an observed miss would be hits. It calls the functions that decide for real requests,
// in their order. Whether a visitor's response equals a fill's is taken from the recorded misses.
// Three cacheable responses count as misses too:
// - one that has expired, with a lifetime under a minute
// - one whose key has a parameter such as `utm_source`
// - one that each browser fetches anew

import type { Miss } from "../../config/runtime/metrics/push-schemas.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { CAMPAIGN_PARAMETERS } from "../../config/schema/campaign-parameters.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasPageLifetime } from "../http/freshness.ts";
import { readContentRange } from "../http/range.ts";
import { decideStore } from "../http/store.ts";
import { policyOf } from "../http/stored-response.ts";
import { varyOf } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { cacheKey } from "../request/cache-key.ts";
import { privateByCookies } from "../request/cookies.ts";
import { withoutCredentials } from "../request/keyed-headers.ts";
import { isSentByRoute, unlistedIn } from "../request/withheld.ts";
import { fillFor, withoutGuestCookies } from "../sharing/guest-cookies.ts";
import { wholeStatus } from "../sharing/outline.ts";
import { isDisagreement } from "../sharing/reasons.ts";
import { shareabilityOf } from "../sharing/shareability.ts";
import { doubtedTraits, objectionTo } from "../sharing/suitability.ts";
import { visitorOf } from "../sharing/visitor.ts";
import { requestOf, responseOf, variesByAgent } from "./miss.ts";

/** A longer lifetime is advised only if the present one is shorter than this. */
const SHORT_LIFE_MILLIS = 60_000;
/** The `maxRetentionSeconds` that forecasts assume. It is far above any TTL that matters to them. */
const RETENTION_SECONDS = 86_400;

/** Why caching a response might do harm. hazards.ts finds the reason, and withheld.ts says what each one means. */
export type SharingRisk =
  "development" | "name" | "token" | "own-data" | "own-file" | "written" | "turned-away" | "private";

/** An observed miss, with its route in the present configuration and what other requests reveal about it. */
export interface RoutedMiss {
  readonly miss: Miss;
  readonly route: Route;
  readonly path: string;
  /** The estimated number of requests that missed in this way. `counted` is a lower bound for that number. */
  readonly requests: number;
  readonly counted: number;
  /** The cookies that the origin sets in response to a fill, which sends no cookies. */
  readonly fillCookies: readonly string[];
  /** How many response bodies were searched: `token` had a form's token, `fragment` no doctype, and `plain` neither. */
  readonly pages?: { readonly token?: number; readonly fragment?: number; readonly plain?: number } | undefined;
  /** Whether the body is rendered HTML without a doctype, which `pageSeconds` skips. */
  readonly isFragment?: boolean | undefined;
  /** Why caching the response might do harm. */
  readonly unshared?: SharingRisk | undefined;
  /**
   * Whether the request missed because of its visitor's traits, such as cookies. A trait is cleared once comparisons
   * have shown that it does not change the response.
   */
  readonly hasUnclearedTraits: boolean;
  /** The headers on which the response depends without naming them in `Vary`, if a tool has found any. */
  readonly needs?: readonly string[] | undefined;
}

export const requestsOf = (misses: readonly RoutedMiss[]): number =>
  misses.reduce((sum, { requests }) => sum + requests, 0);

export type Forecast =
  | { readonly kind: "miss"; readonly cause: string }
  /**
   * A predicted hit. `key` is equal for requests that share a response. `compares`: the visitor's traits must be
   * cleared first.
   */
  | { readonly kind: "hit"; readonly key: string; readonly usableFor: Millis; readonly compares: boolean };

const missed = (cause: string): Forecast => ({ kind: "miss", cause });

/** Whether a request missed because its URL was cached only for other User-Agents. */
export const isOfNewBrowser = ({ miss, route }: Pick<RoutedMiss, "miss" | "route">): boolean =>
  (miss.cause === "vary-miss" || miss.cause === "scout") && variesByAgent(miss, route);

export function forecastOf({ miss, route, fillCookies, hasUnclearedTraits, needs, isFragment }: RoutedMiss): Forecast {
  // Check that the route and the request's cookies allow a lookup.
  const { url, cause, lastAt: at } = miss;
  const request = requestOf(miss);
  const barred = route.mode === "cache" ? privateByCookies(url, request, route) : "bypass";
  if (barred !== undefined) return missed(barred);

  // Check that the response to the visitor's whole request is shareable.
  const policy = policyOf(route, RETENTION_SECONDS);
  const visitor = visitorOf(request, { url }, route);
  const head = { status: wholeStatus(miss.status), bornAt: at, receivedAt: at };
  const shareability = shareabilityOf({ ...head, headers: responseOf(miss, miss.setCookies) }, visitor, policy);
  if (shareability.kind !== "shareable")
    return missed(shareability.kind === "private" ? shareability.reason : "origin-error");

  // Check that the response to a fill would be stored.
  const fill = { headers: withoutCredentials(request, route, url), context: { url, fill: fillFor(visitor) } };
  const { headers } = withoutGuestCookies(
    { ...head, headers: responseOf(miss, fillCookies), responseAt: at },
    fill,
    policy,
  );
  const decision = decideStore(
    { method: "GET", url, headers: fill.headers, personal: false },
    { ...head, headers },
    policy,
  );
  if (decision.kind === "refuse") return missed(decision.reason);
  if (isFragment && hasPageLifetime({ ...head, headers }, policy, url)) return missed("fragment");
  if (lacksStrongTag(miss)) return missed("too-large");
  // A fill that sets a cookie is shared only if its body equals a visitor's, which a changing body never does.
  if (miss.isUnsteady && fillCookies.length > 0) return missed("set-cookie");

  // Check that the stored response may serve this visitor.
  const stored = { ...head, headers, freshness: decision.freshness };
  const objection = objectionTo(stored, visitor, policy);
  if (objection !== undefined) return missed(objection);
  const vary = varyOf(headers);
  if (vary.kind === "headers" && unlistedIn(route, vary.names, request).length > 0) return missed("vary-withheld");

  // Check that the response stays usable for long enough.
  const { alwaysRevalidate, freshFor, staleWhileRevalidateFor } = decision.freshness;
  const usableFor = millis(alwaysRevalidate ? 0 : freshFor + staleWhileRevalidateFor);
  if (usableFor === 0 || (cause === "stale" && usableFor < SHORT_LIFE_MILLIS)) return missed("stale");

  // Check that fills get the same response as visitors. That fails if the response depends on a header which fills
  // lack. If no tool has searched for such headers, a failed comparison counts as a sign of one.
  const lacksHeader = needs?.some((name) => !isSentByRoute(route, name)) ?? isDisagreement(cause);
  if (lacksHeader) return missed("fill-differs");
  if (cause === "fill-limited" && route.forward !== "all") return missed(cause);

  if (isOfNewBrowser({ miss, route })) return missed("vary-miss");

  // Predict a hit, unless the visitor's traits would stay uncleared, or the key has a parameter such as `utm_source`.
  const traits = doubtedTraits(stored, visitor);
  if (traits.length > 0 && (hasUnclearedTraits || miss.isUnsteady))
    return missed(hasUnclearedTraits ? cause : "compared");
  const { key, forwardPath } = cacheKey({ url, headers: request }, route);
  // No advice removes a parameter that the owner has listed in `only`.
  const isChosen = typeof route.key.query === "object" && "only" in route.key.query;
  if (!isChosen && campaignParametersIn(forwardPath).length > 0) return missed("query");
  return { kind: "hit", key: `${key} ${miss.variant}`, usableFor, compares: traits.length > 0 };
}

/** Whether a response is too large for one entry, and has no tag by which segments could be joined. */
export function lacksStrongTag({ fields: headers }: Miss): boolean {
  const bytes = readContentRange(headers["content-range"])?.total ?? Number(headers["content-length"]);
  return bytes > EDGE_LIMITS.entryBytes && !headers.etag?.startsWith('"');
}

/** The members of `CAMPAIGN_PARAMETERS` that a URL has. */
export function campaignParametersIn(url: string): string[] {
  const query = `&${url.split("?")[1] ?? ""}`;
  return CAMPAIGN_PARAMETERS.filter((name) =>
    query.includes(name.endsWith("*") ? `&${name.slice(0, -1)}` : `&${name}=`),
  );
}
