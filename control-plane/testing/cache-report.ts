// What Meridian did with a request, from its members of the response's `Cache-Status` (edge/http/cache-status.ts). Those of
// other caches, such as the origin's own, do not count.

import { listOf } from "../../config/runtime/http/structured.ts";

export interface CacheReport {
  /**
   * `hit`: fresh from the cache. `stale`: from the cache, although expired. `revalidated`: from the cache, after the
   * origin has confirmed it. `miss`: from the origin. `bypass`: the same, and no cache took part. `none`: Meridian has
   * made the response itself, as for a redirect rule or an error.
   */
  readonly outcome: "hit" | "stale" | "revalidated" | "miss" | "bypass" | "none";
  /** Where the response came from. Whether the edge or the shard has a hit depends on timing. */
  readonly tier: "edge" | "shard" | "shield" | "origin" | undefined;
  /** Why the response was not a hit, such as `new` or `private` (docs/reference/errors.md). */
  readonly reason: string | undefined;
  /** For how long the cached response is still fresh. */
  readonly ttlSeconds: number | undefined;
  readonly region: string | undefined;
  /**
   * The name of the origin that responded. Only set if it is not the route's own origin, or if the route's origin has
   * replicas.
   */
  readonly origin?: string;
  /** Why the primary responded instead of a replica, such as `purged`. */
  readonly whyPrimary?: string;
}

interface Readable {
  get(name: string): string | null;
}

export function cacheReportOf(headers: Readable): CacheReport {
  const region = headers.get("meridian-region") ?? undefined;
  const members = (listOf(headers.get("cache-status") ?? "") ?? []).flatMap(([name, parameters]) => {
    const tier = (["edge", "shard", "shield"] as const).find((known) => `${name}` === `meridian-${known}`);
    return tier === undefined ? [] : [{ tier, parameters }];
  });
  // In `Cache-Status`, the first member is the last tier that the request reached.
  const [last] = members;
  if (last === undefined) return { outcome: "none", tier: undefined, reason: undefined, ttlSeconds: undefined, region };
  const { tier, parameters } = last;
  const [forwarded, detail, origin, whyPrimary] = ["fwd", "detail", "meridian-origin", "meridian-primary"].map((name) =>
    parameters.get(name)?.toString(),
  );
  const ttlSeconds = members.map((each) => each.parameters.get("ttl")).findLast((ttl) => typeof ttl === "number");
  const known = { ttlSeconds, region, ...(origin && { origin }), ...(whyPrimary && { whyPrimary }) };
  if (forwarded === undefined) {
    const isStale = ttlSeconds !== undefined && ttlSeconds < 0;
    return { outcome: isStale ? "stale" : "hit", tier, reason: isStale ? detail : undefined, ...known };
  }
  const isNew = forwarded === "uri-miss" && (detail === undefined || detail === "scout");
  const reason = isNew ? "new" : (detail ?? forwarded);
  if (forwarded === "miss") return { outcome: "none", tier: undefined, reason, ...known };
  if (forwarded === "bypass" || forwarded === "method") return { outcome: "bypass", tier: "origin", reason, ...known };
  const isConfirmed = parameters.get("fwd-status") === 304 && (forwarded === "stale" || forwarded === "request");
  return isConfirmed
    ? { outcome: "revalidated", tier, reason, ...known }
    : { outcome: "miss", tier: "origin", reason, ...known };
}
