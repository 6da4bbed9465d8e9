// Asks the region's hub for the purges that a shard lacks, and for a lease.

import { askNode } from "../../../config/node/ask-node.worker.ts";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { isolateName } from "../../../config/node/node-facts.worker.ts";
import { nodesOf } from "../../../config/node/nodes.worker.ts";
import { isOverloaded } from "../../../config/object-fault.ts";
import type { After } from "../../../config/timers.ts";
import type { Millis } from "../../../config/units.ts";
import type { RegionId } from "../../../config/world/regions.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { SyncRequest, SyncResponse } from "../../../control-plane/purge/wire.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { shardTally } from "../../observe/tally.worker.ts";

interface AskingOfHub {
  readonly env: Environment;
  readonly region: RegionId;
  readonly shard: number;
  readonly after: After;
  readonly appliesIn: Millis;
}

/** Rejects if the hub does not answer in time. */
export async function askHub(
  { env, region, shard, after, appliesIn }: AskingOfHub,
  vector: Vector,
  want: Vector | undefined,
): Promise<SyncResponse> {
  const message: SyncRequest = { v: 1, shard, isolate: isolateName(), vector, appliesIn, want };
  try {
    const asked = { path: "/sync", message, timeoutMillis: SHARD_LIMITS.syncTimeoutMillis, after };
    return await askNode<SyncResponse>(nodesOf(env).hub(region), asked);
  } catch (cause) {
    if (isOverloaded(cause)) shardTally(region).count("meridian_overloads_total", { node: "hub" });
    throw cause;
  }
}
