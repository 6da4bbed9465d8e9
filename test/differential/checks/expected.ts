// What the checks know about a visit without consulting a cache: its right response, the response to an anonymous
// request, and the URL and variant to which it belongs. All of it follows from the site, so it is the same for every
// cache.

import { FILL_AGENT } from "../../../config/runtime/http/browser-headers.ts";
import type { Request, Response } from "../messages.ts";
import type { Arrival } from "../origin.ts";
import type { Exchange, Run } from "../play.ts";
import { CUSTOM_HEADERS } from "../sites/preferences.ts";
import { memoryAt, respond } from "../sites/respond.ts";
import { withoutCampaign } from "../sites/routes.ts";
import { serve } from "../sites/serve.ts";
import type { Site } from "../sites/site.ts";
import { regionOf } from "../sites/visitors.ts";

/** The headers whose variants are stored without a setting. */
const NEGOTIATED = ["accept", "accept-language", "origin", "user-agent"];

/** The whole response that the origin makes for an exchange's request. */
export const rightResponse = (site: Site, { request, edition, period, right }: Exchange): Response =>
  right ?? respond(site, request, memoryAt(edition, period));

const AS_FILL = { headers: { "user-agent": FILL_AGENT }, address: undefined, country: undefined };

/** The whole response if that request had no headers, and at an app no address. With `sameForAll`, that to a fill. */
export const anonymousResponse = (site: Site, exchange: Exchange): Response =>
  rightResponse(site, {
    ...exchange,
    request: {
      ...exchange.request,
      headers: {},
      ...(site.app && { address: undefined }),
      ...(site.route === "same-for-all" && AS_FILL),
    },
  });

/** The URL under which a cache stores the response. */
export const urlOf = ({ target }: Request): string => withoutCampaign(target);

/** Whether the site declares a header by which its route stores variants. */
export function hasVariants({ declaration, input: { header = "" }, route }: Site): boolean {
  const isDetected = route === "detect-vary" || route === "forward-all";
  return declaration === "vary" && (NEGOTIATED.includes(header) || (isDetected && CUSTOM_HEADERS.includes(header)));
}

/** Requests with the same result may share a stored response. Each language cookie has a page of its own. */
export const variantOf = (site: Site, request: Request): string =>
  JSON.stringify([
    urlOf(request),
    hasVariants(site) && request.headers[site.input.header ?? ""],
    site.route === "countries" && request.country,
    site.input.name.includes("NEXT_LOCALE") && /\bNEXT_LOCALE=([\w-]+)/.exec(request.headers.cookie ?? "")?.[1],
  ]);

/**
 * Only visits with the same result can count on each other's scouts and fills. A login form clears the URL to which it
 * redirects (docs/reference/caching.md, "Other methods"). The sender's region then bypasses the shield for a moment
 * (docs/internals/architecture.md, "Glossary": "unshielded"), so each region may have to learn and fill that URL by itself.
 */
export function fillGroupOf({ site, exchanges }: Run, { step, visitor, request }: Exchange): string {
  const clears = (one: Exchange): boolean =>
    one.request.method === "POST" && rightResponse(site, one).headers.location === urlOf(request);
  const login = exchanges.findLast((one) => one.step < step && clears(one));
  return JSON.stringify([variantOf(site, request), login && [login.step, regionOf(visitor)]]);
}

/** Whether a request is for the whole body. A condition does not count, because a cache may drop it. */
export const isWhole = ({ method, headers }: Request): boolean => method === "GET" && headers.range === undefined;

/** Whether the origin responds to a request with the whole body in any case. */
export const bringsBody = (request: Request): boolean =>
  isWhole(request) && !Object.keys(request.headers).some((name) => name.startsWith("if-"));

/** Whether two responses have the same status, media type and redirect target. */
export const isSameKind = (one: Response, other: Response): boolean =>
  one.status === other.status &&
  ["content-type", "location"].every((name) => one.headers[name] === other.headers[name]);

/** Whether the origin says that two responses have different content. A strong tag does (RFC 9110 section 8.8.3). */
export function differByStrongTags(one: Response, other: Response): boolean {
  const tags = [one.headers.etag, other.headers.etag];
  return tags.every((tag) => tag?.startsWith('"')) && tags[0] !== tags[1];
}

/** The bytes of the bodies that these visits would cost without a cache, before any compression. */
export const bytesRequestedIn = (site: Site, visits: readonly Exchange[]): number =>
  visits.reduce((sum, visit) => sum + serve(visit.request, rightResponse(site, visit)).body.length, 0);

/** The same for what has reached the origin. A body counts in full even if the cache has cancelled it. */
export const bytesSentIn = (arrivals: readonly Arrival[]): number =>
  arrivals.reduce((sum, arrival) => sum + serve(arrival, arrival.response).body.length, 0);
