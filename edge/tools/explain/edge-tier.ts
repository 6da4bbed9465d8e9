// Explains whether edges may store a copy of a response, and what the next request in the client's data centre would
// get. An edge has no address, so no edge is queried. The result follows from the route, and from what the region's
// shard has stored.

import type { NotCopied } from "../../../config/runtime/explain/explanation.ts";
import type { EdgeTier } from "../../../config/runtime/explain/explanation-schema.ts";
import { MiB } from "../../../config/runtime/units.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../limits.ts";
import type { Admitted } from "../../request/admit.ts";
import type { InspectedRegion } from "./next-response.ts";

const NOT_COPIED: Readonly<Record<NotCopied, string>> = {
  uncached: "no cache takes part in this request",
  route: 'the route has edgeCache: "never"',
  residency: "the route has a residency, and an edge may be anywhere",
  private: "the response belongs to one client",
  "cut-off": "the region is cut off, and grants no leases",
  large: `the body is larger than ${EDGE_LIMITS.copyBytes / MiB} MiB, and is not stored in segments`,
  changed: `a write such as a POST has changed the URL in the last ${SHARD_LIMITS.changedUncopiedMillis / 1000} seconds`,
};

/** Explains the edge's part in a request. `report` comes from the client's first region, if that region was queried. */
export function edgeTier(admitted: Pick<Admitted, "handling" | "route">, report?: InspectedRegion): EdgeTier {
  const because = whyNotCopied(admitted, report);
  if (because !== undefined) return { copies: false, because, text: `No copy, because ${NOT_COPIED[because]}.` };
  const leaseSeconds = admitted.route.edgeLeaseSeconds;
  const use = `serves it for up to ${leaseSeconds} s after any response from the region, and then asks the region to confirm it.`;
  if (typeof report !== "object") {
    return { copies: true, leaseSeconds, text: `Keeps a copy of the region's fresh hits. An edge with one ${use}` };
  }
  const isHit = report.lookup === "fresh" && report.wholeBy === undefined;
  const text = isHit
    ? `Keeps a copy of the next response. An edge that has one already ${use}`
    : "Fetches from the region, and keeps a copy once the response is a fresh hit there.";
  return { copies: true, leaseSeconds, text };
}

function whyNotCopied(
  { handling, route }: Pick<Admitted, "handling" | "route">,
  report: InspectedRegion | undefined,
): NotCopied | undefined {
  if (handling !== "lookup") return "uncached";
  if (route.residency !== undefined) return "residency";
  if (route.edgeCache === "never") return "route";
  if (typeof report !== "object") return undefined;
  if (report.lookup === "unshared") return "private";
  return report.trust === "full" ? report.notCopied : "cut-off";
}
