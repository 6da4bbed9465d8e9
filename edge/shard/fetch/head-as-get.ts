// Decides when the fill for a HEAD is a GET, as in nginx. A response to HEAD cannot be stored, so an uptime monitor
// would otherwise reach the origin every time. Unlike in nginx, the response must be known to be cacheable and small: a
// HEAD never downloads a large file, and the first request for a URL never uses up a one-time link.

import { MiB } from "../../../config/runtime/units.ts";
import { renditionIn } from "../../request/image-url.ts";
import { expectedOf, type Known } from "../../sharing/known.ts";
import { outlineOf } from "../../sharing/outline.ts";
import { presentOf } from "../../sharing/predictor.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierRequest, UpstreamResponse } from "../../tier/tier.ts";
import type { ResponseOutline } from "../../tier/wire.ts";
import type { Found } from "../request/lookup-result.ts";
import { type ShardRequest, withoutRange } from "../request/shard-request.ts";
import type { ReusePorts } from "../reuse-check.ts";

/** The largest body that is fetched for a HEAD. */
export const HEAD_FILL_BYTES = 1 * MiB;

/**
 * Whether a response is small enough to fetch for a HEAD. Without a length, a page counts as small, but a file does
 * not: it may be a huge export.
 */
const isSmall = ({ status, type, length }: ResponseOutline): boolean =>
  length === undefined ? status !== 200 || type === "text/html" : Number(length) <= HEAD_FILL_BYTES;

/** Whether a response's headers show a small body. Some servers send `Content-Length: 0` in response to every HEAD. */
export function isSmallByHeader(response: UpstreamResponse): boolean {
  const length = response.headers.get("content-length");
  const outline = outlineOf(response);
  return isSmall(outline) && isSmall({ ...outline, length: length === "0" ? undefined : length });
}

export const isSmallEntry = ({ body, segments, part }: Entry): boolean =>
  segments === undefined && part === undefined && (body?.byteLength ?? 0) <= HEAD_FILL_BYTES;

/** Whether a request is a HEAD whose shared fill is a GET. */
export function fillsAsGet(ports: ReusePorts, shardRequest: ShardRequest, found: Found): boolean {
  // mutant: head-as-head
  if (shardRequest.request.method !== "HEAD") return false;
  // A rendition's length is known only once the image is transformed, so use a GET, whose result is stored.
  if (renditionIn(shardRequest.request.headers, shardRequest.route) !== undefined) return true;
  if (found.kind === "entry") return isSmallEntry(found.entry);
  const present = presentOf(ports);
  return (
    ports.predictor.knows(shardRequest, present) &&
    isExpectedSmall(ports.predictor.knownOf(shardRequest, present).known)
  );
}

function isExpectedSmall(known: Known): boolean {
  const expected = expectedOf(known);
  if (expected === undefined) return false;
  if (expected !== known.page || expected.length !== undefined) return isSmall(expected);
  // Without a length, a digest shows that the last response fitted one entry, as for /api/items before a purge.
  return expected.digest !== undefined && (isSmall(expected) || expected.type === "application/json");
}

export function asGet(head: ShardRequest): ShardRequest {
  const get = (request: TierRequest): TierRequest => ({ ...withoutRange(request), method: "GET" });
  return { ...head, request: get(head.request), whole: get(head.whole) };
}
