// Advice from the requests that `init`, `doctor` and `meridian/test` send themselves. Each probe stands for many
// visitors of its URL. So advice that helps 3 of 10 probes gains 30 %, and no first request is subtracted.

import type { Advice } from "../../config/runtime/explain/advice-schema.ts";
import type { Hazard } from "../../config/runtime/metrics/hazard.ts";
import { normalizeUrl, partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { routeForUrl } from "../request/cache-key.ts";
import { advise } from "./advisor.ts";
import { type Evidence, type ObservedMiss, routeOf } from "./evidence.ts";
import { refusalsIn } from "./hazards.ts";
import { type Exchange, missOf, requestOf } from "./miss.ts";

/** A tool's request, and the origin's response. */
export interface Probe extends Omit<Exchange, "route" | "cause">, Pick<ObservedMiss, "needs"> {
  /** Why the request missed, or `hit`. It is `new` for a request sent straight to the origin. */
  readonly cause: string;
  /** The origin has responded to two equal requests with different bodies. */
  readonly isUnsteady?: boolean | undefined;
  /** Whether the HTML body has a form's token (form-token.ts). */
  readonly hasFormToken?: boolean | undefined;
  /** Whether the body is rendered HTML without a doctype. */
  readonly isFragment?: boolean | undefined;
  /** The probe only finds out which cookies a new visitor gets, and is not counted as a request. */
  readonly isFirstVisit?: boolean | undefined;
  /** The response came through Meridian, so the route's rules may have changed its headers. */
  readonly isDelivered?: boolean | undefined;
}

/**
 * Whether a route's actions change the caching headers that clients see. Advice would then wrongly blame the origin.
 */
function hidesCaching({ actions }: Route): boolean {
  const { remove = [], set = {}, add = {} } = actions?.response ?? {};
  const names = [...remove, ...Object.keys({ ...set, ...add })];
  return names.some((name) => /^(?:.*-control|expires|vary|set-cookie)$/i.test(name));
}

export interface ProbedSite extends Pick<Evidence, "routes" | "isPurged"> {
  /** What a running CDN knows from visitors' requests: the response of `/v1/top`. */
  readonly traffic?:
    | { readonly advice?: readonly Advice[] | undefined; readonly hazards?: readonly Hazard[] | undefined }
    | undefined;
}

/** The advice for a site. Advice against wrong pages comes first, even if only real traffic has shown the need. */
export function adviseOnProbes(probes: readonly Probe[], { routes, isPurged, traffic }: ProbedSite): Advice[] {
  const misses = probes.flatMap((probe) => observedIn(probe, routes) ?? []);
  const hitUrls = probes.filter(({ cause }) => cause === "hit").map(({ url }) => url);
  const refusals = misses.flatMap(({ miss }) => refusalsIn({ ...miss, method: "GET", request: requestOf(miss) }));
  const hazards = [...(traffic?.hazards ?? []), ...refusals];
  const requests = probes.filter(({ isFirstVisit }) => !isFirstVisit).length;
  // Ignore cookie warnings for pages that differ on every request, where every cookie seems to matter.
  const unsteady = probes.flatMap(({ url, isUnsteady }) => (isUnsteady ? partsOfUrl(url).path : []));
  const urgent = (traffic?.advice ?? []).filter(
    ({ preventsWrongPages, paths }) => preventsWrongPages && !paths.every((path) => unsteady.includes(path)),
  );
  const isNew = (one: Advice): boolean => !one.preventsWrongPages || !urgent.some(({ route }) => route === one.route);
  return [...urgent, ...advise({ routes, isPurged, misses, hitUrls, hazards, requests }).filter(isNew)];
}

function observedIn(probe: Probe, routes: readonly Route[]): ObservedMiss | undefined {
  const { needs, isUnsteady, hasFormToken, isFragment, isFirstVisit, isDelivered, ...exchange } = probe;
  const normal = normalizeUrl(exchange.url);
  if (normal.kind === "invalid" || exchange.cause === "hit") return undefined;
  const route = routeOf(routes, normal.url);
  if (route === undefined || (isDelivered && hidesCaching(route))) return undefined;
  const miss = missOf({ ...exchange, url: normal.url, route: routeForUrl(route, normal.url) });
  const requests = isFirstVisit ? 0 : 1;
  const pages = hasFormToken ? { token: 1 } : isFragment ? { fragment: 1 } : undefined;
  return miss && { miss: isUnsteady ? { ...miss, isUnsteady } : miss, requests, counted: requests, needs, pages };
}
