// How soon counts arrive at a meter. Only the times differ between a deployment and the local run.

import type { Environment } from "./environment.worker.ts";
import { ownRegion } from "./nodes.worker.ts";

/** How long a meter waits before it collects counts from active shards and writes: the most that a crash can lose. */
const METER_COLLECT_MILLIS = 5_000;
/** An edge that sent no counts along with a request for this long pushes them. The platform ends it after 30 s. */
export const EDGE_QUIET_MILLIS = 20_000;
/** How long the count of a request may take to reach a deployment's meter: both times, and one collection to spare. */
export const COUNTS_DEPLOYED_MILLIS = EDGE_QUIET_MILLIS + 2 * METER_COLLECT_MILLIS;
/** Both times in the local run, where requests are few and free, and people wait for their counts. */
const COUNTS_LOCAL_MILLIS = 1_000;

/** How long a meter waits before it collects counts from shards, in milliseconds. */
export const collectMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? METER_COLLECT_MILLIS : COUNTS_LOCAL_MILLIS;

/** How long an edge waits for a request with which it can send its counts, in milliseconds. */
export const quietMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? EDGE_QUIET_MILLIS : COUNTS_LOCAL_MILLIS;
