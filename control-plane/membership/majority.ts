// How many hubs a decision needs. A purge is complete only once a majority of all regions' hubs has it. A hub grants
// leases only after it has heard at least half of all hubs, itself included. One of these belongs to every majority,
// and therefore has the purge. An example with five regions: if a network is split into three and two regions, the
// three continue, and the two get no leases.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { RegionSet } from "../purge/wire.ts";

/** The number of regions that is more than half of `regions`. */
export const majorityOf = (regions: number): number => Math.floor(regions / 2) + 1;

/** Half of `regions`, rounded up. Any group of that many hubs overlaps every majority. */
export const quorumOf = (regions: number): number => Math.ceil(regions / 2);

export const regionSet = (regions: readonly RegionId[]): RegionSet => [...regions].sort().join();

/** The region ids in a set, which may include some that this release does not know. */
export const regionsIn = (set: RegionSet): readonly string[] => set.split(",");
