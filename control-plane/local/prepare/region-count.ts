// Chooses how many and which regions to run: all that are configured if memory allows, else those that together cover
// the most of the world. Regions named by the user are never reduced. Pure: memory is an argument.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type Bytes, MiB } from "../../../config/runtime/units.ts";

/**
 * The memory of a region's process with a full cache of the default `memoryMiB`. It includes the runtime's isolates,
 * SQLite's pages and uncollected garbage.
 */
export const REGION_BYTES = 280 * MiB;
/**
 * The memory that a run needs besides its regions: for the launcher, the example origin and the shared workerd
 * executable.
 */
const LAUNCHER_BYTES = 450 * MiB;
/** The memory to leave for the user's other work. */
const SPARE_BYTES = 256 * MiB;

/** The order of preference: one region per continent first, then second regions of the same continent. */
const BY_COVERAGE: readonly RegionId[] = [
  "enam",
  "weur",
  "apac",
  "sam",
  "oc",
  "afr",
  "wnam",
  "me",
  "eeur",
  "apac-se",
  "apac-ne",
];

/** Picks as many `configured` regions as fit into `available` memory, at least one. The result keeps their order. */
export function regionsThatFit(
  configured: readonly RegionId[],
  available: Bytes,
  memoryMiB: number = LIMITS.memoryMiB.default,
) {
  const regionBytes = REGION_BYTES + (memoryMiB - LIMITS.memoryMiB.default) * MiB;
  const room = Math.max(1, Math.floor((available - LAUNCHER_BYTES - SPARE_BYTES) / regionBytes));
  const chosen = new Set(BY_COVERAGE.filter((region) => configured.includes(region)).slice(0, room));
  return {
    regions: configured.filter((region) => chosen.has(region)),
    leftOut: configured.filter((region) => !chosen.has(region)),
  };
}
