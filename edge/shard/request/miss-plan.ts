// Decides how a request gets its response if no stored response can serve it: which kind of flight the request needs,
// and whether it first waits for other requests' flights. sharing/decide.ts has already decided who may share a
// response.

import { loopOf } from "../../http/forwardable.ts";
import { onlyIfCached } from "../../http/reuse.ts";
import type { FlightKind } from "../../sharing/after-fetch.ts";
import type { SharingDecision } from "../../sharing/decide.ts";
import type { ShardRequest } from "./shard-request.ts";

export interface MissInfo {
  readonly sharing: SharingDecision;
  /** The kind of flight that an earlier fetch has shown to be necessary. */
  readonly needs: FlightKind | undefined;
  /** Whether the URL varies by a header that the request has, and that fills never send. */
  readonly hasUnlistedHeader: boolean;
  /** Whether to fetch only the requested range, because the rest of the file could not be stored or reused. */
  readonly wantsOnlyItsRange: boolean;
}

export interface MissPlan {
  /** The kind of flight that the request joins or starts, unless it waits. */
  readonly flightKind: FlightKind;
  /**
   * Whether the request first waits for other requests' flights, if there are any. Those flights will show what the
   * request may share.
   */
  readonly awaitsOthers: boolean;
}

export function planMiss(shardRequest: ShardRequest, info: MissInfo): MissPlan {
  const { sharing, needs, hasUnlistedHeader } = info;
  if (sharing.kind === "private" || needs === "own-request" || hasUnlistedHeader)
    return { flightKind: "own-request", awaitsOthers: false };
  const needsFill = sharing.kind === "compare" || (sharing.kind === "scout" && sharing.awaitsFill === true);
  const awaitsOthers = needsFill && !wantsOnlyStored(shardRequest) && !hasLooped(shardRequest);
  return { flightKind: flightKindOf(shardRequest, info), awaitsOthers };
}

function flightKindOf(
  { request, personal }: ShardRequest,
  { sharing, needs, wantsOnlyItsRange }: MissInfo,
): FlightKind {
  if (sharing.kind === "compare") return "own-request";
  // The response to a HEAD shows nothing that other requests could wait for.
  if (sharing.kind === "scout" && needs === undefined)
    return sharing.group === undefined || request.method === "HEAD" ? "own-request" : "scout";
  if (wantsOnlyItsRange) return "own-request";
  return needs === "own-fill" || personal || (request.context.changed ?? 0) > 1 ? "own-fill" : "shared-fill";
}

/** Whether the request accepts only a stored response, and so must cause no fetch. */
export const wantsOnlyStored = ({ request, policy }: ShardRequest): boolean =>
  request.context.askedAs === "earlier-owner" || onlyIfCached(request.headers, policy);

/** Whether a request has passed through Meridian before (RFC 8586), so that a flight under way may be waiting for it. */
export const hasLooped = ({ request }: ShardRequest): boolean => loopOf(request.headers.get("cdn-loop")) > 0;
