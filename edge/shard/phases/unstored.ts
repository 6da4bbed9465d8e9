// Handles a fetched response that is not stored, such as a scout's, a private one or an error. sharing/after-fetch.ts
// decides whether this request gets it, or looks again.

import { lengthOf } from "../../body/body-parts.ts";
import { NO_BODY } from "../../body/source.ts";
import { equalsStrongly } from "../../http/entity-tag.ts";
import {
  type AfterFetch,
  decideUnstored,
  isForFollowers,
  mayBeLimitOfFills,
  type Waiter,
  whyForwardedWhole,
} from "../../sharing/after-fetch.ts";
import type { UpstreamResponse } from "../../tier/tier.ts";
import { COMPARED_FILE_BYTES } from "../fetch/compared-bodies.ts";
import type { FetchResult, StoredResult, UnstoredResult } from "../fetch/flight.ts";
import { applyHead } from "../fetch/freshen-by-head.ts";
import { isRefusal, shareabilityOfResponse } from "../fetch/observations.ts";
import { senderOf } from "../fetch/selection.ts";
import { underConditions } from "../response/conditions.ts";
import { discardUnused, endFetched, isSharedFill, retry, retryOvertaken, whyForwarded } from "./joined-flight.ts";
import { missAgain } from "./miss.ts";
import { type Arrived, type Done, done, type Joined, look, type Phase } from "./phase.ts";
import type { RequestState } from "./request-state.ts";

export function handleUnstored(state: RequestState, phase: Arrived, result: UnstoredResult): Phase {
  const { ports, reuseCheck } = state.parts;
  const { round } = phase;
  const isPurged = reuseCheck.isPurgedUnstored(state.shardRequest, result);
  if (isPurged && !reuseCheck.mayTakeOutdated(state.shardRequest, result, round.overtaken)) {
    discardUnused(phase);
    return retryOvertaken(state, phase);
  }
  const next: AfterFetch =
    phase.sharing.kind === "compare" && equalsStoredFile(state, result.response)
      ? { kind: "retry" }
      : decideUnstored(state.known, asWaiter(state, phase, result), result, ports.now());
  if (next.kind !== "take" || phase.isHeadAsGet) discardUnused(phase);
  switch (next.kind) {
    case "take":
      return endFetched(state, passOn(state, phase, result), result, isPurged);
    case "take-header": {
      const headers = result.response.headers.only((name) => name !== "content-length");
      const bodiless = { ...result, response: { ...result.response, headers, body: NO_BODY } };
      return endFetched(state, passOn(state, phase, bodiless), result, isPurged);
    }
    case "retry":
      return retry(state, phase, next.learned);
    case "retry-as":
      return look({ ...round, failedFor: next.failedFor ?? round.failedFor }, next.flightKind);
    case "decide-again":
      return state.lookAfter("fill", round);
    case "private":
      return missAgain(state, round, next);
  }
}

/** Whether a fill's error would suit all visitors, but may be a refusal that only fills get. */
export function mayRefuseOnlyFills(state: RequestState, result: Exclude<FetchResult, StoredResult>): boolean {
  const isForAll = result.kind === "failed" || result.shared;
  return isForAll && isRefusal(result) && mayBeLimitOfFills(state.known, state.shardRequest);
}

/** Whether a comparison has just shown that a large file equals the stored one, so that its download can be cancelled. */
function equalsStoredFile({ parts, shardRequest }: RequestState, { headers, body }: UpstreamResponse): boolean {
  if ((lengthOf(body) ?? 0) <= COMPARED_FILE_BYTES) return false;
  const { found } = parts.reuseCheck.plan(shardRequest);
  if (found.kind !== "entry" || found.reuse.kind !== "fresh") return false;
  return equalsStrongly(headers.get("etag") ?? "", found.entry.response.headers.get("etag") ?? "W/");
}

function asWaiter({ shardRequest }: RequestState, { round, joined }: Joined, { response }: UnstoredResult): Waiter {
  const { tier, fill } = shardRequest.whole.context;
  return {
    ...shardRequest,
    sender: senderOf(shardRequest.request),
    isLeader: joined.isLeader,
    isWhole: joined.flight.isWhole,
    shareability: shareabilityOfResponse(shardRequest, response).kind,
    failedFor: round.failedFor,
    discardsDifferent: tier === "shield" && fill?.like !== undefined,
  };
}

/** Ends the request with the response. */
function passOn(state: RequestState, phase: Arrived, result: UnstoredResult): Done {
  const { shardRequest } = state;
  const { ports, responder } = state.parts;
  const { flight, isLeader } = phase.joined;
  const { method, context } = shardRequest.request;
  const isHeadFill = method === "HEAD" && !phase.isHeadAsGet && isLeader && !flight.isWhole;
  if (isHeadFill && !flight.invalidated) applyHead(ports, shardRequest, result);
  const known = result.reason === "scout" ? state.known : undefined;
  const detail = known && whyForwardedWhole(known, phase.sharing, result.response.meta?.outcomes);
  let response = responder.passedOn(shardRequest, result, whyForwarded(phase), detail);
  if (context.tier === "shield" && known?.fills.kind === "refused")
    response = { ...response, meta: { ...response.meta, refused: known.fills.reason } };
  const { failedFor, learned } = phase.round;
  const sent = phase.flightKind === "scout" || phase.flightKind === "own-request" ? "whole" : "fill";
  if (!isForFollowers(result, { isSharedFill: isSharedFill(flight), failedFor }))
    return done(underConditions(shardRequest, response, result, sent));
  if (mayRefuseOnlyFills(state, result)) return done(response);
  const vary = [...new Set([...(result.madeFor?.vary ?? []), ...learned])].sort();
  return state.share(phase.round, response, undefined, vary);
}
