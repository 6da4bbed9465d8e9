// Versions of the configuration in the simulation. A version lets some objects bypass the cache. Hubs log and spread it
// by the production code, which shards and edges run too.

import type { Config, ConfigInput } from "../../config/schema/schema.ts";
import {
  configOfVersion,
  keptRoutes,
  neverCachedRoutes,
  settingsText,
  withSettings,
} from "../../config/version/settings.ts";
import { COMPILED, type VersionContent, type VersionId } from "../../config/version/version.ts";
import type { HubCore } from "../../control-plane/hub/hub.ts";
import type { WholeVersion } from "../../edge/version/known-versions.ts";
import { pathOf } from "./origin.ts";

/** Reads a version. Throws if it is invalid, because only this file writes any. */
export function readVersion(compiled: Config, id: VersionId, content: VersionContent): WholeVersion {
  if (id === COMPILED) return { config: compiled };
  const read = configOfVersion(compiled, id, content);
  if (read.kind === "invalid") throw new Error(JSON.stringify(read.errors));
  return { config: read.config, content };
}

/** The route of the objects that bypass the cache, if there are any. */
export const bypassing = (objects: readonly number[]): NonNullable<ConfigInput["routes"]> =>
  objects.length === 0 ? [] : [{ name: "live", match: { paths: objects.map(pathOf) }, origin: "shop", mode: "bypass" }];

/** Applies a version like the control API. `trial`: one region uses it alone, until `endTrial`. */
export async function applyVersion(
  { rollout }: HubCore,
  compiled: Config,
  {
    bypassed,
    edgeLease: edgeLeaseSeconds = 1,
    trial,
  }: {
    readonly bypassed: readonly number[];
    readonly edgeLease?: number;
    readonly trial?: Parameters<HubCore["rollout"]["apply"]>[0]["trial"];
  },
): Promise<void> {
  const { settled: replaces } = rollout.state();
  const before = replaces === COMPILED ? undefined : rollout.version(replaces);
  const { config } = before === undefined ? { config: compiled } : readVersion(compiled, replaces, before);
  const { origins, routes } = compiled;
  const pages = routes
    .filter(({ name }) => name === "pages")
    .map(({ address: _address, ...route }) => ({ ...route, edgeLeaseSeconds }));
  const settings = settingsText({ origins, routes: [...bypassing(bypassed), ...pages] } as ConfigInput);
  const next = withSettings(compiled, settings);
  if (next.kind === "invalid") throw new Error(JSON.stringify(next.errors));
  const kept = keptRoutes(config, next.config);
  const neverCached = neverCachedRoutes(config, next.config);
  await rollout.apply({ v: 1, settings, kept, neverCached, replaces, by: "simulator", ...(trial && { trial }) });
}
