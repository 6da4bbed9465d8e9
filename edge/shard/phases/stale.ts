// Serves an expired response: while it is refreshed (stale-while-revalidate), or instead of an error (stale-if-error).

import type { Detail } from "../../http/cache-status.ts";
import { ttlOf } from "../../http/stored-response.ts";
import type { Entry } from "../../store/entry.ts";
import type { UpstreamFailure } from "../../tier/tier.ts";
import { withDemand } from "../../upstream/demand.ts";
import { isSmallEntry } from "../fetch/head-as-get.ts";
import { canServeFromPart } from "../fetch/part-wanted.ts";
import type { Found } from "../request/lookup-result.ts";
import { impersonal } from "../request/shard-request.ts";
import type { Done, Phase, Round } from "./phase.ts";
import type { RequestState } from "./request-state.ts";

/**
 * Once a fetch has taken this long, a stale response may be served instead. The origin's own timeout would be too late,
 * because it must allow for long polls.
 */
export const STALE_AFTER_MILLIS = 10_000;

export function serveStale(
  state: RequestState,
  round: Round,
  entry: Entry,
  detail: Detail,
  ttl = ttlOf(entry.response.freshness, state.parts.ports.now()),
): Done {
  const response = state.parts.responder.stored(state.shardRequest, entry, { kind: "stale", ttl, detail });
  return state.share(round, response, entry);
}

export function refreshInBackground({ shardRequest, parts }: RequestState, entry: Entry): void {
  if (shardRequest.request.method !== "GET" && !isSmallEntry(entry)) return;
  const refresh = withDemand(impersonal(shardRequest), { uses: entry.uses, waits: false });
  parts.flights.refresh(refresh, { confirm: entry });
}

/** Whether a stored response may replace an error of the next tier now. */
export function mayServeStale(state: RequestState, found: Found): found is Found & { readonly kind: "entry" } {
  const { shardRequest } = state;
  const { ports, reuseCheck } = state.parts;
  if (found.kind !== "entry" || found.reuse.kind !== "revalidate") return false;
  // Since the lookup the lease may have expired and a purge may have arrived.
  if (!canServeFromPart(shardRequest.request, found.entry) || reuseCheck.trust(shardRequest) === "ask") return false;
  if (state.known.unconfirmed?.keepsChanging) return false;
  const { usableOnErrorUntil } = found.reuse;
  return (
    usableOnErrorUntil !== undefined &&
    usableOnErrorUntil > ports.now() &&
    reuseCheck.entryVerdict(found.entry) !== "hard"
  );
}

export const hasStandby = (state: RequestState, { standby }: Round): boolean =>
  standby !== undefined && mayServeStale(state, standby);

/** Handles a request that gets no fetch: serves a stale response if that is allowed, and otherwise fails. */
export function staleOrFail(
  state: RequestState,
  round: Round,
  found: Found,
  failure: UpstreamFailure,
  detail: Detail = failure.code,
): Phase {
  if (!mayServeStale(state, found)) return state.fail(failure);
  return state.isLeasePending ? { at: "lease", rounds: round } : serveStale(state, round, found.entry, detail);
}
