// Decides which part of an object a fill requests, and which requests a stored part can serve.

import { equalsStrongly } from "../../http/entity-tag.ts";
import { type ByteRange, selectRange } from "../../http/range.ts";
import { alignedRange, SEGMENT_BYTES } from "../../segments/segments.ts";
import { expectedOf, type Known } from "../../sharing/known.ts";
import { hasLifetime, isReusable, isTooLarge } from "../../sharing/ranges.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierRequest } from "../../tier/tier.ts";
import type { Found } from "../request/lookup-result.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/**
 * The range that a fill requests. `aligned`: one segment, which all requests for bytes in it share; `verbatim`: the
 * client's own range, for that client alone; `rest`: the bytes that an entry lacks.
 */
export type PartWanted =
  | { readonly kind: "aligned"; readonly range: string; readonly ifRange: undefined }
  | { readonly kind: "verbatim"; readonly range: string; readonly ifRange: string | undefined }
  | { readonly kind: "rest"; readonly range: string; readonly ifRange: string | undefined; readonly held: Entry };

/** The range that a fill requests, if not the whole object, and whether the response may be split into segments. */
export interface HowToFetch {
  readonly part?: PartWanted | undefined;
  readonly unsegmented?: true | undefined;
}

/**
 * Matches a well-formed `Range`. Only such a range is sent with a revalidation, because a failure would affect every
 * request that has joined.
 */
const PLAIN_RANGE = /^bytes=\d{0,15}-\d{0,15}(, ?\d{0,15}-\d{0,15})*$/;

/** Whether a request is for a range of a file whose other bytes would be fetched in vain (sharing/ranges.ts). */
export function wantsOnlyItsRange({ request, visitor }: ShardRequest, found: Found, known: () => Known): boolean {
  if (visitor.isFill || request.method !== "GET" || !request.headers.has("range")) return false;
  if (found.kind === "entry") return !isReusable(found.entry.response);
  const expected = expectedOf(known());
  return expected !== undefined && isTooLarge(expected);
}

/** Which bytes a fetch requests. `replaced`: how often the object has changed during this request. */
export function howToFetch(
  { request, route }: Pick<ShardRequest, "request" | "route">,
  found: Found,
  flightKind: "shared-fill" | "own-fill" | "own-request",
  replaced: number,
): HowToFetch {
  if (found.kind === "entry" && flightKind !== "own-request") {
    const { entry, reuse } = found;
    if (reuse.kind !== "revalidate") return { part: restToFetch(entry) };
    return canServeFromPart(request, entry) ? { part: partIfChanged(request, entry) } : {};
  }
  const part = partToFetch(request, flightKind === "shared-fill" ? route.forward : "all");
  return replaced > 1 ? { part, unsegmented: true } : { part };
}

/**
 * The range to fetch if the object is not stored: a segment, or the client's own range if `forward` is "all". Undefined
 * for the whole object.
 */
export function partToFetch({ method, headers }: TierRequest, forward: "key" | "all"): PartWanted | undefined {
  const range = headers.get("range");
  // mutant: whole-files-for-ranges
  if (method !== "GET" || range === undefined) return undefined;
  if (forward === "all") return { kind: "verbatim", range, ifRange: headers.get("if-range") };
  const aligned = alignedRange(range);
  return aligned === undefined ? undefined : { kind: "aligned", range: aligned, ifRange: undefined };
}

/**
 * The range to send with a revalidation, in case the file has changed (RFC 9110 section 13.2.2). Normally that is a
 * segment. A file without a lifetime is revalidated for every request, and gets the client's own range.
 */
function partIfChanged(request: TierRequest, { response, segments, part, body }: Entry): PartWanted | undefined {
  if (hasLifetime(response.freshness)) return segments && partToFetch(request, "key");
  const own = partToFetch(request, "all");
  if (own === undefined || !PLAIN_RANGE.test(own.range)) return undefined;
  const total = (segments ?? part)?.total ?? body?.byteLength ?? 0;
  return selectRange(own.range, own.ifRange, response, total).kind === "whole" ? undefined : own;
}

/** The bytes that a partial entry lacks; undefined if fetching them would take two requests. */
function restToFetch(held: Entry): PartWanted | undefined {
  if (held.part === undefined || held.body === undefined) return undefined;
  const { first, total } = held.part;
  const end = first + held.body.byteLength;
  const etag = held.response.headers.get("etag");
  const ifRange = etag !== undefined && equalsStrongly(etag, etag) ? etag : undefined;
  // Without a strong ETag, the missing bytes could not be joined to the stored part, so do not request them.
  if (ifRange === undefined && total > SEGMENT_BYTES) return undefined;
  if (first === 0) return { kind: "rest", range: `bytes=${end}-`, ifRange, held };
  return end === total ? { kind: "rest", range: `bytes=0-${first - 1}`, ifRange, held } : undefined;
}

/** Whether a partial entry can serve a request. */
export function canServeFromPart(request: TierRequest, entry: Entry): boolean {
  if (entry.part === undefined || request.method === "HEAD") return true;
  const { first, total } = entry.part;
  const end = first + (entry.body?.byteLength ?? 0);
  const { headers } = request;
  const range = selectRange(headers.get("range"), headers.get("if-range"), entry.response, total);
  const lies = (part: ByteRange): boolean => part.first >= first && part.last < end;
  switch (range.kind) {
    case "whole":
      return false;
    case "unsatisfiable":
      return true;
    case "part":
      return lies(range);
    case "parts":
      return range.parts.every(lies);
  }
}
