// Advice from the requests that a tool has sent itself: `init`, `doctor` and `meridian/test`. Each stands for the many
// that visitors would send for its URL, so a share is one of the probes, and no first request is subtracted.

import type { Advice } from "../../config/runtime/advice.ts";
import { normaliseUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { routeForUrl } from "../request/cache-key.ts";
import { advise } from "./advisor.ts";
import { type ObservedMiss, routeOf } from "./evidence.ts";
import { type Exchange, missOf } from "./miss.ts";

/** A tool's request, and the origin's response. */
export interface Probe extends Omit<Exchange, "route" | "cause">, Pick<ObservedMiss, "needs"> {
  /** Why it has missed. `hit`: it has not. `new`: it went to the origin without a cache. */
  readonly cause: string;
  /** The origin has answered two equal requests with different bodies. */
  readonly isUnsteady?: boolean | undefined;
  /** What `hasFormToken` (form-token.ts) says of its body, if that is HTML. */
  readonly hasFormToken?: boolean | undefined;
  /** It only shows which cookies a new visitor gets, and counts as no request. */
  readonly isFirstVisit?: boolean | undefined;
  /** The response came through Meridian, so the route's rules may have changed its headers. */
  readonly isDelivered?: boolean | undefined;
}

/** Whether a route hides the origin's caching headers from clients. Advice would then blame the origin for a rule. */
function hidesCaching({ actions }: Route): boolean {
  const { remove = [], set = {}, add = {} } = actions?.response ?? {};
  const names = [...remove, ...Object.keys({ ...set, ...add })];
  return names.some((name) => /^(?:.*-control|expires|vary|set-cookie)$/i.test(name));
}

/** The advice on these routes. `isPurged`: whether something is known to purge the site. */
export function adviseOnProbes(
  probes: readonly Probe[],
  site: { readonly routes: readonly Route[]; readonly isPurged: boolean },
): Advice[] {
  const misses = probes.flatMap(({ needs, isUnsteady, isFirstVisit, isDelivered, ...exchange }): ObservedMiss[] => {
    const normal = normaliseUrl(exchange.url);
    if (normal.kind === "invalid" || exchange.cause === "hit") return [];
    const route = routeOf(site.routes, normal.url);
    if (route === undefined || (isDelivered && hidesCaching(route))) return [];
    const miss = missOf({ ...exchange, url: normal.url, route: routeForUrl(route, normal.url) });
    const requests = isFirstVisit ? 0 : 1;
    return miss ? [{ miss: isUnsteady ? { ...miss, isUnsteady } : miss, requests, counted: requests, needs }] : [];
  });
  const hitUrls = probes.filter(({ cause }) => cause === "hit").map(({ url }) => url);
  return advise({ ...site, misses, hitUrls, requests: probes.filter(({ isFirstVisit }) => !isFirstVisit).length });
}
