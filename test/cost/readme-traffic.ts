// The traffic behind the README's bill. One test compares the README with `cost`, and another `cost` with the code.

import type { Traffic } from "../../control-plane/cost/bill.ts";
import { DEFAULT_SHARDS } from "../../control-plane/cost/needed-shards.ts";
import { regionsFor } from "../../control-plane/init/place.ts";

/** A month with the configuration that `init` writes. */
export const README_TRAFFIC: Traffic = {
  requests: 100e6,
  hits: 0.8,
  regions: regionsFor({ kind: "unknown" }).length,
  shards: DEFAULT_SHARDS,
  shelfMiB: 1_024,
};
