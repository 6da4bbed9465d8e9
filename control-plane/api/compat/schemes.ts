// Other CDNs' URLs and prefixes have no scheme, and mean both. A token that is limited to `https://host/news` may purge
// only one, and those clients cannot say so. Invariant: a scope only ever becomes narrower, and the receipt shows it.

import { absoluteUrls } from "../../purge/scope.ts";
import type { TokenRecord } from "../access/access.ts";
import { mayPurge } from "../access/token-limits.ts";
import type { PurgeRequest } from "../purges/purge-body.ts";

/** The request, with each scope for both schemes reduced to the one that the token allows, if it allows only one. */
export const withAllowedSchemes = (request: PurgeRequest, token: TokenRecord): PurgeRequest => ({
  ...request,
  scopes: request.scopes.map(({ scope, pointer }) => {
    if ((scope.kind !== "url" && scope.kind !== "prefix") || mayPurge(token, scope)) return { scope, pointer };
    const each =
      scope.kind === "url"
        ? absoluteUrls(scope.url).map((url) => ({ ...scope, url }))
        : absoluteUrls(scope.prefix).map((prefix) => ({ ...scope, prefix }));
    return { scope: [...each].find((one) => mayPurge(token, one)) ?? scope, pointer };
  }),
});
