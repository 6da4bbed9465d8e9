// This isolate's knowledge of other nodes: their health, rings and load. Its edge and all its shards share it, so only
// one request has to wait two seconds to find out that a region is silent.

import { KnownRings } from "../hashing/known-rings.ts";
import { RegionHealth } from "../route/region-health.ts";
import { SheddingByNode } from "./shedding.ts";

export const knownNodes = {
  health: new RegionHealth(),
  rings: new KnownRings(),
  shedding: new SheddingByNode(),
} as const;
