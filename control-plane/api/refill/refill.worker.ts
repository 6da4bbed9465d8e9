// Refills after a purge: asks the regions' meters what is popular, and has each region's warmers fetch its part. Every
// visit demands its purge, so no tier answers it with an older response, whatever the purge's state.
// Invariant: a refill never fails its purge. Each region and each visit that is not warm afterwards is in the result.

import { LIMITS } from "../../../config/limits.ts";
import type { PopularUrl } from "../../../config/runtime/metrics/popular-urls.ts";
import { millis } from "../../../config/runtime/units.ts";
import type { Warmed, WarmOrder } from "../../../config/runtime/warming.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { PrefetchRun } from "../../client/prefetch-run.ts";
import type { Receipt } from "../../hub/commands.ts";
import type { TokenRecord } from "../access/access.ts";
import { mayRead } from "../access/token-limits.ts";
import { ask, askAll, type NodeFailure } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";
import type { PrefetchLine, PrefetchResult } from "../prefetch/lines.ts";
import { countIn, lineOf } from "../prefetch/prefetch.ts";
import { chooseVisits, type RefillVisit } from "./choice.ts";

/** Warmers of a region, and the concurrent visits of each: one of its six connections is left for probes. */
const WARMERS = 4;
const WARMER_VISITS = 5;
/** Visits of one region in a refill. A URL has several if the cache key has the country. */
const REGION_VISITS = 2 * LIMITS.refillUrls;
/** The share of the strictest origin's `maxConcurrent` that a region's visits take. The rest is left to clients. */
const ORIGIN_SHARE = 1 / 4;
/**
 * In the local run, a refill begins this long after its purge, when the meters have counted the requests before it.
 * People try a page and purge it at once.
 */
const LOCAL_COUNTS_MILLIS = 1_200;

const NOT_REACHED: Warmed = {
  kind: "failed",
  detail: `it was not fetched within the limits of a refill: ${LIMITS.refillMillis / 1000} s, and ${REGION_VISITS} requests in a region`,
};

/** Fetches the `most` most requested URLs that these purges match, and that the token may request. */
export async function refill(
  ports: ControlPorts,
  token: TokenRecord,
  purges: readonly Receipt[],
  most: number,
): Promise<PrefetchResult> {
  const uncounted = Math.min(0, (purges.at(-1)?.acceptedAt ?? 0) - ports.now()) + LOCAL_COUNTS_MILLIS;
  if (ports.localMode && uncounted > 0) await ports.pause(millis(uncounted));
  const answers = await askAll<PopularUrl[]>(ports, ports.meter, { path: "/popular" });
  const matching = chooseVisits(
    answers.flatMap((one) => (one.kind === "answer" ? [{ region: one.region, popular: one.body }] : [])),
    { purges, most, purgedUrls: ports.purgedUrls },
  );
  const chosen = matching.filter((visits) => visits.every(({ url }) => mayRead(token, url)));
  const byRegion = [...Map.groupBy(chosen.flat(), ({ region }) => region)];
  const visited = await Promise.all(byRegion.map(([region, visits]) => warmRegion(ports, region, visits)));
  const unnamed = answers.flatMap((one): PrefetchLine[] => {
    if (one.kind === "answer") return [];
    const detail = `${one.region} was not refilled, because its meter ${failureText(one)}`;
    return [{ kind: "failed", url: "*", region: one.region, detail }];
  });
  // A token that is limited to tags may purge URLs that it may neither request nor see.
  if (chosen.length < matching.length) {
    const detail = `the token may not request ${matching.length - chosen.length} of the matching URLs: add their hosts to its limits`;
    unnamed.push({ kind: "failed", url: "*", detail });
  }
  return { ...resultOf([...unnamed, ...visited.flat()]), urls: chosen.length, regions: byRegion.length };
}

/** All regions take their URLs in the same order, so they share the shield's fills. */
async function warmRegion(ports: ControlPorts, region: RegionId, visits: RefillVisit[]): Promise<PrefetchLine[]> {
  const strictest = Math.min(...Object.values(ports.config.origins).map(({ maxConcurrent }) => maxConcurrent));
  const atOnce = Math.max(1, Math.min(WARMERS * WARMER_VISITS, Math.floor(strictest * ORIGIN_SHARE), visits.length));
  const warmers = Math.ceil(atOnce / WARMER_VISITS);
  const warmShare = async (warmer: number): Promise<PrefetchLine[]> => {
    const share = visits.filter((_, index) => index % warmers === warmer);
    const command: WarmOrder = {
      v: 1,
      queries: share.slice(0, REGION_VISITS / warmers),
      concurrency: Math.floor(atOnce / warmers),
      withinMillis: millis(LIMITS.refillMillis),
    };
    const node = { node: ports.warmer(region, warmer), region };
    const timeout = millis(LIMITS.refillMillis + LIMITS.gatherTimeoutMillis);
    const answer = await ask<(Warmed | null)[]>(ports, node, { path: "/warm", command }, timeout);
    return share.map((visit, index) =>
      answer.kind === "answer"
        ? lineOf(visit, answer.body[index] ?? NOT_REACHED)
        : lineOf(visit, { kind: "failed", detail: `${region} ${failureText(answer)}` }),
    );
  };
  return (await Promise.all(Array.from({ length: warmers }, (_, warmer) => warmShare(warmer)))).flat();
}

const failureText = (failure: NodeFailure): string =>
  failure.kind === "refused" ? `refused: ${failure.refusal.detail}` : failure.detail;

/** The same result as a prefetch with these lines has. */
function resultOf(lines: readonly PrefetchLine[]): PrefetchResult {
  const run = new PrefetchRun([]);
  for (const line of lines) {
    run.add(line);
    countIn(run.result, line);
  }
  return run.result;
}
