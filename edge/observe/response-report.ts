// What an edge reports of a response in which no shard took part, so that it can be looked up by its request id:
// refusals, redirects, errors, and what came straight from the origin. An edge has no address at which it could be
// asked, so the report travels to the region's meter with the counts (./tally.worker.ts).
// **Decided: hits from an edge's copies are not reported.** They are the hottest path, and Cache-Status explains them.

import { ownCopy } from "../../config/own-copy.ts";
import { withoutSignature } from "../../config/spelling/signed-url.ts";
import type { TracedResponse } from "../../config/traced-response.ts";
import type { EpochMillis } from "../../config/units.ts";
import type { RegionId } from "../../config/world/regions.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Admitted, RefusedRequest } from "../request/admit.ts";
import { causeOfCounted } from "./cause.ts";
import type { CountedResponse } from "./count.ts";

interface ReportedRequest {
  readonly requestId: string;
  readonly answeredAt: EpochMillis;
  readonly received: { readonly method: string };
  readonly admitted: Pick<Admitted, "kind" | "url" | "route"> | Pick<RefusedRequest, "kind">;
}

/**
 * The report for the meter of `region`. Undefined for hits, for responses of shards, and if the URL must not be kept
 * there: the route's residency excludes the region, or the request was refused before its route was known.
 */
export function responseReport(
  { requestId, answeredAt, received, admitted }: ReportedRequest,
  counted: Omit<CountedResponse, "took">,
  region: RegionId,
): TracedResponse | undefined {
  const { route, status, answered, given } = counted;
  if (answered === undefined || answered.outcome === "hit") return undefined;
  if (admitted.kind === "refused" || admitted.route.residency?.includes(region) === false) return undefined;
  const { cacheStatus = [], timings = {} } = given?.facts ?? {};
  if (!cacheStatus.every((member) => member.startsWith("meridian-edge;"))) return undefined;
  return {
    requestId,
    at: answeredAt,
    tier: "edge",
    method: received.method,
    url: ownCopy(withoutSignature(admitted.url).slice(0, EDGE_LIMITS.reportedUrlCharacters)),
    route,
    status,
    ...answered,
    cause: causeOfCounted(counted, () => false),
    cacheStatus,
    timings,
  };
}
