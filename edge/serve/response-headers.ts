// Builds the final response headers, just before the client: removes the headers that control caches and tiers, and
// adds diagnostic headers from the metadata that the tiers reported.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import { reportedTtl } from "../http/cache-status.ts";
import { isEndToEnd, isInternal, via } from "../http/forwardable.ts";
import { isFromRoute, lifetimeOf } from "../http/freshness.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { isToken } from "../http/list.ts";
import { ageAt, ageHeader, policyOf, type StoredResponse } from "../http/stored-response.ts";
import { isControlHeader } from "../http/tags.ts";
import { selectDirectives } from "../http/targeted.ts";
import type { Admitted } from "../request/admit.ts";
import { wholeStatus } from "../sharing/outline.ts";
import { type ResponseMeta, timeSpent } from "../tier/wire.ts";

export interface ResponseContext {
  /** The tiers' metadata. Absent if neither a region nor an origin has produced the response. */
  readonly meta?: ResponseMeta | undefined;
  readonly region: RegionId | undefined;
  readonly requestId: string;
  readonly arrivedAt: EpochMillis;
  readonly now: EpochMillis;
  /** The time from sending the request to the region that responded until the response's headers arrived. */
  readonly regionTook?: Millis;
}

export function responseHeaders(headers: HeadersList, context: ResponseContext): HeadersList {
  const { meta, now } = context;
  const isForwarded = isEndToEnd(headers);
  const outgoing = headers.only((name) => isForwarded(name) && !isInternal(name) && !isControlHeader(name));
  if (meta !== undefined) {
    // Members are in the order of RFC 9211 section 2: the cache nearest to the origin comes first.
    outgoing.set("cache-status", listed(outgoing.get("cache-status"), meta.cacheStatus.join(", ")));
    if (meta.bornAt !== undefined) outgoing.set("age", `${Math.floor(ageAt(now, meta.bornAt) / 1000)}`);
  }
  if (!outgoing.has("date")) outgoing.set("date", new Date(now).toUTCString());
  outgoing.set("via", via(outgoing.get("via")));
  outgoing.set("server-timing", listed(outgoing.get("server-timing"), serverTiming(timingsOf(context))));
  if (context.region !== undefined) outgoing.set("meridian-region", context.region);
  outgoing.set("meridian-request-id", context.requestId);
  return outgoing;
}

/**
 * Where the route sets the lifetime, a client's `Age` counts from Meridian's fetch, as that lifetime does. Days of age
 * from a hosting provider's cache would otherwise make the browser's copy stale on arrival.
 */
export function discountOriginAge(
  outgoing: HeadersList,
  { status, headers }: Pick<StoredResponse, "status" | "headers">,
  { route, config, url }: Admitted,
  now: EpochMillis,
): void {
  if (!headers.has("age") || route.mode !== "cache") return;
  const policy = policyOf(route, config.maxRetentionSeconds);
  const response = { status: wholeStatus(status), headers, bornAt: now };
  const lifetime = lifetimeOf(response, selectDirectives(headers, policy.targets), policy, url);
  if (!isFromRoute(lifetime) || lifetime.freshFor === 0 || ageHeader(headers) === 0) return;
  setAge(outgoing, Math.max(0, ageHeader(outgoing) - ageHeader(headers)), now);
}

/**
 * Sets `Age: 0` for the route's `resetAge`, so that `max-age` counts from the browser's request. Merely removing `Age`
 * would leave the old value after a 304. Errors, stale and uncached responses keep their age, so that browsers soon
 * request them again.
 */
export function resetAge(
  headers: HeadersList,
  { status, meta }: { readonly status: number } & Pick<ResponseContext, "meta">,
  now: EpochMillis,
): void {
  if (status >= 400 || meta === undefined || meta.answered.outcome === "stale") return;
  // A shield's expired page counts as a miss, so only its TTL shows that it is stale.
  const ttl = reportedTtl(meta.cacheStatus);
  if (ttl !== undefined && ttl >= 0) setAge(headers, 0, now);
}

/** Sets the age that a client computes, in seconds. */
function setAge(headers: HeadersList, age: number, now: EpochMillis): void {
  headers.set("age", `${age}`);
  // Some hosting providers preserve the first `Date` too, and a browser takes the greater of both ages (RFC 9111
  // section 4.2.3).
  headers.set("date", new Date(now - age * 1000).toUTCString());
}

/** Appends Meridian's own members to a list header, after the members that the header already has. */
const listed = (before: string | undefined, own: string): string =>
  before === undefined || before === "" ? own : own === "" ? before : `${before}, ${own}`;

/**
 * Each tier's own time, so that the parts add up to the total. The rest of the region's time is the network in between.
 */
function timingsOf({ meta, arrivedAt, now, regionTook = millis(0) }: ResponseContext): Record<string, Millis> {
  const tiers = meta?.timings ?? {};
  return {
    edge: millis(Math.max(0, now - arrivedAt - regionTook)),
    route: millis(Math.max(0, regionTook - timeSpent(tiers))),
    ...tiers,
  };
}

// `Server-Timing` (W3C): the time that each tier took, shown by browsers' developer tools. Missing and impossible
// values are omitted, never shown as zero. Milliseconds have one decimal, because clocks here are no more precise.

/**
 * The value of `Server-Timing`, in the order of the keys; empty if nothing was measured. Names that are not tokens are
 * omitted.
 */
export function serverTiming(timings: Readonly<Record<string, Millis | undefined>>): string {
  const metrics: string[] = [];
  for (const name of Object.keys(timings)) {
    const took = timings[name];
    if (took === undefined || !Number.isFinite(took) || took < 0 || !isToken(name)) continue;
    metrics.push(`${name};dur=${Math.round(took * 10) / 10}`);
  }
  return metrics.join(", ");
}
