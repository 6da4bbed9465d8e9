// What work needs that a request causes, and that continues after its response.

import type { Environment } from "../../config/node/environment.worker.ts";
import type { RegionId } from "../../config/world/regions.ts";

export interface Background {
  /** The region for which the request counts. */
  readonly region: RegionId;
  readonly env: Environment;
  /** Keeps the invocation alive for it. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}
