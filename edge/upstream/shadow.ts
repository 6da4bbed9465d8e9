// Shadow traffic: which requests are also sent to an origin that is being tried out, and how its response compares.
// Nobody waits for it.

import { hash32 } from "../../config/runtime/hash.ts";
import type { Origin } from "../../config/schema/schema.ts";
import type { OriginState } from "../../origin/origin.ts";
import { wholeStatus } from "../sharing/outline.ts";
import type { UpstreamResult } from "../tier/tier.ts";
import type { Tier } from "../tier/wire.ts";

/**
 * The maximum number of shadow requests in progress at one shard. A Durable Object may wait for only six responses at
 * once, and clients' requests need those.
 */
const MAX_SHADOWS = 1;

/** Whether a request is among the percentage that is copied. Equal ids have equal results. */
export const isShadowed = ({ percent }: NonNullable<Origin["shadow"]>, requestId: string): boolean =>
  hash32(requestId, SEED) / 2 ** 32 < percent / 100;

/** Whether the shadow origin can take another request at once. A shadow request that would have to wait is dropped. */
export const hasRoomFor = ({ running, limit }: Pick<OriginState, "running" | "limit">, tier: Tier): boolean =>
  running < (tier === "edge" ? limit : Math.min(limit, MAX_SHADOWS));

/** A hash seed that makes the sampling independent of other uses of the request's id. */
const SEED = 0x73686477;

/**
 * Compares the status that the client got with that of a mirrored request to the shadow origin. 206 and 304 count as
 * 200, because origins may differ in ranges and entity tags. `failed`: the shadow sent no response.
 */
export function compareStatus(own: number, shadow: UpstreamResult): "same" | "different" | "failed" {
  if (shadow.kind === "failure") return "failed";
  return wholeStatus(own) === wholeStatus(shadow.status) ? "same" : "different";
}
