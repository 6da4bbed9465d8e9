// Waits for the headers of a flight's response. If those are slow to come, a stale response may be served instead.

import { type Millis, millis } from "../../../config/runtime/units.ts";
import { waitFor } from "../../coalescing/in-flight.ts";
import { isManifest } from "../../store/entry.ts";
import type { JoinedFlight } from "../fetch/flights.ts";
import { timeLeft } from "../request/shard-request.ts";
import { mustPersist } from "./build-files.ts";
import { afterWaitFor, discardUnused } from "./joined-flight.ts";
import type { Joined, Phase } from "./phase.ts";
import type { RequestState } from "./request-state.ts";
import { handleResult } from "./result.ts";
import { mayServeStale, STALE_AFTER_MILLIS, serveStale } from "./stale.ts";

export async function waitForHeaders(state: RequestState, phase: Joined, left: Millis): Promise<Phase> {
  const { shardRequest, signal } = state;
  const { ports, reuseCheck, flights } = state.parts;
  const { round, found, joined, sharing } = phase;
  const leftNow = (): Millis => timeLeft(shardRequest, ports.now());
  const stored = round.standby ?? found;
  const isForOthers = joined.flight.shared || sharing.kind === "compare";
  const mayLeaveEarly = isForOthers && left > STALE_AFTER_MILLIS && mayServeStale(state, stored);
  if (mayLeaveEarly && (await isSlow(state, joined)) && mayServeStale(state, stored)) {
    // The fetch continues as if its leader were still waiting. Otherwise a slow page would never be refreshed.
    const rest = joined.isLeader ? leftNow() : millis(0);
    void flights.wait(joined, rest).then((result) => discardUnused({ joined, result }));
    return serveStale(state, afterWaitFor(state, joined.flight, round), stored.entry, "late");
  }
  const result = await flights.wait(joined, leftNow(), signal);
  // The visitor's traits may stay cleared only if the fill's content is unchanged, which shows at the body's end.
  const isFill = result?.kind === "stored" && !(joined.isLeader && joined.flight.isWhole);
  const content = isFill && flights.observer.contentFor(shardRequest);
  if (content) await waitFor(content, leftNow(), ports.after, signal);
  // A build file can be written only once its body is complete.
  const mustBeWhole = result?.kind === "stored" && !result.isTooLarge && mustPersist(state, result.entry.response);
  if (mustBeWhole && result.ended !== undefined && !isManifest(result.entry))
    await waitFor(result.ended, leftNow(), ports.after, signal);
  if (signal?.aborted) return handleResult(state, { ...phase, result });
  // 1. A request arrives under a lease and waits here.
  // 2. The lease expires, and a purge completes without this shard.
  // 3. The fetch returns: without a new lease its response could be older than that purge.
  state.shardRequest = await reuseCheck.withLease(shardRequest);
  return handleResult(state, { ...phase, result });
}

/** Whether the fetch has no headers after `STALE_AFTER_MILLIS`, and the shard may still serve responses then. */
async function isSlow(state: RequestState, { flight }: JoinedFlight): Promise<boolean> {
  const { ports, reuseCheck } = state.parts;
  const left = Math.min(STALE_AFTER_MILLIS, Math.max(1, flight.begunAt + STALE_AFTER_MILLIS - ports.now()));
  const result = await waitFor(flight.head, millis(left), ports.after, state.signal);
  if (result !== undefined || state.signal?.aborted) return false;
  state.shardRequest = await reuseCheck.withLease(state.shardRequest);
  return !state.isCutOff;
}
