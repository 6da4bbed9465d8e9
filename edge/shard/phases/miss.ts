// Decides whether a miss fetches now, or first waits until other visitors' fetches have shown whether the response may
// be shared. A request that only needs the same response does not wait here: it joins that fetch (fetch.ts).

import { millis } from "../../../config/runtime/units.ts";
import { flightMemory } from "../../body/flight-memory.ts";
import { waitFor } from "../../coalescing/in-flight.ts";
import { mayWaitFor, type SharingDecision } from "../../sharing/decide.ts";
import { FAILURES } from "../../tier/failures.ts";
import { wantsOnlyItsRange } from "../fetch/part-wanted.ts";
import type { Found } from "../request/lookup-result.ts";
import { planMiss } from "../request/miss-plan.ts";
import { timeLeft } from "../request/shard-request.ts";
import type { Fetching, Phase, Round, Waiting } from "./phase.ts";
import type { RequestState } from "./request-state.ts";
import { hasStandby, mayServeStale, STALE_AFTER_MILLIS, serveStale } from "./stale.ts";

/** The next phase of a request that no stored response can serve. */
export function miss(state: RequestState, missed: Omit<Fetching, "flightKind">): Phase {
  const { round, found } = missed;
  const { sharing = missed.sharing, needs = missed.needs } = apartFromOthers(state, missed.sharing);
  const { shardRequest } = state;
  const { reuseCheck, flights } = state.parts;
  const { flightKind, awaitsOthers } = planMiss(shardRequest, {
    sharing,
    needs,
    hasUnlistedHeader: reuseCheck.hasUnlistedHeader(shardRequest, round.learned),
    wantsOnlyItsRange: wantsOnlyItsRange(shardRequest, found, () => state.known),
  });
  const fetching: Phase = { at: "fetch", round, found, flightKind, sharing, needs };
  if (!awaitsOthers) return fetching;
  flights.observer.fillIfPutOff(shardRequest);
  const isCompared = sharing.kind === "compare";
  const ended = isCompared
    ? sharing.mayWait && flights.observer.clearing(shardRequest, sharing.traits)
    : flights.observer.fillsOf(shardRequest.key);
  return ended ? { at: "wait", round, for: isCompared ? "comparison" : "fill", ended } : fetching;
}

const OTHER_VARIANT: Found = { kind: "miss", reason: "vary-miss" };

/** The next phase of a request whose fetch has brought a response that this visitor may not get. */
export const missAgain = (state: RequestState, round: Round, sharing: SharingDecision): Phase =>
  miss(state, { round, sharing, found: OTHER_VARIANT });

/**
 * Keeps a miss from waiting for a fill whose response may be a one-off: the request gets its own fetch. One shared
 * fill at a time continues, to detect when the URL stops changing.
 */
function apartFromOthers(state: RequestState, { kind }: SharingDecision): Partial<Pick<Fetching, "sharing" | "needs">> {
  const { key, visitor, waits } = state.shardRequest;
  const unconfirmed = kind === "stored" || kind === "fill" ? state.known.unconfirmed : undefined;
  if (unconfirmed === undefined || (!unconfirmed.keepsChanging && mayWaitFor(waits, "fill"))) return {};
  if (state.parts.flights.observer.fillsOf(key) === undefined) return {};
  return visitor.isFill ? { needs: "own-fill" } : { sharing: { kind: "private", reason: "no-freshness" } };
}

/** Waits for the flights of other requests. If they all fail or are late, the request may be served its `standby`. */
export async function waitForOthers(state: RequestState, phase: Waiting): Promise<Phase> {
  const { ports, reuseCheck } = state.parts;
  const { round } = phase;
  if (flightMemory.isFull) return state.fail(FAILURES.overloaded);
  const left = timeLeft(state.shardRequest, ports.now());
  const timeout = hasStandby(state, round) ? STALE_AFTER_MILLIS : left;
  const endings = await waitFor(phase.ended, millis(Math.min(left, timeout)), ports.after, state.signal);
  if (state.signal?.aborted) return state.fail(FAILURES.clientGone);
  state.shardRequest = await reuseCheck.withLease(state.shardRequest);
  if (state.isCutOff) return state.fail(FAILURES.cutOff);
  const standby = endings?.some((ending) => ending !== "failed") ? undefined : round.standby;
  if (standby === undefined || !mayServeStale(state, standby)) return state.lookAfter(phase.for, round);
  return serveStale(state, round, standby.entry, endings === undefined ? "late" : "origin-error");
}
