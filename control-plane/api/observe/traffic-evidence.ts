// What the advisor is told of visitors' requests: the meters' lists, as evidence. A list's rare names replace each other,
// and a name stands for those that it has replaced (config/runtime/metrics/tops.ts).

import { mostFrequent, type TopCounts, type Tops } from "../../../config/runtime/metrics/tops.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { Route } from "../../../config/schema/schema.ts";
import type { Evidence } from "../../../edge/advice/evidence.ts";
import { costlyCookies } from "./costly-cookies.ts";

/** The most frequent misses of all regions that are tried. */
const TRIED_MISSES = 256;

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const hasHits = ({ requests, causes }: TopCounts): boolean => requests - sum(Object.values(causes)) >= 1;

/** `tops`: the lists of all regions together. */
export function trafficEvidence(
  tops: Tops,
  {
    routes,
    isPurged,
    now,
  }: { readonly routes: readonly Route[]; readonly isPurged: boolean; readonly now: EpochMillis },
): Evidence {
  const misses = mostFrequent(tops.misses ?? {})
    .slice(0, TRIED_MISSES)
    .flatMap(([, { miss, requests, before }]) =>
      miss ? [{ miss, requests: requests + before, counted: requests }] : [],
    );
  const hitUrls = Object.entries(tops.urls ?? {}).flatMap(([url, counts]) => (hasHits(counts) ? [url] : []));
  const harmlessCookies = costlyCookies(tops, routes).filter(
    ({ verdict, name }) => verdict === "harmless" && LISTABLE.test(name),
  );
  const requests = sum(Object.values(tops.routes ?? {}).map((counts) => counts.requests));
  return { routes, misses, requests, hitUrls, isPurged, traffic: { now, harmlessCookies } };
}

/** Clients invent names. A route's lists accept these names and patterns (RFC 6265 section 4.1.1). */
const LISTABLE = /^[!#$%&'+.^_`|~0-9A-Za-z-]+\*?$/;
