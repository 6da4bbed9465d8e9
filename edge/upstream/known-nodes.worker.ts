// What this isolate knows of other nodes. Its edge and all its shards share that, so that a silent region costs only one
// request its two seconds instead of one request of each.

import { KnownRings } from "../ring/known-rings.ts";
import { RegionHealth } from "../route/region-health.ts";
import { SheddingByNode } from "./shedding.ts";

export const knownNodes = {
  health: new RegionHealth(),
  rings: new KnownRings(),
  shedding: new SheddingByNode(),
} as const;
