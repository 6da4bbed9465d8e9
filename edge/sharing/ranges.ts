// Decides when a range request bypasses the cache. A fill fetches more than its visitor wants: a segment, or the whole
// file. That pays only if the rest can be stored and reused. Otherwise the range is forwarded unchanged, so 16 KB of a
// huge map without an ETag cost the origin 16 KB.

import { KiB } from "../../config/runtime/units.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { membersOf } from "../http/list.ts";
import { readContentRange } from "../http/range.ts";
import type { Freshness, StoredResponse } from "../http/stored-response.ts";
import { tagsOf } from "../http/tags.ts";
import { canBeConfirmed } from "../http/validate.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { isStrong } from "./outline.ts";
import type { PrivateReason } from "./reasons.ts";

/** The maximum total length of a segmented file's cache tags. They travel in a header of each request for a segment. */
export const SEGMENT_TAG_CHARACTERS = 4 * KiB;

/** A well-formed strong entity tag: If-Range requires one, and servers differ in how they read any other form. */
const STRONG_TAG = /^"[\x21\x23-\x7e\x80-\xff]*"$/;

/**
 * Whether an origin may support byte ranges. One without `Accept-Ranges` still may (RFC 9110 section 14.3); if it does
 * not, it sends the whole object.
 */
const mayHaveRanges = (acceptRanges: string | undefined): boolean =>
  acceptRanges === undefined || membersOf(acceptRanges).some((unit) => unit.toLowerCase() === "bytes");

/** The entity tag under which a file with these cache tags can be stored in segments; undefined if it cannot. */
export function tagOfSegments(headers: HeadersList, tags: readonly string[]): string | undefined {
  const etag = headers.get("etag");
  if (etag === undefined || !STRONG_TAG.test(etag) || !mayHaveRanges(headers.get("accept-ranges"))) return undefined;
  const letters = tags.reduce((sum, tag) => sum + tag.length + 3, 0);
  return letters > SEGMENT_TAG_CHARACTERS ? undefined : etag;
}

/** Whether a response can ever be served without waiting for the origin. */
export const hasLifetime = ({ alwaysRevalidate, freshFor, staleWhileRevalidateFor }: Freshness): boolean =>
  !alwaysRevalidate && freshFor + staleWhileRevalidateFor > 0;

/**
 * Whether a stored response can avoid a download, as a hit or through a 304. Otherwise it is stored only for an outage.
 */
export const isReusable = (response: StoredResponse): boolean =>
  hasLifetime(response.freshness) || canBeConfirmed(response);

/**
 * Checks whether to fetch the rest of a file after a cacheable 206. Returns the reason against it, or undefined to go
 * ahead.
 */
export function objectionToRest(part: StoredResponse): PrivateReason | undefined {
  const { headers } = part;
  if (!isReusable(part)) return "never-usable";
  // A response with several ranges has the length only in its body.
  if (!headers.has("content-range")) return undefined;
  const total = readContentRange(headers.get("content-range"))?.total;
  if (total === undefined) return "status";
  if (total <= EDGE_LIMITS.entryBytes) return undefined;
  // mutant: every-range-is-filled
  return tagOfSegments(headers, tagsOf(headers)) === undefined ? "too-large" : undefined;
}

/** Whether an earlier download has shown that a file fits neither one entry nor segments. */
export const isTooLarge = ({ length, etag }: ResponseOutline): boolean =>
  Number(length) > EDGE_LIMITS.entryBytes && !isStrong(etag);
