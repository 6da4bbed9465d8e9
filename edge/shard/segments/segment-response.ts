// A shard's responses to a request for a segment: the segment's bytes, or an internal status for "replaced" or
// "absent". Like every response, a segment carries the purges that were known when it was fetched.

import { type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { Body } from "../../body/source.ts";
import type { Outcome } from "../../http/cache-status.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { rangeOf, SEGMENT_ABSENT, SEGMENT_REPLACED } from "../../segments/segments.ts";
import type { Entry } from "../../store/entry.ts";
import { metaOf, type ReleaseMeta, releaseFailure } from "../../store/release.ts";
import type { TierRequest, TierResponse, UpstreamFailure, UpstreamResponse } from "../../tier/tier.ts";
import { stampFor } from "../purges/stamp.ts";
import type { WantedSegment } from "./wanted-segment.ts";

export type SegmentResult =
  | {
      readonly kind: "segment";
      readonly entry: Entry;
      readonly body: Body;
      readonly outcome: Outcome;
      /** The response that brought the segment; absent if the segment came from the store. */
      readonly response?: UpstreamResponse;
    }
  | NoSegment;

export type NoSegment =
  /** The URL now returns another version. */
  | { readonly kind: "replaced" }
  /** The segment is not stored, and the request forbids fetching it. */
  | { readonly kind: "absent" }
  | { readonly kind: "failed"; readonly failure: UpstreamFailure };

/** A segment's entry, without its bytes. `seen`: the purges that were known when its fetch began. */
export function segmentEntry({ segment, target }: WantedSegment, seen: Vector, storedAt: EpochMillis): Entry {
  const { first, last } = rangeOf(segment, segment.index);
  const headers = HeadersList.from([
    ["content-range", `bytes ${first}-${last}/${segment.total}`],
    ["content-length", `${last - first + 1}`],
    ["etag", segment.etag],
  ]);
  const none = millis(0);
  const windows = { freshFor: none, staleWhileRevalidateFor: none, staleIfErrorFor: none };
  // A segment needs no lifetime, because it is served only while its manifest may be. Its age only limits its
  // retention, so it ignores the origin's `Age`.
  const freshness = { bornAt: storedAt, ...windows, mustRevalidate: true, alwaysRevalidate: true };
  const response = { status: 206, headers, freshness };
  const common = { kind: "entry", checkedVersion: -1, uses: 0 } as const;
  return { ...common, response, body: undefined, objectBytes: segment.total, seen, target, storedAt };
}

/** Turns a `SegmentResult` into a response. `releasing` returns the response's metadata for an outcome. */
export function segmentResponse(
  result: SegmentResult,
  request: TierRequest,
  purges: PurgeSet,
  releasing: (outcome: Outcome, upstream?: UpstreamResponse) => ReleaseMeta,
): TierResponse {
  const { tier } = request.context;
  switch (result.kind) {
    case "failed":
      return releaseFailure(request, result.failure, releasing({ kind: "failed", detail: result.failure.code }));
    case "replaced":
    case "absent": {
      const meta = metaOf(tier, releasing({ kind: "failed", detail: result.kind }));
      return {
        status: result.kind === "replaced" ? SEGMENT_REPLACED : SEGMENT_ABSENT,
        headers: new HeadersList(),
        body: { kind: "none" },
        meta: { ...meta, personal: true },
      };
    }
    case "segment": {
      const { target, response } = result.entry;
      const seen = stampFor(request.context, purges, target, result.entry.seen);
      const meta = metaOf(tier, releasing(result.outcome, result.response), {
        seen,
        bornAt: response.freshness.bornAt,
      });
      return { status: 206, headers: response.headers, body: result.body, meta };
    }
  }
}
