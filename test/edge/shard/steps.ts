// Steps that bring a ShardWorld into the state that a test is about. A test that must stop in the middle of one of them
// uses the world's own methods.

import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { TierResponse } from "../../../edge/tier/tier.ts";
import type { RequestContext } from "../../../edge/tier/wire.ts";
import type { ShardWorld } from "../../fixtures/shard-world.ts";

interface Exchange {
  readonly method?: string;
  readonly requestHeaders?: Record<string, string>;
  readonly context?: Partial<RequestContext>;
  readonly status?: number;
}

/** Sends a request, by default a GET, to which the tier above responds with these headers and this body. */
export async function fetchWith(
  world: ShardWorld,
  path: string,
  headers: Record<string, string>,
  body = "",
  { method, requestHeaders, context, status = 200 }: Exchange = {},
): Promise<TierResponse> {
  const response = world.send(path, requestHeaders, context, method);
  (await world.only()).respond(status, headers, body);
  return await response;
}

/** Purges at the hub, and pushes the purge to the shard. */
export function pushPurge(world: ShardWorld, ...purge: Parameters<ShardWorld["purge"]>): Vector {
  const vector = world.purge(...purge);
  world.push();
  return vector;
}

/** Whether a request is served without the tier above. */
export async function isStored(world: ShardWorld, path = "/a"): Promise<boolean> {
  const response = world.send(path);
  await world.settle();
  const calls = world.requests.splice(0);
  for (const call of calls) call.fail();
  await response;
  return calls.length === 0;
}
