// Versions of the configuration in the simulation. A version lets some objects bypass the cache, closes them, or moves
// the origin. Hubs log and spread it by the production code, which shards and edges run too.

import { COMPILED, type VersionContent, type VersionId } from "../../config/runtime/version.ts";
import type { Config, ConfigInput } from "../../config/schema/schema.ts";
import {
  configOfVersion,
  neverCachedRoutes,
  settingsText,
  unchangedRoutes,
  withSettings,
} from "../../config/version/settings.ts";
import type { HubCore } from "../../control-plane/hub/hub.ts";
import type { WholeVersion } from "../../edge/version/known-versions.ts";
import { MOVED_HOST, pathOf } from "./origin.ts";
import type { ClosedPaths } from "./plan.ts";

/** Reads a version. Throws if it is invalid, because only this file writes any. */
export function readVersion(compiled: Config, id: VersionId, content: VersionContent): WholeVersion {
  if (id === COMPILED) return { config: compiled };
  const read = configOfVersion(compiled, id, content);
  if (read.kind === "invalid") throw new Error(JSON.stringify(read.errors));
  return { config: read.config, content };
}

type Routes = NonNullable<ConfigInput["routes"]>;

/** The route of the objects that bypass the cache, if there are any. */
const bypassing = (objects: readonly number[]): Routes =>
  objects.length === 0 ? [] : [{ name: "live", match: { paths: objects.map(pathOf) }, origin: "shop", mode: "bypass" }];

/** How the names of closed routes begin. */
export const CLOSED_ROUTE = "closed-";

/** The routes of closed objects. Those among `bypassed` still bypass the cache. */
const closing = (closed: ClosedPaths | undefined, bypassed: readonly number[]): Routes =>
  closed?.objects.map((object) => ({
    name: `${CLOSED_ROUTE}${object}`,
    match: { paths: [pathOf(object)] },
    origin: "shop",
    ...(bypassed.includes(object) && { mode: "bypass" }),
    actions:
      closed.by === "access"
        ? { access: { allow: { addresses: ["192.0.2.0/24"] } } }
        : { waitingRoom: { visitorsPerMinute: 1 } },
  })) ?? [];

/** The routes that come before the one for all other pages. */
export const specialRoutes = (bypassed: readonly number[], closed: ClosedPaths | undefined): Routes => [
  ...closing(closed, bypassed),
  ...bypassing(bypassed.filter((object) => !closed?.objects.includes(object))),
];

/** Applies a version like the control API. `trial`: one region uses it alone, until `endCanary`. */
export async function applyVersion(
  { rollout }: HubCore,
  compiled: Config,
  {
    bypassed,
    closed,
    movesOrigin,
    edgeLease: edgeLeaseSeconds = 1,
    trial: canary,
  }: {
    readonly bypassed: readonly number[];
    readonly closed?: ClosedPaths;
    readonly movesOrigin?: boolean;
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
  const settings = settingsText({
    origins: movesOrigin ? { ...origins, shop: { ...origins.shop, url: `http://${MOVED_HOST}` } } : origins,
    routes: [...specialRoutes(bypassed, closed), ...pages],
  } as ConfigInput);
  const next = withSettings(compiled, settings);
  if (next.kind === "invalid") throw new Error(JSON.stringify(next.errors));
  const unchanged = unchangedRoutes(config, next.config);
  const neverCached = neverCachedRoutes(config, next.config);
  await rollout.apply({
    v: 1,
    settings,
    kept: unchanged,
    neverCached,
    replaces,
    by: "simulator",
    ...(canary && { trial: canary }),
  });
}
