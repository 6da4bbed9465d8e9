// A shard's messages to its hub: it asks for the purges that it lacks and for a lease, and reports changes.

import { askNode } from "../../../config/node/ask-node.worker.ts";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { isolateName } from "../../../config/node/node-facts.worker.ts";
import { nodesOf } from "../../../config/node/nodes.worker.ts";
import { isOverloaded } from "../../../config/runtime/object-fault.ts";
import type { After } from "../../../config/runtime/timers.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type {
  ChangedRequest,
  ChangedResponse,
  ReshieldRequest,
  ReshieldResponse,
  SyncRequest,
  SyncResponse,
  UnshieldRequest,
  UnshieldResponse,
} from "../../../control-plane/purge/wire.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { shardTally } from "../../observe/tally.worker.ts";

interface AskingOfHub {
  readonly env: Environment;
  readonly region: RegionId;
  readonly shard: number;
  readonly after: After;
  readonly appliesIn: Millis;
}

/** The messages about changes by unsafe methods, and their answers, by path. */
interface ChangeCalls {
  "/changed": [ChangedRequest, ChangedResponse];
  "/unshield": [UnshieldRequest, UnshieldResponse];
  "/reshield": [ReshieldRequest, ReshieldResponse];
}

/** Rejects if the hub does not answer in time. */
export const tellHub = <Path extends keyof ChangeCalls>(
  { env, region, after }: Pick<AskingOfHub, "env" | "region" | "after">,
  path: Path,
  message: ChangeCalls[Path][0],
): Promise<ChangeCalls[Path][1]> =>
  askNode(nodesOf(env).hub(region), { path, message, timeoutMillis: SHARD_LIMITS.forgetTimeoutMillis, after });

/** Rejects if the hub does not answer in time. */
export async function askHub(
  { env, region, shard, after, appliesIn }: AskingOfHub,
  vector: Vector,
  want: Vector | undefined,
  when: Pick<SyncRequest, "atOnce">,
): Promise<SyncResponse> {
  const message: SyncRequest = { v: 1, shard, isolate: isolateName(), vector, appliesIn, want, ...when };
  try {
    const asked = { path: "/sync", message, timeoutMillis: SHARD_LIMITS.syncTimeoutMillis, after };
    return await askNode<SyncResponse>(nodesOf(env).hub(region), asked);
  } catch (cause) {
    if (isOverloaded(cause)) shardTally(region).count("meridian_overloads_total", { node: "hub" });
    throw cause;
  }
}
