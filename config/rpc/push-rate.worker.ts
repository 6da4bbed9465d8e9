// How soon counts arrive at a meter. Only the times differ between a deployment and the local run.

import type { Environment } from "./environment.worker.ts";
import { ownRegion } from "./nodes.worker.ts";

/**
 * How long a meter waits before it collects counts from active shards and saves them. A crash loses at most this
 * period.
 */
const METER_COLLECT_MILLIS = 5_000;
/**
 * An edge attaches its metrics to requests to shards. After this long without such a request, the edge sends the
 * metrics separately. The platform ends background work after 30 s.
 */
export const EDGE_QUIET_MILLIS = 20_000;
/**
 * How long a request may take to appear in a deployment's metrics: `EDGE_QUIET_MILLIS`, the meter's polling interval,
 * and one interval to spare.
 */
export const COUNTS_DEPLOYED_MILLIS = EDGE_QUIET_MILLIS + 2 * METER_COLLECT_MILLIS;
/**
 * How long both edges and meters wait to pass on counts in the local run. Requests are few and free there, and people
 * are watching.
 */
const COUNTS_LOCAL_MILLIS = 1_000;

export const collectMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? METER_COLLECT_MILLIS : COUNTS_LOCAL_MILLIS;

/** How long an edge waits for a request to a shard that can carry its metrics. */
export const quietMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? EDGE_QUIET_MILLIS : COUNTS_LOCAL_MILLIS;
