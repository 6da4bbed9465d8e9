// How much disk the shards of a local run get. A deployment's default is 4 GiB for a region of four shards, and a local
// run has all regions on one disk. Pure. Invariant: a `shelfMiB` that the user has written is never changed.

import type { Config, ConfigInput } from "../../../config/schema/schema.ts";

/**
 * The total size of one region's disk caches. Even with the most shards that a region can have, each gets at least 1
 * MiB.
 */
const REGION_DISK_CACHES_MIB = 256;

/**
 * Applies the local default for `shelfMiB`, unless `written` sets it. Without `written`, the value in `config` stays.
 */
export function withLocalDiskCaches(config: Config, written: Pick<ConfigInput, "shelfMiB"> = config): Config {
  if (written.shelfMiB !== undefined) return config;
  const counts = Object.values(config.regions).map(({ shards }) => (Array.isArray(shards) ? shards.length : shards));
  return { ...config, shelfMiB: Math.floor(REGION_DISK_CACHES_MIB / Math.max(...counts)) };
}
