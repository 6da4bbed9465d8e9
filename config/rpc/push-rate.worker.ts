// How soon counts arrive at a meter. Only the times differ between a deployment and the local run.

import type { Environment } from "./environment.worker.ts";
import { ownRegion } from "./nodes.worker.ts";

/**
 * How long a meter waits before it collects counts from active shards and saves them. A crash loses at most this
 * period.
 */
const METER_COLLECT_MILLIS = 5_000;
/**
 * How long an edge waits for a request to carry its counts before it pushes them itself. The platform ends background
 * work after 30 s.
 */
export const EDGE_QUIET_MILLIS = 20_000;
/**
 * How long a request's count may take to reach a deployed meter: the edge's wait, the meter's wait, and one collection
 * to spare.
 */
export const COUNTS_DEPLOYED_MILLIS = EDGE_QUIET_MILLIS + 2 * METER_COLLECT_MILLIS;
/**
 * How long both edges and meters wait to pass on counts in the local run. Requests are few and free there, and people
 * are watching.
 */
const COUNTS_LOCAL_MILLIS = 1_000;

/** How long a meter waits before it collects counts from shards, in milliseconds. */
export const collectMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? METER_COLLECT_MILLIS : COUNTS_LOCAL_MILLIS;

/** How long an edge waits for a request with which it can send its counts, in milliseconds. */
export const quietMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? EDGE_QUIET_MILLIS : COUNTS_LOCAL_MILLIS;
