// How much disk the shards of a local run get. A deployment's default is 4 GiB for a region of four shards, and a local
// run has all regions on one disk. Pure. Invariant: a `shelfMiB` that the user has written is never changed.

import type { Config, ConfigInput } from "../../../config/schema/schema.ts";

/** What the disk caches of one region hold together. It is enough for the most shards that a region can have, at 1 MiB. */
const REGION_DISK_CACHES_MIB = 256;

/** The configuration with the local default. Without `written`, all of its values count as the user's. */
export function withLocalDiskCaches(config: Config, written: Pick<ConfigInput, "shelfMiB"> = config): Config {
  if (written.shelfMiB !== undefined) return config;
  const counts = Object.values(config.regions).map(({ shards }) => (Array.isArray(shards) ? shards.length : shards));
  return { ...config, shelfMiB: Math.floor(REGION_DISK_CACHES_MIB / Math.max(...counts)) };
}
