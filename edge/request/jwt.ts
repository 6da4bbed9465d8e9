// Requests with a token of an identity provider (`actions.jwt`). If a cache may serve the request, the token is removed
// once it has been checked: clients that may use the route share its responses. Other requests, such as uploads, bring
// it to the origin. So do all requests if the token is in the route's key.

import { isJsonObject } from "../../config/runtime/parse-json.ts";
import type { Actions } from "../../config/schema/action-schema.ts";
import type { Route } from "../../config/schema/schema.ts";
import { keysByToken } from "../http/credentials.ts";
import { HeadersList } from "../http/headers-list.ts";
import { takeCookie } from "../http/take-cookie.ts";

export type JwtRule = NonNullable<Actions["jwt"]>;

/** The request's token, and its headers without it. */
export function takeToken(
  { cookie }: JwtRule,
  headers: HeadersList,
): { readonly token: string | undefined; readonly headers: HeadersList } {
  if (cookie !== undefined) {
    const taken = takeCookie(headers, cookie);
    return { token: taken.value, headers: taken.headers };
  }
  // RFC 6750 section 2.1; schemes are case-insensitive.
  const token = /^bearer +(\S+)$/i.exec(headers.get("authorization") ?? "")?.[1];
  if (token === undefined) return { token, headers };
  const without = HeadersList.from(headers);
  without.delete("authorization");
  return { token, headers: without };
}

/** Removes the JWT (`actions.jwt`) from a cacheable request's headers, unless the JWT is in the cache key. */
export function withoutUnkeyedToken(route: Route, headers: HeadersList): HeadersList {
  const rule = route.actions?.jwt;
  if (rule === undefined) return headers;
  const isKeyed = rule.cookie === undefined ? keysByToken(route) : route.key.cookies.includes(rule.cookie);
  return isKeyed ? headers : takeToken(rule, headers).headers;
}

/** The first claim that has none of the required values; undefined if all are right. A claim may be a list. */
export const wrongClaim = ({ claims = {} }: JwtRule, given: Readonly<Record<string, unknown>>): string | undefined =>
  Object.entries(claims).find(
    ([name, values]) => !valuesOf(name, claimAt(given, name)).some((value) => values.includes(value)),
  )?.[0];

/**
 * The claim with this name, or else the nested one at this path. Names may have dots at any level, such as
 * `https://shop.example/roles`, so the longest name that exists is taken.
 */
function claimAt(claims: unknown, path: string): unknown {
  if (!isJsonObject(claims)) return undefined;
  if (Object.hasOwn(claims, path)) return claims[path];
  for (let dot = path.lastIndexOf("."); dot > 0; dot = path.lastIndexOf(".", dot - 1)) {
    const name = path.slice(0, dot);
    if (Object.hasOwn(claims, name)) return claimAt(claims[name], path.slice(dot + 1));
  }
  return undefined;
}

/** Claims whose value is a space-separated list: `scope` (RFC 8693 section 4.2), and Microsoft's name for it. */
const WORDS: ReadonlySet<string> = new Set(["scope", "scp"]);

function valuesOf(name: string, claim: unknown): string[] {
  if (Array.isArray(claim)) return claim.filter((member) => !isJsonObject(member)).map(String);
  if (claim === undefined || isJsonObject(claim)) return [];
  // Other claims are not split, because users may choose their text: the name "admin Ann" must not match "admin".
  return WORDS.has(name) ? String(claim).split(" ") : [String(claim)];
}

/** The `WWW-Authenticate` header for a missing or refused token (RFC 6750 section 3). */
export const challenge = (error?: "invalid_token" | "insufficient_scope"): readonly [string, string] => [
  "www-authenticate",
  error === undefined ? "Bearer" : `Bearer error="${error}"`,
];
