// Whether an outage of all regions still lasts. Trying silent regions in turn takes seconds, which every visitor would
// wait before the edge contacts the origin. So once all are lost, a request probes them together. It does not skip
// them: one failed probe would then send a living shard's crowd to the origin.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ShardId } from "../ring/known-rings.ts";
import type { RegionHealth } from "../route/region-health.ts";

export const wereAllLost = (health: RegionHealth, regions: readonly RegionId[], now: EpochMillis): boolean =>
  regions.every((region) => health.avoided(region, now)?.because === "lost");

/** Resolves to true with the first shard that responds to a probe. */
export function isAnyAlive(
  shards: readonly ShardId[],
  ports: { isAlive(to: ShardId): Promise<boolean> },
): Promise<boolean> {
  return new Promise((resolve) => {
    const probes = shards.map(async (shard) => {
      if (await ports.isAlive(shard)) resolve(true);
    });
    void Promise.all(probes).then(() => resolve(false));
  });
}
