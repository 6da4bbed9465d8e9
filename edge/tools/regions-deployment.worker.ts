// Checks whether every hub and shard runs this edge's deployment. The platform restarts these nodes some time after the
// edges. Until then a shard fetches from the earlier origins, and a hub names an applied version that the deployment
// replaces.
//
// The check also makes each restarted shard adopt the deployment's rules. A shard that a new residency excludes then
// deletes its cache. No visitor reaches such a shard any more, so nothing else would make it do so.

import {
  DEPLOYMENT_HEADER,
  type DeploymentMatch,
  type NodeDeployment,
} from "../../config/deployment/deployment-check.ts";
import { NODE_URL } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { deploymentOf } from "../../config/rpc/node-info.worker.ts";
import { configOf, nodesOf } from "../../config/rpc/nodes.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import { limitOfError, type ObjectLimit } from "../../config/runtime/platform/plan-limits.ts";
import { after, within } from "../../config/runtime/time/timers.worker.ts";
import { regionsOf } from "../../config/schema/places.ts";

/**
 * The timeout for querying which deployment a node runs. Two rounds of such calls must fit into `deploy`'s 15 seconds.
 */
const TIMEOUT_MILLIS = 6_000;

/**
 * Queries which deployment a node runs; undefined if there is no response. A shard that runs `toAdopt` also switches to
 * that deployment's configuration.
 */
const queryDeployment = (
  node: Node,
  toAdopt?: string,
): Promise<(Partial<NodeDeployment> & { readonly limit?: ObjectLimit }) | undefined> =>
  within(after, TIMEOUT_MILLIS, async (signal) => {
    const headers: Record<string, string> = toAdopt === undefined ? {} : { [DEPLOYMENT_HEADER]: toAdopt };
    const response = await node.fetch(`${NODE_URL}/deployment`, { signal, headers });
    if (response.ok) return response.json<NodeDeployment>();
    await response.body?.cancel();
    return undefined;
  }).catch((cause: unknown) => {
    const limit = limitOfError(cause);
    return limit && { limit };
  });

/** Whether the regions' hubs and shards run this edge's deployment yet. Never rejects. */
export async function matchOfRegions(env: Environment): Promise<DeploymentMatch> {
  const [nodes, own] = [nodesOf(env), deploymentOf(env)];
  const regions = regionsOf(configOf(env)).map(async (region) => {
    const [hub, first] = await Promise.all([
      queryDeployment(nodes.hub(region)),
      queryDeployment(nodes.shard(region, 0)),
    ]);
    // Only this second round of calls makes shards adopt the deployment's rules. They wait until their hub has
    // restarted: an old hub names no version for an added region, and adopting that can delete a shard's cache.
    const isHubBehind = hub !== undefined && hub.deployment !== own;
    const shards = Array.from({ length: first?.shards ?? 0 }, (_, index) =>
      queryDeployment(nodes.shard(region, index), isHubBehind ? undefined : own),
    );
    return [hub, first, ...(await Promise.all(shards))];
  });
  const results = (await Promise.all(regions)).flat();
  const limit = results.find((result) => result?.limit)?.limit;
  if (limit !== undefined) return limit;
  if (results.some((result) => result !== undefined && result.deployment !== own)) return "regions-behind";
  return results.includes(undefined) ? "regions-silent" : "same";
}
