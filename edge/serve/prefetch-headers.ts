// Decides which of its caller's request headers a prefetch may send: only those in the route's variants or key.
// Any other header would be dropped, or with `forward: "all"` shape the response that every visitor gets.
// Cookies and credentials are refused even in the key, so that a prefetch never acts as a user.
// A refusal names the header, and never its value.

import type { Route } from "../../config/schema/schema.ts";
import { isCredential } from "../http/credentials.ts";
import { ownNames } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { VariantHeaders } from "./prefetch-variants.ts";

const selects = (route: Route, name: string): boolean =>
  ownNames(route).includes(name) || route.key.headers.some((keyed) => keyed.toLowerCase() === name);

/** Why a prefetch may send `headers` on none of `routes`; undefined if each header suits one of them. */
export function whyNotSent(headers: VariantHeaders, routes: readonly Route[]): string | undefined {
  const where = routes.length === 1 ? `the route ${routes[0]?.name}` : "any route";
  for (const [name, value] of Object.entries(headers)) {
    if (name === "cookie" || isCredential(name)) return `a prefetch sends no cookie or credential, so omit ${name}`;
    if (!routes.some((route) => selects(route, name)))
      return `${name} is not in variantHeaders or key.headers of ${where}. List it there, or omit it`;
    if (value.length > EDGE_LIMITS.selectingCharacters)
      return `${name} is longer than ${EDGE_LIMITS.selectingCharacters} characters, so its response would not be cached`;
  }
  return undefined;
}
