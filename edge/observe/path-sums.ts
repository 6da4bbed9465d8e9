// Counts requests by path, for the table of URLs: the lists `paths` and `failures` of tops.ts. Meters keep these for a
// day, so a name has no query, only a `?` if the cache key has one. There is no sample: the counts are exact while an
// isolate sees few enough paths. Beyond that, only slow and failed requests bring in new ones.

import type { Content } from "../../config/runtime/metrics/metric-catalogue.ts";
import { addTop, PATH_LISTS, SLOW_MILLIS, type TopCounts, type Tops } from "../../config/runtime/metrics/tops.ts";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import type { Admitted } from "../request/admit.ts";
import { keyedUrl, type RequestRecord } from "./record.ts";

interface PathSum extends TopCounts {
  requests: number;
  millis: number;
  readonly causes: Record<string, number>;
  latest: NonNullable<TopCounts["latest"]>;
}

/** Adds up requests until their counts are sent, so that a known path costs one look-up. */
export class PathSums {
  readonly #tops: Tops;
  readonly #sums = new Map<string, PathSum>();

  constructor(tops: Tops) {
    this.#tops = tops;
  }

  /** Counts a request that has a route. */
  add(record: RequestRecord, content: Content): void {
    const { admitted } = record.request;
    if (admitted.kind === "refused") return;
    const { status, answered, answeredAt: at } = record.response;
    const name = pathOf(admitted);
    const cause = record.cause();
    const latest = { at, status, content };
    const known = this.#sums.get(name);
    const sum = known ?? { requests: 0, millis: 0, causes: {}, before: 0, latest };
    sum.requests += 1;
    sum.millis += record.took;
    sum.latest = latest;
    if (cause !== undefined) sum.causes[cause] = (sum.causes[cause] ?? 0) + 1;
    // A waiting room answers with 503, which is no failure.
    const isFailure = status >= 500 && answered?.outcome !== "refused";
    if (isFailure) {
      const causes = cause === undefined ? {} : { [cause]: 1 };
      addTop(this.#tops, "failures", name, { requests: 1, causes, before: 0, latest }, PATH_LISTS.failures);
    }
    if (known !== undefined) return;
    if (this.#sums.size < PATH_LISTS.paths) this.#sums.set(ownCopy(name), sum);
    else if (isFailure || record.took >= SLOW_MILLIS) addTop(this.#tops, "paths", name, sum, PATH_LISTS.paths);
  }

  /** Moves everything to the lists. */
  flush(): void {
    for (const [name, sum] of this.#sums) addTop(this.#tops, "paths", name, sum, PATH_LISTS.paths);
    this.#sums.clear();
  }
}

function pathOf(admitted: Admitted): string {
  const query = admitted.url.indexOf("?");
  if (query < 0) return admitted.url;
  return admitted.url.slice(0, keyedUrl(admitted).includes("?") ? query + 1 : query);
}
