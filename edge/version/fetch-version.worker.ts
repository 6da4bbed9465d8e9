// Gets a version of the configuration from a region's hub. Versions never change, so each isolate reads one at most
// once.

import { callNode } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { configOf, nodesOf } from "../../config/rpc/nodes.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { log } from "../../config/runtime/log.worker.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { type VersionContent, type VersionId, versionContent } from "../../config/runtime/version.ts";
import type { Config } from "../../config/schema/schema.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { WholeVersion } from "./known-versions.ts";

/** The maximum number of configuration versions that an isolate remembers as unusable. */
const UNUSABLE_VERSIONS = 16;

const unusable = new Set<VersionId>();

export const isUnusable = (id: VersionId): boolean => unusable.has(id);

/** A version for a shard; undefined if the hub does not have it, or if this release cannot use it. Never rejects. */
export async function fetchVersion(
  env: Environment,
  region: RegionId,
  after: After,
  id: VersionId,
): Promise<WholeVersion | undefined> {
  if (unusable.has(id)) return undefined;
  try {
    const call = { path: `/versions/${id}`, timeoutMillis: SHARD_LIMITS.syncTimeoutMillis, after };
    const content = await callNode<VersionContent>(nodesOf(env).hub(region), call);
    const config = await readVersion(env, id, content);
    return config && { config: withoutRedirects(config), content: versionContent(content) };
  } catch {
    // An unreachable hub is an expected state: the sender of the request then does without this node.
    return undefined;
  }
}

/**
 * Strips a configuration's redirects, which only edges use. They may take megabytes, and a shard keeps several
 * versions.
 */
const withoutRedirects = (config: Config): Config => ({
  ...config,
  ...(config.actions && { actions: undefined }),
  routes: config.routes.map((route) =>
    route.actions?.redirect === undefined
      ? route
      : {
          ...route,
          actions: noRedirect(route.actions),
          actionsFrom: route.actionsFrom && {
            site: noRedirect(route.actionsFrom.site),
            route: noRedirect(route.actionsFrom.route),
          },
        },
  ),
});

const noRedirect = <Of extends object>(actions: Of): Of => ({ ...actions, redirect: undefined });

/**
 * Caches validated versions. Validation can be slow, and previewing a configuration needs the same versions for
 * hundreds of URLs.
 */
const validated = new WeakMap<VersionContent, Config>();

/** Validates a version. Undefined if this release cannot use it, which is logged once. */
export async function readVersion(
  env: Environment,
  id: VersionId,
  content: VersionContent,
): Promise<Config | undefined> {
  const known = validated.get(content);
  if (known !== undefined) return known;
  // Import lazily: an isolate that uses only the deployed configuration needs no schema (control-plane/worker.ts).
  const { configOfVersion } = await import("../../config/version/settings.ts");
  const result = configOfVersion(configOf(env), id, content);
  if (result.kind === "valid") {
    validated.set(content, result.config);
    return result.config;
  }
  const { errors } = result;
  const error = errors.map(({ path, detail }) => `${path} ${detail}`.trim())[0];
  if (!unusable.has(id)) log("error", "a node cannot use a version of the configuration", { id, error, errors });
  if (unusable.size < UNUSABLE_VERSIONS) unusable.add(id);
  return undefined;
}
