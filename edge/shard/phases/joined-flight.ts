// What follows for a request from its part in a flight, as the leader or as a follower, whatever the flight brings.

import { epochMillis } from "../../../config/runtime/units.ts";
import { discard } from "../../body/source.ts";
import { FAILURES } from "../../tier/failures.ts";
import { type Flight, isCurrent, type StoredResult, type UnstoredResult } from "../fetch/flight.ts";
import type { JoinedFlight } from "../fetch/flights.ts";
import { asOvertaken, withFetchTime } from "../repetition.ts";
import { type ForwardReason, forwardReason } from "../request/lookup-result.ts";
import { type Arrived, type Done, done, type Joined, look, type Phase, type Round } from "./phase.ts";
import type { RequestState } from "./request-state.ts";

export const isSharedFill = ({ shared, isWhole }: Flight): boolean => shared && !isWhole;

/** Whether a request has waited for another visitor's scout, whose response it may not get. */
export const waitedForScout = ({ flight, isLeader }: JoinedFlight): boolean => flight.isWhole && !isLeader;

export const whyForwarded = ({ joined, found }: Joined): ForwardReason =>
  joined.isLeader ? forwardReason(found) : "collapsed";

/** Cancels the body of a response that is neither stored nor sent. Only the flight's leader may do so. */
export function discardUnused({ joined, result }: Pick<Arrived, "joined" | "result">): void {
  if (joined.isLeader && result?.kind === "unstored") discard(result.response.body);
}

/** Extends `joinableAt` to the end of a flight, unless a POST or a purge closed the flight to new requests earlier. */
export function afterWaitFor(state: RequestState, flight: Flight, round: Round): Round {
  const { purgeState, now } = state.parts.ports;
  // mutant: shared-after-a-change
  if (!isCurrent(flight, purgeState.purges)) return round;
  return { ...round, joinableAt: epochMillis(Math.max(round.joinableAt, flight.endedAt ?? now())) };
}

/** Ends the request with a fetched response, which is flagged if a purge has overtaken the fetch. */
export function endFetched(
  { shardRequest }: RequestState,
  ending: Done,
  result: StoredResult | UnstoredResult,
  isOvertaken: boolean,
): Done {
  if (isOvertaken) return done(asOvertaken(shardRequest, ending.response, result));
  const isShield = shardRequest.request.context.tier === "shield";
  return isShield ? done(withFetchTime(shardRequest, ending.response, result)) : ending;
}

/**
 * Repeats the lookup, because the fetched response was unusable. This uses up an attempt, unless the fetch was another
 * visitor's scout.
 */
export function retry(state: RequestState, { round, joined, needs }: Arrived, learned = round.learned): Phase {
  if (waitedForScout(joined)) return state.lookAfter("scout", { ...round, learned });
  const attemptsLeft = round.attemptsLeft - 1;
  return attemptsLeft === 0 ? state.fail(FAILURES.alwaysPurged) : look({ ...round, learned, attemptsLeft }, needs);
}

/** Repeats the lookup, because the fetched response was outdated. */
export const retryOvertaken = (state: RequestState, phase: Arrived, learned?: readonly string[]): Phase =>
  retry(state, { ...phase, round: { ...phase.round, overtaken: phase.round.overtaken + 1 } }, learned);
