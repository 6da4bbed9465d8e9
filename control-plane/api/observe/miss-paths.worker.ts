// Finds the shields and origins that misses go to under a version of the configuration. A version never changes, so an
// isolate fetches it from a hub only once. The deployed version needs no fetch.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { COMPILED, type VersionId } from "../../../config/runtime/version.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { configOfVersion } from "../../../config/version/settings.ts";
import type { KnownVersion } from "../../hub/rollout/messages.ts";
import { callRegion } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";
import { missPathsOf } from "./miss-paths.ts";
import type { MissPaths } from "./miss-paths-schema.ts";

/** Caches the latest result of `missPathsIn`: the shields and origins that a configuration version uses. */
const latest = new WeakMap<Config, { readonly id: VersionId; readonly paths: MissPaths | undefined }>();

/**
 * Returns the shields and origins of configuration version `id`; undefined if the hub fails or the version is invalid
 * here. To avoid a timeout, pass a `region` whose hub has just responded.
 */
export async function missPathsIn(
  ports: ControlPorts,
  id: VersionId,
  region: RegionId,
): Promise<MissPaths | undefined> {
  const known = latest.get(ports.config);
  if (known?.id === id) return known.paths;
  let config: Config | undefined = ports.config;
  if (id !== COMPILED) {
    const path = `/versions/${encodeURIComponent(id)}`;
    const content = await callRegion<KnownVersion>(ports, { node: ports.hub(region), region }, { path });
    if (content.kind !== "response") return undefined;
    const result = configOfVersion(ports.config, id, content.body);
    config = result.kind === "valid" ? result.config : undefined;
  }
  const paths = config && missPathsOf(config);
  latest.set(ports.config, { id, paths });
  return paths;
}
