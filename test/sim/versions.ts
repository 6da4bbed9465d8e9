// Versions of the configuration in the simulation. A version lets some objects bypass the cache. Hubs log and spread it
// by the production code, and shards handle requests by `edge/shard/shard-versions.ts`. What an edge does is imitated
// from `edge/version/edge-version.worker.ts`.

import { LIMITS } from "../../config/limits.ts";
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
import { SHARD_LIMITS } from "../../edge/limits.ts";
import type { VersionAsked, VersionTold } from "../../edge/tier/wire.ts";
import type { WholeVersion } from "../../edge/version/known-versions.ts";
import type { Life, Target } from "./links.ts";
import { pathOf } from "./origin.ts";
import type { Site } from "./site.ts";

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

/** The version of an edge that no cached response reminds of a change. */
export class EdgeVersion {
  readonly #site: Site;
  readonly #life: Life;
  #config: Config | undefined;
  #confirmedAt = Number.NEGATIVE_INFINITY;
  /** False while the edge keeps its version only because no shard could tell it one. */
  isTold = true;

  constructor(site: Site, life: Life) {
    this.#site = site;
    this.#life = life;
  }

  /** The configuration for a request that arrives now. `ask`: a shard of the region. */
  async now(compiled: Config, ask: (asked: VersionAsked) => Target<VersionTold | undefined>): Promise<Config> {
    const { region } = this.#site;
    const { now } = this.#site.clockOf(this.#life);
    const handledUnder = this.#config?.handledUnder ?? { region, version: COMPILED };
    const sentAt = now();
    if (sentAt - this.#confirmedAt > LIMITS.versionHeldMillis) {
      const target = ask({ v: 1, handledUnder });
      const within = SHARD_LIMITS.syncTimeoutMillis;
      const reached = await this.#site.reach(this.#life, "version", target, within, () => undefined);
      this.#confirmedAt = sentAt;
      const told = reached.kind === "response" ? reached.value : undefined;
      this.isTold = told !== undefined;
      if (told !== undefined && told.version !== handledUnder.version) {
        const { version, content } = told;
        const known = version === COMPILED ? compiled : content && readVersion(compiled, version, content).config;
        if (known !== undefined) this.#config = { ...known, handledUnder: { region, version } };
      }
    }
    return this.#config ?? { ...compiled, handledUnder };
  }
}
