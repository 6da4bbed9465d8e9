// Repeats a request that a cache has just served, and counts whether the origin now sends another version of the
// response (origin-check.ts). The client does not wait for this check. The region then stores the current version.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { addTop } from "../../../config/runtime/metrics/tops.ts";
import { now } from "../../../config/runtime/time/timers.worker.ts";
import { discard } from "../../body/source.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import { edgeCounters } from "../../observe/counters.worker.ts";
import { keyedUrl } from "../../observe/record.ts";
import type { AdmittedRequest } from "../../request/admit.ts";
import { newRequestId } from "../../request/request-id.worker.ts";
import type { UpstreamResponse } from "../../tier/tier.ts";
import type { EdgePorts } from "../edge-ports.ts";
import { fetchAsMeridian } from "../fetch-from-regions.ts";
import type { WorkerEdge } from "../isolate.worker.ts";
import { type ComparedResponse, compareVersions, confirming, isComparable } from "./origin-check.ts";

/** Compares a region's response with the origin's current one, if the response is sampled. */
export function checkOrigin(
  serving: AdmittedRequest,
  { response, region }: { readonly response: UpstreamResponse; readonly region: RegionId },
  edge: WorkerEdge,
  ports: EdgePorts,
): void {
  const { sample } = edge.common;
  if (response.meta?.answered.outcome !== "hit" || !sample.isDue(response.responseAt)) return;
  const { status, headers } = response;
  const stored = { status, headers, answered: response.meta.answered };
  // The origin has no rendition to compare.
  if (serving.image?.kind === "rendition" || !isComparable(serving, stored)) return;
  ports.waitUntil(compare(serving, stored, { region, responses: sample.take(response.responseAt) }, edge, ports));
}

async function compare(
  serving: AdmittedRequest,
  stored: ComparedResponse,
  { region, responses }: { readonly region: RegionId; readonly responses: number },
  edge: WorkerEdge,
  ports: EdgePorts,
): Promise<void> {
  // With the client's request id, `meridian explain` would report this request instead of the client's.
  const own = { ...confirming(serving), requestId: newRequestId(), arrivedAt: now() };
  const present = await fetchAsMeridian(edge, ports, own, region);
  const counters = edgeCounters(region);
  if (present.kind === "refused") return counters.count("meridian_origin_checks_total", { compared: "failed" });
  const { status, headers, meta, body } = present.response;
  discard(body);
  const compared = meta ? compareVersions(stored, { status, headers, answered: meta.answered }) : "failed";
  counters.count("meridian_origin_checks_total", { compared });
  if (compared !== "different") return;
  const counts = { requests: responses, causes: { "changed-at-origin": responses }, before: 0 };
  addTop(counters.tops, "outdated", keyedUrl(serving.admitted), counts, EDGE_LIMITS.topNames);
}
