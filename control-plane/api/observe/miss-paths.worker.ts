// The paths of misses under a version of the configuration. A version never changes, so an isolate reads an applied one
// from a hub once, and the deployed one not at all.

import { COMPILED, type VersionId } from "../../../config/runtime/version.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { configOfVersion } from "../../../config/version/settings.ts";
import type { ControlPorts } from "../ports.worker.ts";
import { contentOf } from "../present-version.worker.ts";
import { missPathsOf } from "./miss-paths.ts";
import type { MissPaths } from "./miss-paths-schema.ts";

/** The version that was last asked for, by the deployment's configuration. */
const latest = new WeakMap<Config, { readonly id: VersionId; readonly paths: MissPaths | undefined }>();

/** Undefined if no hub has the version, or if it is invalid for this deployment. */
export async function missPathsIn(ports: ControlPorts, id: VersionId): Promise<MissPaths | undefined> {
  const known = latest.get(ports.config);
  if (known?.id === id) return known.paths;
  let config: Config | undefined = ports.config;
  if (id !== COMPILED) {
    const content = await contentOf(ports, id);
    if (content.kind === "problem") return undefined;
    const result = configOfVersion(ports.config, id, content.value);
    config = result.kind === "valid" ? result.config : undefined;
  }
  const paths = config && missPathsOf(config);
  latest.set(ports.config, { id, paths });
  return paths;
}
