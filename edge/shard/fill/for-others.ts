// After a client's own response has turned out to be cacheable, its URL is fetched once more, by the key alone. No
// client has to wait for that fill, so the second visitor of a page already gets a hit.

import { EDGE_LIMITS } from "../../limits.ts";
import type { Judge, JudgePorts } from "../judge.ts";
import { impersonal, plainGet, type ShardRequest } from "../request/shard-request.ts";
import type { Flights } from "./flights.ts";

interface FillingParts {
  readonly ports: Pick<JudgePorts, "predictor" | "now">;
  readonly judge: Judge;
  readonly flights: Flights;
}

/** Begins the shared fill, unless it is needless. `length`: of the client's own body in bytes, if known. */
export function fillForOthers(parts: FillingParts, own: ShardRequest, length?: number): void {
  const mayBeLarge = own.request.fields.has("range") || (length ?? 0) > EDGE_LIMITS.entryBytes;
  // A large object is fetched when its next client reads it.
  if (mayBeLarge && parts.judge.decideSharing(own, undefined).kind === "fill") return;
  // The origin may refuse a fill without credentials, and the route trusts this visitor's.
  const shared = own.personal ? { ...own, request: plainGet(own.request) } : impersonal(own);
  parts.flights.scouts.afterwards(() => fillUnlessStored(parts, shared));
}

function fillUnlessStored({ ports, judge, flights }: FillingParts, shared: ShardRequest): void {
  const { sharing, found, vary } = judge.plan(shared);
  // A response that needs a guest cookie stays while it is fresh. Then a fill shows whether it still needs one.
  const stored = sharing.kind === "private" ? judge.look(shared) : found;
  if ((stored.kind === "entry" && stored.reuse.kind === "fresh") || judge.hasUnlistedField(shared, vary)) return;
  if (ports.predictor.mayTryFill(shared, ports.now()))
    flights.refresh(shared, judge.entryToConfirm(shared, found), vary);
}
