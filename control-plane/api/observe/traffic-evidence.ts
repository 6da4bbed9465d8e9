// Converts the meters' tops into the advisor's evidence about visitors' requests. In a full list, a new name replaces a
// rare one and inherits its count (config/runtime/metrics/tops.ts).

import { MASK } from "../../../config/runtime/metrics/masked-url.ts";
import type { TopCounts } from "../../../config/runtime/metrics/push-schemas.ts";
import { hitsOf, mostFrequent, parseCookieEntry, type Tops } from "../../../config/runtime/metrics/tops.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { isListable } from "../../../config/schema/rules.ts";
import type { Evidence } from "../../../edge/advice/evidence.ts";
import { savesAt } from "../../../edge/advice/saves.ts";
import { changingCookies, costlyCookies } from "./costly-cookies.ts";
import { hazardsIn } from "./top.ts";

/** How many of the most frequent misses the advisor replays. */
const TRIED_MISSES = 256;

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const requestsIn = (list: Tops["routes"] = {}): number => sum(Object.values(list).map(({ requests }) => requests));
const hasHits = (counts: TopCounts): boolean => hitsOf(counts) >= 1;

export function trafficEvidence(
  tops: Tops,
  { routes, isPurged, now }: Pick<Evidence, "routes" | "isPurged"> & { readonly now: EpochMillis },
): Evidence {
  const misses = mostFrequent(tops.misses ?? {})
    .slice(0, TRIED_MISSES)
    .flatMap(([name, { miss, requests, before, causes }]) => {
      if (miss === undefined) return [];
      // URLs that look equal once their secrets are masked are still cached separately, so each counts as its own
      // variant.
      const own = miss.url.includes(MASK) ? { ...miss, variant: name } : miss;
      return [{ miss: own, requests: requests + before, counted: requests, pages: causes }];
    });
  const hitUrls = Object.entries(tops.urls ?? {}).flatMap(([url, counts]) => (hasHits(counts) ? [url] : []));
  const harmlessCookies = costlyCookies(tops, routes).filter(
    ({ verdict, name }) => verdict === "harmless" && isListable(name.replace(/\*$/, "")),
  );
  const requests = Math.max(0, requestsIn(tops.routes) - requestsIn(tops.unadvised));
  const saves = Object.entries(tops.saves ?? {}).flatMap(([url, { causes }]) => savesAt(url, Object.keys(causes)));
  const setCookies = Object.keys(tops.setCookies ?? {}).map((entry) => parseCookieEntry(entry).name);
  const traffic = { now, harmlessCookies, changingCookies: changingCookies(tops, routes), setCookies, saves };
  const announces = saves.some(({ kind }) => kind === "announced");
  return { routes, misses, requests, hitUrls, hazards: hazardsIn(tops), isPurged: isPurged || announces, traffic };
}
