// The request headers and cookies in a route's key. The key and the origin's request use the same values, so that one
// determines the other. The key of a page also has its locale cookies (cookies.ts).

import type { Route } from "../../config/schema/schema.ts";
import {
  credentialDigest,
  hasOwnCredential,
  isCredential,
  isOwnCredential,
  SECRET_COOKIE_CHARACTERS,
} from "../http/credentials.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { candidateNames, normalizeSelecting } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { commonRoleOf, cookiesOf } from "./cookies.ts";
import { namesFile } from "./static-files.ts";

/**
 * A request header's value as used in the key, in variants and towards the origin. An absent or empty Accept-Encoding
 * becomes "identity", because an origin may compress if the header is missing.
 */
export function selectingValue(headers: HeadersList, name: string): string | undefined {
  const value = headers.get(name);
  return name === "accept-encoding" ? normalizeSelecting(name, value ?? "") || "identity" : value;
}

/**
 * The values of the route's key headers, in the route's order; null if the request does not have them. Keys are stored
 * and shown, so a credential is replaced by its digest.
 */
export const keyHeaders = (headers: HeadersList, route: Route): readonly (string | null)[] =>
  route.key.headers.map((name) => {
    const value = selectingValue(headers, name.toLowerCase()) ?? null;
    return value !== null && isCredential(name.toLowerCase()) ? credentialDigest(value) : value;
  });

/** The values of the route's key cookies, with a digest in place of each that may be a login. */
export const keyCookies = (headers: HeadersList, route: Route): readonly (readonly string[])[] =>
  keyCookieValues(headers, route).map((values, index) => {
    const { isSession } = commonRoleOf(route.key.cookies[index] ?? "");
    return values.map((value) =>
      isSession || value.length >= SECRET_COOKIE_CHARACTERS ? credentialDigest(value) : value,
    );
  });

/** For each key cookie, in the route's order, all its values in the request's order. */
function keyCookieValues(headers: HeadersList, route: Route): readonly (readonly string[])[] {
  if (route.key.cookies.length === 0) return [];
  const cookies = cookiesOf(headers, route);
  return route.key.cookies.map((name) =>
    cookies.filter((cookie) => cookie.name === name).map((cookie) => cookie.value),
  );
}

/** A Cookie header with only the key cookies; undefined if the request has none. */
export function keyCookieHeader(headers: HeadersList, route: Route): string | undefined {
  if (route.key.cookies.length === 0) return undefined;
  const values = keyCookieValues(headers, route);
  const pairs = route.key.cookies.flatMap((name, index) => (values[index] ?? []).map((value) => `${name}=${value}`));
  return pairs.length === 0 ? undefined : pairs.join("; ");
}

/** The locale cookies in the key of `url`, as `name=value`, each name once. Static files have none. */
export function localeCookies(headers: HeadersList, route: Route, url: string): string[] {
  const locales = cookiesOf(headers, route).filter(({ role }) => role === "locale");
  if (locales.length === 0 || namesFile(url)) return [];
  // If a name occurs twice, its first value counts (RFC 6265 section 5.4).
  const values = new Map(locales.reverse().map(({ name, value }) => [name, value]));
  return [...values].map(([name, value]) => `${name}=${value}`).sort();
}

/**
 * Whether the response may be for this client alone (RFC 9111 section 3.5). True if the request has a cookie outside
 * `key.cookies`, or a forwarded credential, such as Authorization, that is not in the cache key.
 */
export const isPersonal = (headers: HeadersList, route: Route): boolean =>
  hasOwnCredential(headers, route) || cookiesOf(headers, route).some(({ name }) => !route.key.cookies.includes(name));

/** A request's headers without its client's credentials: of the cookies, only those in the key of `url` remain. */
export function withoutCredentials(sent: HeadersList, route: Route, url: string): HeadersList {
  const headers = sent.only((name) => name !== "cookie" && !isOwnCredential(route, name));
  const cookies = [keyCookieHeader(sent, route) ?? [], localeCookies(sent, route, url)].flat();
  if (cookies.length > 0) headers.set("cookie", cookies.join("; "));
  return headers;
}

/** The request's cookies as one line. HTTP/2 may split them, and "; " joins them again (RFC 9113 section 8.2.3). */
export const wholeCookieHeader = (headers: HeadersList): string => headers.all("cookie").join("; ");

/**
 * Whether a value by which the route distinguishes responses is longer than `EDGE_LIMITS.selectingCharacters`: one of
 * its key or variant headers, or its key cookies together. The response would not be worth its memory, so no cache
 * takes part. A credential in a header may have any length, because only its digest is stored.
 */
export const selectsByTooMuch = (headers: HeadersList, route: Route): boolean =>
  [route.key.headers, candidateNames(route)].some((names) =>
    names.some((name) => !isCredential(name.toLowerCase()) && isTooLong(selectingValue(headers, name.toLowerCase()))),
  ) || isTooLong(keyCookieHeader(headers, route));

const isTooLong = (value: string | undefined): boolean => (value?.length ?? 0) > EDGE_LIMITS.selectingCharacters;
