// Continues a large response with the visitor's own request if the origin refuses a segment, or the segment's owner has
// a full disk. That costs hits, and not the download. The rest takes one request, and is not stored.
// It is accepted only from the same version.

import { partOf, sourceOf } from "../body/body-parts.ts";
import { type ByteSource, discard } from "../body/source.ts";
import { HeadersList } from "../http/headers-list.ts";
import type { ByteRange } from "../http/range.ts";
import { ORIGIN_FAILURES, SEGMENT_FAILURES } from "../tier/failures.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import type { SegmentSet } from "../tier/wire.ts";
import { SegmentError } from "./assemble.ts";
import { coveredBy } from "./segments.ts";

/** Sends the client's request to the origin, with these headers in place of its own range and conditions. */
export type FetchPart = (part: HeadersList) => Promise<UpstreamResponse>;

/** The failures that concern only a segment's owner, so that the edge's own request may succeed. */
const RESUMABLE: readonly SegmentError["reason"][] = [
  SEGMENT_FAILURES.noStorage,
  SEGMENT_FAILURES.refused,
  ORIGIN_FAILURES.challenged,
];

/**
 * Streams a range of an object from `segments`. If a shard cannot supply a segment, fetches the rest from the origin.
 * `hasBegun`: the client may have got bytes of the response, so no other response can replace it.
 */
export function resuming(
  segments: ByteSource,
  set: SegmentSet,
  range: ByteRange,
  { fetchPart, hasBegun }: { readonly fetchPart: FetchPart; readonly hasBegun: () => boolean },
): ByteSource {
  let source = segments;
  let position = range.first;
  let isCancelled = false;
  const read = async (): Promise<Uint8Array | undefined> => {
    try {
      return await source.read();
    } catch (cause) {
      if (!(cause instanceof SegmentError)) throw cause;
      // A 403 or a challenge page looks like a replaced object. Before the first byte, the request begins again.
      const isResumable = cause.reason === "replaced" ? hasBegun() : RESUMABLE.includes(cause.reason);
      if (!isResumable) throw cause;
      const rest = await restOf(set, { first: position, last: range.last }, fetchPart);
      if (rest === undefined) throw cause;
      source = rest;
      if (isCancelled) source.cancel();
      return source.read();
    }
  };
  return {
    async read() {
      const chunk = await read();
      if (chunk === undefined && position <= range.last && !isCancelled) throw new Error("the body ended too early");
      position += chunk?.byteLength ?? 0;
      return chunk;
    },
    cancel() {
      isCancelled = true;
      source.cancel();
    },
  };
}

/** These bytes from the origin, which may ignore the range. Undefined if it sends another version, or an error. */
async function restOf(
  set: SegmentSet,
  { first, last }: ByteRange,
  fetchPart: FetchPart,
): Promise<ByteSource | undefined> {
  const response = await fetchPart(
    HeadersList.from(Object.entries({ range: `bytes=${first}-${last}`, "if-range": set.etag })),
  );
  const covered = coveredBy(response, set);
  if (covered === undefined || covered.first > first || covered.last < last) return void discard(response.body);
  return sourceOf(partOf(response.body, { first: first - covered.first, last: last - covered.first }));
}
