// Reports what an unsafe request has changed to the regions from which its client could otherwise get the old response.
// The shield's region comes first, then the client's: in the other order, a shard could fetch the old response from the
// shield again between the two. **Decided**: a region that does not answer gets the change as a purge, which hubs
// repeat until every shard has applied it. The client gets its response, because the origin has carried out the
// request.

import type { RegionId } from "../../config/runtime/world/regions.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { ChangeExtent } from "../upstream/invalidation.ts";

export interface ChangedIn {
  /** The region through which the origin is asked. */
  readonly shield: RegionId;
  /** Regions that may serve the client, best first. */
  readonly regions: readonly RegionId[];
  readonly extent: ChangeExtent;
}

/**
 * Reports a change. `notify` reports it to one region, and returns "unreachable", undefined, or a failure as a word for
 * `Cache-Status`; it never rejects. Returns such a word, or undefined if both regions have invalidated the change.
 */
export async function reportChange(
  { shield, regions, extent }: ChangedIn,
  notify: (region: RegionId, extent: ChangeExtent) => Promise<string | undefined>,
): Promise<string | undefined> {
  const missed = new Set<RegionId>();
  let failure: string | undefined;
  for (const region of new Set([shield, ...regions.slice(0, 1)])) {
    const outcome = await notify(region, region === shield ? extent : "region");
    if (outcome === "unreachable") missed.add(region);
    else failure ??= outcome;
  }
  if (missed.size === 0) return failure;
  const others = [...new Set([...regions, shield])].filter((region) => !missed.has(region));
  for (const region of others.slice(0, EDGE_LIMITS.regionAttempts)) {
    const outcome = await notify(region, "everywhere");
    if (outcome !== "unreachable") return outcome ?? "invalidation-delayed";
  }
  return "invalidation-failed";
}
