// `pageSeconds` is the only TTL that searches a page for a form's token, and refuses to cache it if it has one. Some
// other TTLs on the same route, such as `defaultSeconds`, would cache that page anyway. This file removes such
// conflicts from advice.
// Invariant: advice never puts `pageSeconds` and a conflicting TTL on one route, and it tells the user which TTL it
// removes.

import type { Route } from "../../config/schema/schema.ts";
import type { Evidence } from "./evidence.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isHtml, withoutQuery } from "./miss.ts";

type Ttl = Route["ttl"];

/** The TTLs that advice sets. */
export type LifetimeSetting = "edgeSeconds" | "defaultSeconds" | "fileSeconds" | "assetSeconds" | "pageSeconds";

/** Whether a TTL applies to every response of its route, and so to pages too. */
export const coversAllTypes = (setting: LifetimeSetting): boolean =>
  setting === "edgeSeconds" || setting === "defaultSeconds";

/** The keys of `byStatus` whose responses usually have the site's ordinary layout, which may include a form's token. */
const PAGE_STATUSES = ["200", "404"];

/** Returns a route's TTLs without those that conflict with `setting`. */
export function withoutConflicts(ttl: Ttl, setting: LifetimeSetting): Ttl {
  const assetSeconds = setting === "edgeSeconds" ? undefined : ttl.assetSeconds;
  if (coversAllTypes(setting))
    return { ...ttl, assetSeconds, fileSeconds: undefined, pageSeconds: undefined, pageStaleSeconds: undefined };
  if (setting !== "pageSeconds") return ttl;
  const byStatus = Object.entries(ttl.byStatus).filter(
    ([status, seconds]) => !seconds || !PAGE_STATUSES.includes(status),
  );
  return {
    ...ttl,
    defaultSeconds: ttl.defaultSeconds === 0 ? 0 : undefined,
    staleWhileRevalidateSeconds: 0,
    byStatus: Object.fromEntries(byStatus),
  };
}

/** The names of the TTLs that a route loses when it gets `pageSeconds`. */
export function conflictsOfPageSeconds(ttl: Ttl): string[] {
  const remaining = withoutConflicts(ttl, "pageSeconds");
  return [
    ...(["defaultSeconds", "staleWhileRevalidateSeconds"] as const).filter((name) => remaining[name] !== ttl[name]),
    ...PAGE_STATUSES.filter((status) => remaining.byStatus[status] !== ttl.byStatus[status]).map(
      (one) => `byStatus.${one}`,
    ),
  ];
}

/**
 * The text, with a leading space, that warns users of the TTLs which `withoutConflicts` removes. Empty if it removes
 * none.
 */
export function removalPrice(ttl: Ttl, setting: LifetimeSetting): string {
  const losesCheck = coversAllTypes(setting) && ttl.pageSeconds !== undefined;
  if (losesCheck) return " A page at these paths is not searched for a form's token.";
  const removed = setting === "pageSeconds" ? conflictsOfPageSeconds(ttl) : [];
  if (removed.length === 0) return "";
  return ` The route loses ${removed.join(" and ")}, which would cache pages with a form's token. If JSON, feeds or files need that, give them a copy of the route first.`;
}

/**
 * Whether the path of a non-HTML miss also serves a page that `pageSeconds` caches. A route cannot tell the two apart.
 */
export function isAlsoPage({ miss, route }: RoutedMiss, { misses, hitUrls }: Evidence): boolean {
  if (route.ttl.pageSeconds === undefined || isHtml(miss)) return false;
  const isHere = (url: string): boolean => withoutQuery(url) === withoutQuery(miss.url);
  // Hits are recorded without a media type. Assume that they were for a page, unless this response has a max-age and so
  // can be a hit itself.
  const hasOwnHits = Object.values(miss.fields).some((value) => /max-?age=0*[1-9]/i.test(value));
  return (!hasOwnHits && hitUrls.some(isHere)) || misses.some((other) => isHtml(other.miss) && isHere(other.miss.url));
}
