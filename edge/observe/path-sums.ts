// Counts requests by path, for the table of URLs: the lists `paths` and `failures` of tops.ts. Meters keep these for a
// day, so a name has no query, only a `?` if the cache key has one. There is no sample: the counts are exact until a
// list is full (tops.ts).

import { addressesIn, clientSetOf } from "../../config/runtime/metrics/client-set.ts";
import { isExcluded } from "../../config/runtime/metrics/hit-ratio.ts";
import type { Content } from "../../config/runtime/metrics/metric-catalogue.ts";
import type { TopCounts } from "../../config/runtime/metrics/push-schemas.ts";
import { addTop, isRefusal, type Tops, trimPaths } from "../../config/runtime/metrics/tops.ts";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import type { Admitted } from "../request/admit.ts";
import { sharingOf } from "./popular-url.ts";
import { keyedUrl, type RequestRecord } from "./record.ts";

/** The maximum number of paths whose counts are buffered before they go into the top lists. */
const SUMMED_PATHS = 500;

type PathSum = { -readonly [Name in keyof TopCounts]: TopCounts[Name] } & {
  millis: number;
  readonly causes: Record<string, number>;
  latest: NonNullable<TopCounts["latest"]>;
};

/** Sums requests by path in a map, which is cheaper than updating the top lists each time. */
export class PathSums {
  readonly #tops: Tops;
  readonly #sums = new Map<string, PathSum>();

  constructor(tops: Tops) {
    this.#tops = tops;
  }

  add(record: RequestRecord, content: Content): void {
    const { admitted } = record.request;
    const { status, answered, respondedAt: at } = record.response;
    const name = admitted.kind === "refused" ? record.sentUrl : pathOf(admitted);
    const cause = record.cause();
    const latest = { at, status, content };
    const known = this.#sums.get(name);
    const sum = known ?? { requests: 0, millis: 0, causes: {}, before: 0, latest };
    sum.requests += 1;
    sum.millis += record.took;
    sum.latest = latest;
    if (cause !== undefined) sum.causes[cause] = (sum.causes[cause] ?? 0) + 1;
    if (isExcluded(record.response)) sum.excluded = (sum.excluded ?? 0) + 1;
    if (sum.isShared === undefined && sharingOf(record).isShared) sum.isShared = true;
    if (status >= 400 && status < 500) sum.clientErrors = { count: (sum.clientErrors?.count ?? 0) + 1, at, status };
    // A waiting room responds with 503, which is no failure.
    const isError = status >= 500 ? answered?.outcome !== "refused" : status >= 400;
    sum.failedInRow = isError ? (sum.failedInRow ?? 0) + 1 : 0;
    addClient(sum, record);
    if (isError && status >= 500) {
      const causes = cause === undefined ? {} : { [cause]: 1 };
      const failure = { requests: 1, causes, before: 0, latest, ...(sum.isShared && { isShared: sum.isShared }) };
      addTop(this.#tops, "failures", name, failure);
    }
    if (known !== undefined) return;
    this.#sums.set(ownCopy(name), sum);
    if (this.#sums.size >= SUMMED_PATHS) this.flush();
  }

  flush(): void {
    for (const [name, sum] of this.#sums) addTop(this.#tops, "paths", name, sum);
    this.#sums.clear();
    trimPaths(this.#tops);
  }
}

/** Notes who was served or refused, so that one robot's refusals are not taken for a failure of the site. */
function addClient(sum: PathSum, { request: { admitted, received }, response }: RequestRecord): void {
  if (admitted.kind === "refused") return;
  const client = clientSetOf(admitted.client.address, received.headers.get("user-agent"));
  if (sum.failedInRow === 0) {
    sum.served = (sum.served ?? 0) | client;
    sum.refused = 0;
  } else if (isRefusal(response.status)) {
    sum.refused = (sum.refused ?? 0) | (response.given === undefined ? addressesIn(client) : client);
  }
}

function pathOf(admitted: Admitted): string {
  const query = admitted.url.indexOf("?");
  if (query < 0) return admitted.url;
  return admitted.url.slice(0, keyedUrl(admitted).includes("?") ? query + 1 : query);
}
