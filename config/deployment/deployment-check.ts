// How `meridian deploy` checks whether the new version serves a host. The request names the version, and the response
// only confirms or denies it: it reveals nothing, and involves neither a cache nor an origin.

import type { ObjectLimit } from "../runtime/platform/plan-limits.ts";

/**
 * In a request to the edge, the id of a version of the script. In the response, a `DeploymentMatch`. In a request to a
 * shard, the `deployment` whose rules the shard should adopt.
 */
export const DEPLOYMENT_HEADER = "meridian-deployment";

/**
 * `same`: the edge and all hubs and shards have the version. `regions-behind`, `regions-silent`: the edge has it, but
 * one of those has another, or does not respond. `unknown`: the script has no binding `VERSION`. A limit: it prevents
 * one of those from responding.
 */
export type DeploymentMatch = "same" | "regions-behind" | "regions-silent" | "other" | "unknown" | ObjectLimit;

/** A node's response at `/deployment`. */
export interface NodeDeployment {
  readonly deployment: string;
  /** From a shard: how many its region has, with those that were added at run time. */
  readonly shards?: number;
}

/** The variable of a deployed version in which `deploy` records the digest of its `fetchOrigin`. */
export const HOOK_VARIABLE = "MERIDIAN_FETCH_ORIGIN";

/** The variable in which `deploy` records the control host, so that `undeploy` needs no configuration. */
export const RECORDED_CONTROL_VARIABLE = "MERIDIAN_DEPLOYED_CONTROL_HOST";

/** The variable with the token of one run of `deploy`: its SHA-256, a colon, and its expiry in milliseconds since 1970. */
export const RUN_TOKEN_VARIABLE = "MERIDIAN_DEPLOY_TOKEN";
