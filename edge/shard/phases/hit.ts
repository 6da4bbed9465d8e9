// Serves a fresh stored response, and lets the edge copy it.

import type { Millis } from "../../../config/runtime/units.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierResponse } from "../../tier/tier.ts";
import { confirmation, grantCopy } from "../response/copy-grant.ts";
import type { Hit } from "../store/shard-store.ts";
import type { Done, Round } from "./phase.ts";
import type { RequestState } from "./request-state.ts";

export function serveHit(
  state: RequestState,
  round: Round,
  { entry, from }: Pick<Hit, "entry" | "from">,
  ttl: Millis,
): Done {
  const response = responseFrom(state, entry, round.foundIn ?? from, ttl);
  return state.share(round, state.withWarmHint(response, { entry, vary: round.vary }), entry);
}

/** An edge that already has a copy of the entry gets only a confirmation, without the body. */
function responseFrom(state: RequestState, entry: Entry, from: Hit["from"], ttl: Millis): TierResponse {
  const { shardRequest } = state;
  const { ports, flights, responder } = state.parts;
  const { askedAs, has } = shardRequest.request.context;
  flights.observer.ofHit(shardRequest);
  const copy = grantCopy(ports, shardRequest, entry, state.clearance());
  // mutant: any-copy-is-confirmed, with copy !== undefined && has !== undefined
  const isConfirmed = copy !== undefined && copy.id === has;
  const source = askedAs === "earlier-owner" ? askedAs : from;
  const how = source !== "memory" ? source : isConfirmed ? "confirmed" : undefined;
  const detail = shardRequest.leaseState.kind === "cut-off" ? "cut-off" : how;
  const response = responder.stored(shardRequest, entry, { kind: "hit", ttl, detail });
  const isWhole =
    response.body.kind === "bytes" ? response.body.bytes === entry.body : response.meta.head !== undefined;
  if (copy === undefined || !(isWhole || isConfirmed)) return response;
  const granted = { ...response, meta: { ...response.meta, copyable: copy } };
  return isConfirmed ? confirmation(granted) : granted;
}
