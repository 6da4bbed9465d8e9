// Translates messages from and to the formats of earlier releases, so that no other code needs to know those formats.

import { NO_BODY } from "../body/source.ts";
import { HeadersList } from "../http/headers-list.ts";
import type { SharingReport, TierRequest, TierResponse } from "./tier.ts";
import type { RequestContext, ResponseMeta, ResponseOutline } from "./wire.ts";

/** Adds the metadata that a node of a release up to 0.15.0 gives only as words of `Cache-Status`. */
export function withTypedMeta(meta: ResponseMeta): ResponseMeta {
  const { answered, cacheStatus, failure, isTooLarge } = meta;
  if (failure === undefined && answered.by === "none")
    return { ...meta, failure: /^[\w-]+;fwd=miss;detail=([\w-]+)/.exec(cacheStatus[0] ?? "")?.[1] };
  return !isTooLarge && cacheStatus.at(-1)?.endsWith(";detail=too-large") ? { ...meta, isTooLarge: true } : meta;
}

type ReportingContext = RequestContext & { readonly cacheable?: ResponseOutline; readonly longPoll?: ResponseOutline };

/**
 * The sharing report that an earlier release has sent in the form of a client's request; undefined for a real request.
 */
export function reportIn(request: TierRequest): SharingReport | undefined {
  const sent: ReportingContext = request.context;
  const outline = sent.longPoll ?? sent.cacheable;
  if (outline === undefined) return undefined;
  const { cacheable: _cacheable, longPoll, ...context } = sent;
  return { request: { ...request, context }, kind: longPoll === undefined ? "cacheable" : "long-poll", outline };
}

/**
 * Acknowledges a finding that an edge of an earlier release has sent as a normal request. Any other response would make
 * the edge resend it.
 */
export const reportTaken = (): TierResponse => ({
  status: 204,
  headers: new HeadersList(),
  body: NO_BODY,
  meta: { v: 1, answered: { outcome: "bypass", by: "origin" }, cacheStatus: [], timings: {}, referred: "scout" },
});

/**
 * Sets `exactFor`, which tells receivers up to release 0.18.0 that the sender keeps URLs as written. They would
 * otherwise mark shared responses as private.
 */
export function markedExact(request: TierRequest): TierRequest {
  const { askedAs, tier } = request.context;
  return { ...request, context: { ...request.context, exactFor: askedAs === "earlier-owner" ? askedAs : tier } };
}
