// Describes a visitor's variant so that a refill can request it again after a purge. For example:
//
// 1. A browser sends `Accept-Language: de` and a cookie, and the page has `Vary: Accept-Language`.
// 2. `variantForRefill` returns the header's line, which is stored with the popular URL.
// 3. After a purge, `headersOfRefill` turns that line into the refill's headers.
//
// A refill has no cookie and no credential. If those selected the response, there is no description: the refill would
// store a variant that no visitor finds.

import { POPULAR_VARIANT_CHARACTERS } from "../../config/runtime/metrics/popular-urls.ts";
import type { Route } from "../../config/schema/schema.ts";
import { isCompressible } from "../http/compression.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { headersOfVariant, variantKey, varyOf } from "../http/vary.ts";
import type { Admitted } from "./admit.ts";
import { isByUrl } from "./conditions.ts";
import { cookiesOf } from "./cookies.ts";
import { type Device, deviceOf } from "./device.ts";
import { withoutRemoved } from "./header-rules.ts";
import { keyCookieHeader, localeCookies } from "./keyed-headers.ts";
import { withOneLanguage } from "./languages.ts";
import { selectingNames } from "./withheld.ts";

/** The headers that a refill may copy from a visitor: they select variants, but identify nobody. */
const COPIED: readonly string[] = ["accept", "accept-encoding", "accept-language", "origin", "sec-ch-ua-mobile"];

/** Headers that every browser sends, with the value that a refill uses if the variant does not depend on them. */
const USUAL: Readonly<Record<string, string | undefined>> = {
  accept: "*/*",
  "accept-encoding": "gzip, br",
  "accept-language": undefined,
};

/** The User-Agent line by which a refill poses as each class of device. A request without one counts as a desktop. */
const AGENTS: Readonly<Record<Device, string>> = {
  desktop: "",
  mobile: "user-agent:Mozilla/5.0 (Mobile; Meridian)\n",
  tablet: "user-agent:Mozilla/5.0 (Tablet; Meridian)\n",
  bot: "user-agent:Mozilla/5.0 (compatible; Meridian bot)\n",
};

/** The request headers that select a response: those in its `Vary`, and those in its route's key and variants. */
export function selectingIn(route: Route, response: HeadersList): string[] {
  const vary = varyOf(response);
  const named = vary.kind === "headers" ? vary.names : [];
  const known = route.key.headers.map((name) => name.toLowerCase());
  return selectingNames(route, { known, named, sent: [], isCoded: response.has("content-encoding") });
}

/**
 * Whether a refill can fetch this route's responses. False with both `match.when` and `forward: "all"`: the origin may
 * read the header in the condition, which a refill lacks.
 */
export const canRefill = ({ match, forward }: Route): boolean =>
  match.when === undefined || isByUrl(match.when) || forward !== "all";

/** The variant of a visitor's request, as a `variantKey`; undefined if a refill cannot request it. */
export function variantForRefill(
  { route, url }: Admitted,
  sent: HeadersList,
  response: HeadersList,
): string | undefined {
  const removed = (route.actions?.request?.remove ?? []).map((name) => name.toLowerCase());
  const request = withOneLanguage(withoutRemoved(sent, removed), route);
  if (!canRefill(route) || needsCookies(route, url, request)) return undefined;
  const selecting = selectingIn(route, response).filter((name) => name !== "cookie");
  // A refill cannot send this header, so it would fetch another variant, such as the page instead of a router's data.
  if (selecting.some((name) => !COPIED.includes(name) && request.has(name))) return undefined;
  // A refill for text always copies Accept-Encoding: another response's `Vary` may have made it select the URL's
  // variants.
  const type = response.get("content-type");
  if (type === undefined || isCompressible(type)) selecting.push("accept-encoding");
  const names = COPIED.filter((name) => selecting.includes(name));
  const variant = variantKey(names, request) + (route.key.device ? AGENTS[deviceOf(request)] : "");
  return variant.length > POPULAR_VARIANT_CHARACTERS || /[^\n -~]/.test(variant) ? undefined : variant;
}

/**
 * Whether a refill would need the visitor's cookies, because they are in the cache key or select the route. A cookie
 * that selects the route needs a new comparison after a purge, so a refill would save no origin request.
 */
function needsCookies(route: Route, url: string, request: HeadersList): boolean {
  if (keyCookieHeader(request, route) !== undefined || localeCookies(request, route, url).length > 0) return true;
  const { cookies = {}, share } = route.match.when ?? {};
  return cookiesOf(request, route).some(
    ({ name, role }) => role !== "ignored" && (Object.hasOwn(cookies, name) || name === share?.cookie),
  );
}

/** The headers that a refill sends to request a variant. */
export function headersOfRefill(variant: string): Record<string, string> {
  const headers = Object.fromEntries(headersOfVariant(variant));
  for (const [name, value] of Object.entries(USUAL)) {
    if (value !== undefined && !selects(variant, name)) headers[name] = value;
  }
  return headers;
}

/**
 * Whether a refill's response varies by a common header, such as Accept-Language, that is missing from the requested
 * `variant`.
 */
export const variesMore = (variant: string, route: Route, response: HeadersList): boolean =>
  selectingIn(route, response).some((name) => Object.hasOwn(USUAL, name) && !selects(variant, name));

const selects = (variant: string, name: string): boolean =>
  variant.split("\n").some((line) => line.split(":")[0] === name);
