// Writes a build's prefetched file to disk before its response, so that the prefetch can report whether it is safe there.

import { isBuildFile } from "../../http/build-file.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { RequestState } from "./request-state.ts";

/** Whether a prefetch has brought a build file to its own region. A refill only repeats visitors' requests. */
export function mustPersist(state: RequestState, response: Pick<TierResponse, "status" | "headers">): boolean {
  const { isPrefetch, tier, fill } = state.shardRequest.request.context;
  return isPrefetch === true && tier === "shard" && fill?.like === undefined && isBuildFile(response);
}

/** Writes the file, and returns its response. That says why if the write has failed. */
export function persisted({ parts, shardRequest }: RequestState, response: TierResponse): TierResponse {
  const notOnDisk = parts.ports.store.persist(shardRequest);
  return { ...response, meta: { ...response.meta, notOnDisk } };
}
