// The trace that a request belongs to (W3C Trace Context, level 1): the client's if it sent a valid one, else a new one
// with the request's id. All identifiers and the choice of traced requests depend on the request id only. So each tier
// and attempt sends the same header to the origin, and it names a span of edge/observe/spans.ts.

import { hash32 } from "../../config/runtime/hash.ts";
import { drawOf } from "../../config/runtime/metrics/past-requests.ts";

/** The spans of a request, outermost first. Only `edge` always exists. */
export const SPANS = ["edge", "route", "shard", "shield", "origin"] as const;
export type SpanName = (typeof SPANS)[number];

export interface TraceContext {
  /** 32 hexadecimal digits. */
  readonly traceId: string;
  /** The id of the client's span, if the request continues the client's trace. */
  readonly parentId?: string;
  /** The flags "sampled" (1) and "random" (2): only these are certain to keep their meaning in later versions. */
  readonly flags: number;
}

const PATTERN = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-.*)?$/;

/**
 * The request's trace. `incoming` is the client's `traceparent`, and `percent` the share of new traces that are
 * sampled. Leave it at 100 if Meridian records no traces, or an origin that follows the parent's decision would record
 * nothing.
 */
export function traceOf(incoming: string | null | undefined, requestId: string, percent = 100): TraceContext {
  const [, version, traceId, parentId, flags] = PATTERN.exec(incoming ?? "") ?? [];
  if (version === undefined || version === "ff" || !isValidId(traceId) || !isValidId(parentId)) {
    return { traceId: requestId, flags: drawOf(requestId) < percent / 100 ? 1 : 0 };
  }
  return { traceId, parentId, flags: Number.parseInt(flags ?? "0", 16) & 3 };
}

/** The `traceparent` header for the origin. It names Meridian's span `origin` as the parent. */
export function traceparent(incoming: string | null | undefined, requestId: string, percent?: number): string {
  const { traceId, flags } = traceOf(incoming, requestId, percent);
  return `00-${traceId}-${spanId(requestId, "origin")}-0${flags}`;
}

/**
 * A span's id: 16 hexadecimal digits, derived from the request's id. The invalid id of all zeros is too unlikely to
 * check for.
 */
export const spanId = (requestId: string, name: SpanName): string =>
  [0, 1]
    .map((word) =>
      hash32(requestId, 2 * SPANS.indexOf(name) + word)
        .toString(16)
        .padStart(8, "0"),
    )
    .join("");

const isValidId = (hex: string | undefined): hex is string => hex !== undefined && !/^0+$/.test(hex);
