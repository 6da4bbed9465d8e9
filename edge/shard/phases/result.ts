// Handles the result of a fetch: a stored response, one that is not stored (unstored.ts), or an error.

import type { Detail } from "../../http/cache-status.ts";
import { isOriginError } from "../../http/store.ts";
import { afterFailedScout, isLimitedItself } from "../../sharing/after-fetch.ts";
import { mayWaitFor } from "../../sharing/decide.ts";
import { isReusable } from "../../sharing/suitability.ts";
import { FAILURES } from "../../tier/failures.ts";
import type { UpstreamFailure } from "../../tier/tier.ts";
import { type FetchResult, type StoredResult, SUPERSEDED, withWholeBody } from "../fetch/flight.ts";
import { wasHeldBack } from "../fetch/observations.ts";
import { senderOf } from "../fetch/selection.ts";
import { recallIfReplaced } from "../response/copy-grant.ts";
import {
  afterWaitFor,
  discardUnused,
  endFetched,
  isSharedFill,
  retry,
  retryOvertaken,
  waitedForScout,
  whyForwarded,
} from "./joined-flight.ts";
import { missAgain } from "./miss.ts";
import { type Arrived, done, look, type Phase } from "./phase.ts";
import type { RequestState } from "./request-state.ts";
import { mayServeStale, refreshInBackground, serveStale } from "./stale.ts";
import { handleUnstored, mayRefuseOnlyFills } from "./unstored.ts";

/** Call this right after the wait for the headers: during another `await`, the body's buffer may be released. */
export function handleResult(state: RequestState, arrived: Arrived): Phase {
  const { ports } = state.parts;
  const { found, joined } = arrived;
  // 1. A fetch has received its response's headers.
  // 2. While this request renews its lease, the body ends and the buffer releases the bytes.
  // 3. The result still has the bytes, even if the store has evicted the entry.
  const result = arrived.result && withWholeBody(arrived.result);
  const phase = { ...arrived, result, round: afterWaitFor(state, joined.flight, arrived.round) };
  // A visitor's reload may have replaced a fresh entry, of which edges have copies.
  if (whyForwarded(phase) === "request" && found.kind === "entry") {
    if (result?.kind === "stored") recallIfReplaced(ports, found.entry, result.entry.response);
    else if (result?.kind === "unstored" && joined.flight.shared) recallIfReplaced(ports, found.entry, result.response);
  }
  if (state.signal?.aborted) return failAfter(state, phase, FAILURES.clientGone);
  if (state.isCutOff) return failAfter(state, phase, FAILURES.cutOff);
  if (result === SUPERSEDED) return retryOvertaken(state, phase);
  if (result?.kind === "stored") return handleStored(state, phase, result);
  const isUsable = result?.kind === "unstored" && !isOriginError(result.response.status);
  return isUsable ? handleUnstored(state, phase, result) : handleError(state, phase, result);
}

function handleStored(state: RequestState, phase: Arrived, result: StoredResult): Phase {
  const { shardRequest } = state;
  const { reuseCheck, responder } = state.parts;
  const { round } = phase;
  const { flight, isLeader } = phase.joined;
  if (isLeader && result.response.meta?.answered.outcome === "stale") void followShield(state, result);
  // A response that fails the check is fetched again. If purges overtake that fetch too, the request may take it
  // (../repetition.ts).
  const failsCheck = !reuseCheck.mayRelease(shardRequest, result);
  if (failsCheck) {
    const isOutdated = reuseCheck.isOutdated(shardRequest, result);
    // A purge of `product-7` may have arrived during the fetch. Only the response shows that it has this tag, so this
    // is the first chance to keep further requests from joining the flight.
    // mutant: joins-what-is-spent, with isOutdated && result.response.meta?.overtaken === undefined
    if (isOutdated) flight.invalidated = true;
    if (!isOutdated) return retry(state, phase, result.vary);
    if (!reuseCheck.mayTakeOutdated(shardRequest, result, round.overtaken))
      return retryOvertaken(state, phase, result.vary);
  }
  // If the next tier returns a shared response for a whole request, that tier has already checked the visitor.
  const sharing = isLeader && flight.isWhole ? undefined : reuseCheck.decide(shardRequest, result.entry);
  // The next tier may share what this shard does not, as during a deployment. Each scout then serves only its leader, so
  // the wait must count, or a crowd would be served one by one.
  if (sharing?.kind === "scout" && waitedForScout(phase.joined)) return state.lookAfter("scout", round);
  if (sharing !== undefined && sharing.kind !== "stored") return missAgain(state, round, sharing);
  if (result.isUnconfirmed && !isLeader) return state.lookAfter("fill", round);
  // Under `forward: "all"`, a fill has its leader's headers, by which the origin may have chosen the response.
  const { visitor, policy } = shardRequest;
  const isLeadersOwn = visitor.isForwarded && !isReusable(result.entry.response, visitor, policy);
  if (isLeadersOwn && !isLeader) return look(round, "own-fill");
  const why = whyForwarded(phase);
  const own = failsCheck
    ? responder.overtaken(shardRequest, result, why)
    : state.withWarmHint(responder.fromFill(shardRequest, result, why), result);
  let ending = done(own);
  if (result.isUnconfirmed) ending = done({ ...own, meta: { ...own.meta, isUnconfirmed: true } });
  else if (flight.shared && !isLeadersOwn) ending = state.share(round, own, result.entry, result.vary);
  return endFetched(state, ending, result, failsCheck);
}

/**
 * Called when the shield has sent an expired page that it is still refreshing. Stores that page first, and then
 * requests the new version.
 */
async function followShield(state: RequestState, { ended }: StoredResult): Promise<void> {
  await ended;
  const found = state.parts.reuseCheck.look(state.shardRequest);
  if (found.kind === "entry" && found.reuse.kind === "stale-while-revalidate") refreshInBackground(state, found.entry);
}

/** Handles a fetch for which the next tier has sent an error, or no response. */
function handleError(
  state: RequestState,
  phase: Arrived,
  result: Exclude<FetchResult, StoredResult> | undefined,
): Phase {
  const { shardRequest } = state;
  const { flight, isLeader } = phase.joined;
  const { round, found, needs } = phase;
  const stored = round.standby ?? found;
  // A fetch that was held back is no failure of the origin, so neither a stale response nor a fill may replace it.
  const isUnsent = result !== undefined && wasHeldBack(result);
  if (isUnsent && !isLeader) return flight.isWhole ? state.lookAfter("scout", round) : look(round, needs);
  if (!isUnsent && mayServeStale(state, stored)) {
    discardUnused(phase);
    if (isLeader) state.parts.flights.recordIfFailing(shardRequest, flight);
    const detail: Detail =
      result?.kind === "unstored" ? `origin-${result.response.status}` : (result?.failure.code ?? "late");
    return serveStale(state, round, stored.entry, detail);
  }
  if (result === undefined) return state.fail(FAILURES.tooLate);
  const error = result.kind === "unstored" ? result.response : undefined;
  if (waitedForScout(phase.joined)) return look(round, afterFailedScout(shardRequest, error));
  // The origin may have refused only the fill's address, so a scout goes next.
  const mayBeForFills = !flight.isWhole && mayRefuseOnlyFills(state, result);
  if (mayBeForFills && !isLimitedItself(state.known, senderOf(shardRequest.request)))
    return mayWaitFor(shardRequest.waits, "fill") ? state.lookAfter("fill", round) : look(round, "own-request");
  if (mayBeForFills && result.kind === "failed") return state.fail(result.failure);
  return result.kind === "failed" ? failAfter(state, phase, result.failure) : handleUnstored(state, phase, result);
}

/** Ends the request with a failure. If a shared fill has failed, the followers at the edge get the failure too. */
function failAfter(state: RequestState, { round, joined, result }: Arrived, failure: UpstreamFailure): Phase {
  discardUnused({ joined, result });
  const ending = state.fail(failure);
  const isOfFill = isSharedFill(joined.flight) && result?.kind === "failed" && result.failure === failure;
  return isOfFill ? state.share(round, ending.response, undefined) : ending;
}
