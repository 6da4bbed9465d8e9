// Applies a client's conditions to a response that the shard forwards without storing it (http/unstored-conditions.ts).
// A shield applies only the conditions that the shard below left to the origin, and only if the shield has sent a fill
// without them. Any other conditions are that shard's own, and that shard needs the body in order to learn from it.

import { type Body, discard, NO_BODY } from "../../body/source.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { conditionsForOrigin, evaluateUnstored } from "../../http/unstored-conditions.ts";
import { notModifiedHeaders } from "../../http/validate.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { UnstoredResult } from "../fetch/flight.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/** Returns the 304 or 412 that the request's conditions call for, or else `response`. A 304 retains `Set-Cookie`. */
export function underConditions(
  { whole }: ShardRequest,
  response: TierResponse,
  { content }: UnstoredResult,
  sent: "whole" | "fill",
): TierResponse {
  const conditions = whole.context.tier === "shard" ? whole.headers : conditionsForOrigin(whole.headers);
  const verdict = evaluateUnstored(conditions, response, sent);
  if (verdict === "proceed") return response;
  const needsDigest = content !== undefined;
  if (needsDigest) void drain(response.body);
  else discard(response.body);
  // The result depends on this client's conditions, so no other request may get it.
  const bodiless = { body: NO_BODY, meta: { ...response.meta, personal: true } } as const;
  if (verdict === "precondition-failed") return { ...bodiless, status: 412, headers: new HeadersList() };
  return { ...bodiless, status: 304, headers: notModifiedHeaders(response.headers) };
}

/** Reads a body only so that its digest is computed, which a comparison needs. Never rejects. */
async function drain(body: Body): Promise<void> {
  if (body.kind !== "stream") return;
  const source = body.open();
  for (let left: number = EDGE_LIMITS.entryBytes; left >= 0;) {
    // A broken body has no digest, which its comparison notices.
    const chunk = await source.read().catch(() => undefined);
    if (chunk === undefined) return;
    left -= chunk.byteLength;
  }
  source.cancel();
}
