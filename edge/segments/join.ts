// Turns a reply that is the manifest of a large object into the object (large-response.ts). The manifest may turn out to be of no
// use: the object was replaced, or the manifest is a copy whose bytes the data centre lacks.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { millis } from "../../config/runtime/units.ts";
import type { Admitted, AdmittedRequest } from "../request/admit.ts";
import { contextOf } from "../request/context.ts";
import type { DataCentreStore } from "../store/data-centre-store.ts";
import type { ManifestResponse } from "../tier/reply.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import { type EdgeSegmentPorts, LargeResponse, type RefetchReason } from "./large-response.ts";
import { NearSegments } from "./near-segments.ts";

export interface JoinPorts {
  readonly waitUntil: (work: Promise<unknown>) => void;
  /** The data centre's store; undefined where there is none. */
  store(admitted: Admitted): DataCentreStore | undefined;
  segmentOwners(serving: AdmittedRequest, region: RegionId): EdgeSegmentPorts;
}

interface JoinOptions extends Pick<EdgeSegmentPorts, "fetchFromOrigin"> {
  /** The version of the region's ring. */
  readonly ring: string;
  /** The request will not be repeated, so it fails if the object was replaced. */
  readonly isLast: boolean;
}

/** Builds the full response from a manifest and its segments, or says why the manifest must be fetched again. */
export function joinSegments(
  serving: AdmittedRequest,
  { response, region }: { readonly response: ManifestResponse; readonly region: RegionId },
  { ring, isLast, fetchFromOrigin }: JoinOptions,
  ports: JoinPorts,
): Promise<UpstreamResponse | RefetchReason> {
  const { method, headers, admitted } = serving;
  const owners = ports.segmentOwners(serving, region);
  const { segments, details } = response.meta.head;
  // The name under which the data centre's store keeps the segments. It is set only if the edge has a copy of the
  // manifest.
  const { segmentsName: name } = response;
  const store = name === undefined ? undefined : ports.store(admitted);
  const nearPorts = store && { store, now: owners.now, waitUntil: ports.waitUntil };
  const near = nearPorts && name ? new NearSegments(nearPorts, name, segments, details.ttl) : undefined;
  const request = { method, headers, context: contextOf(serving, ring, millis(0)) };
  return new LargeResponse({ ...owners, near, fetchFromOrigin }, request, response, isLast).begin();
}
