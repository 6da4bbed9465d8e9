// How much of a response came from the store and how much was fetched. The headers are sent before most of the body is
// read, so it reports what the segments' owners had stored at the start: all (a hit) or some (a partial hit, RFC 9211
// section 2.2). Segments may still be evicted meanwhile; metrics count the actual bytes at the end.

import { type ByteRange, selectRange } from "../http/range.ts";
import type { TierRequest, TierResponse } from "../tier/tier.ts";
import type { SegmentSet } from "../tier/wire.ts";
import { rangeOf, segmentsOf } from "./segments.ts";

/** How many bytes of a response came from the cache, and how many were fetched. */
export interface ServedBytes {
  readonly stored: number;
  readonly fetched: number;
}

/** The bytes of the object with this manifest that a request receives. */
export function bytesWanted(
  { headers }: TierRequest,
  head: Pick<TierResponse, "status" | "headers">,
  { total }: SegmentSet,
): readonly ByteRange[] {
  const range = selectRange(headers.get("range"), headers.get("if-range"), head, total);
  switch (range.kind) {
    case "part":
      return [range];
    case "parts":
      return range.parts;
    case "whole":
    case "unsatisfiable":
      return [{ first: 0, last: total - 1 }];
  }
}

/** The indexes of the segments that contain some of these bytes, sorted and without duplicates. */
export function segmentsWith(set: SegmentSet, ranges: readonly ByteRange[]): readonly number[] {
  const indexes = new Set<number>();
  for (const range of ranges) {
    const { first, last } = segmentsOf(set, range);
    for (let index = first; index <= last; index += 1) indexes.add(index);
  }
  return [...indexes].sort((a, b) => a - b);
}

/** How many of these bytes lie in the segments that are stored, and how many do not. */
export function shareOf(set: SegmentSet, ranges: readonly ByteRange[], held: ReadonlySet<number>): ServedBytes {
  const all = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  let stored = 0;
  for (const index of held) {
    const segment = rangeOf(set, index);
    for (const { first, last } of ranges) {
      stored += Math.max(0, Math.min(last, segment.last) - Math.max(first, segment.first) + 1);
    }
  }
  return { stored, fetched: all - stored };
}
