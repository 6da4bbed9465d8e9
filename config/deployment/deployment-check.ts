// How `meridian deploy` checks whether the new version serves a host. The request names the version, and the response
// only confirms or denies it: it reveals nothing, and involves neither a cache nor an origin.

import type { ObjectLimit } from "../runtime/platform/plan-limits.ts";

/**
 * The header by which `meridian deploy` checks a new version. A request to the edge carries the version's id, and the
 * response a `DeploymentMatch`. Shards that run the same deployment as the edge then adopt the latest configuration.
 */
export const DEPLOYMENT_HEADER = "meridian-deployment";

/**
 * The edge's reply to a check for one version of the script. `same`: the edge and all hubs and shards run that version.
 * `regions-behind`, `regions-silent`: the edge does, but a hub or shard runs another, or does not respond. `other`: the
 * edge runs another. `unknown`: the script has no binding `VERSION`. An `ObjectLimit`: a hub or shard has hit that
 * daily limit.
 */
export type DeploymentMatch = "same" | "regions-behind" | "regions-silent" | "other" | "unknown" | ObjectLimit;

/** A node's response at `/deployment`. */
export interface NodeDeployment {
  readonly deployment: string;
  /** The number of shards in the node's region, including those added at run time. Only shards report it. */
  readonly shards?: number;
}

/** The Worker variable in which `deploy` records the digest of the team's `fetchOrigin` hook. */
export const HOOK_VARIABLE = "MERIDIAN_FETCH_ORIGIN";

/** The variable in which `deploy` records the control host, so that `undeploy` needs no configuration. */
export const RECORDED_CONTROL_VARIABLE = "MERIDIAN_DEPLOYED_CONTROL_HOST";

/**
 * The variable with a temporary API token for `deploy`: its SHA-256, a colon, and its expiry in milliseconds since
 * 1970.
 */
export const RUN_TOKEN_VARIABLE = "MERIDIAN_DEPLOY_TOKEN";
