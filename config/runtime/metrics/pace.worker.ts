// How soon counts arrive at a meter. Only the times differ between a deployment and the local run.

import { LIMITS } from "../../limits.ts";
import type { Environment } from "../node/environment.worker.ts";
import { ownRegion } from "../node/nodes.worker.ts";

/** How long a meter waits before it collects counts from shards, in milliseconds. */
export const collectMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? LIMITS.meterCollectMillis : LIMITS.countsLocalMillis;

/** How long an edge waits for a request with which it can send its counts, in milliseconds. */
export const quietMillis = (env: Environment): number =>
  ownRegion(env) === undefined ? LIMITS.edgeQuietMillis : LIMITS.countsLocalMillis;
