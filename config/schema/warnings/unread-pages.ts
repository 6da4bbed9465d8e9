// Finds TTLs that defeat the safety check of `pageSeconds`. That setting leaves out pages such as `/cart`, and those
// with a nonce. The route's other TTLs then apply to exactly those pages, and nothing searches them for a form's token.
// **Decided: no warning for `byStatus: { 404: … }`.** Error pages never get `pageSeconds`, so the pair changes nothing.

import type { Report } from "../rules.ts";
import type { Config, Route } from "../schema.ts";
import { whyUncached } from "./overridden.ts";

/**
 * Lists the `ttl` settings that would also cache pages such as `/cart`, which `pageSeconds` skips as unsafe. Each
 * result is a setting's path, such as `["byStatus", "200"]`.
 */
export function ttlsOfUnreadPages(ttl: Route["ttl"]): string[][] {
  const servesStale = ttl.staleWhileRevalidateSeconds > 0 && ttl.maxStaleSeconds !== 0;
  return [
    ...(ttl.edgeSeconds ? [["edgeSeconds"]] : []),
    ...(ttl.defaultSeconds ? [["defaultSeconds"]] : []),
    ...(ttl.byStatus[200] ? [["byStatus", "200"]] : []),
    ...(servesStale ? [["staleWhileRevalidateSeconds"]] : []),
  ];
}

/** The TTLs that have no effect beside a TTL for all responses. */
const OVERRIDDEN_BY = {
  edgeSeconds: ["pageSeconds", "assetSeconds", "fileSeconds"],
  defaultSeconds: ["fileSeconds"],
} as const;

const RISK = "also caches pages that pageSeconds leaves out, such as /cart, so guests may share a form's token";

/**
 * Warns if a TTL for all responses stands beside one that checks each response, such as `pageSeconds`. The warning is
 * about the first, so that removing the named setting never leaves the riskier one.
 */
export function checkUnreadPages(config: Config, report: Report): void {
  for (const [index, route] of config.routes.entries()) {
    if (whyUncached(route) !== undefined) continue;
    const { ttl } = route;
    for (const path of ttl.pageSeconds === undefined ? [] : ttlsOfUnreadPages(ttl)) {
      const forPages = path[0] === "staleWhileRevalidateSeconds" ? "write pageStaleSeconds instead" : "remove it";
      report(`${RISK}; ${forPages}, or move it to a route for paths without pages`, "routes", index, "ttl", ...path);
    }
    const blanket = ttl.edgeSeconds === undefined ? "defaultSeconds" : "edgeSeconds";
    const hidden = OVERRIDDEN_BY[blanket].find((name) => ttl[name] !== undefined && ttl[name] !== ttl[blanket]);
    if (ttl[blanket] === undefined || hidden === undefined) continue;
    report(`overrides ${hidden}; remove ${blanket}, or move it to a route of its own`, "routes", index, "ttl", blanket);
  }
}
