// The configuration of one run: the user's, with the participating regions and this run's origin addresses. Regions
// that are not in the user's configuration get the default settings. Pure. Invariant: it never widens what a route
// allows. A route restricted to regions that do not participate could not be served, so such a run is refused before it
// starts.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { joinAliases } from "../../../config/runtime/url/host-aliases.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { type Config, type ConfigInput, type Origin, type Route, regionSchema } from "../../../config/schema/schema.ts";
import type { RunSettings, StartedFrom } from "../state/state-files.ts";
import { DEFAULT_FRONT_DOOR, portPlan } from "./ports.ts";

export function startedFrom({ origins }: Config, settings: RunSettings, file: string): StartedFrom {
  const addresses = Object.fromEntries(Object.entries(origins).map(([name, { url }]) => [name, url]));
  return { ...settings, file, addresses };
}

type Changeable = Pick<Config, "origins" | "routes">;

const { exampleOrigin, exampleCopy } = portPlan(DEFAULT_FRONT_DOOR);
/** The URLs by which a configuration names the example shop's two servers. A run may move them to other ports. */
const EXAMPLE_ORIGINS = [exampleOrigin, exampleCopy].map((port) => `http://127.0.0.1:${port}`);

export const isExampleOrigin = ({ url }: Origin): boolean => EXAMPLE_ORIGINS.includes(new URL(url).origin);

export function effectiveConfig(config: Config, settings: RunSettings): Config {
  return {
    ...config,
    aliases: joinAliases(localAliases(settings.frontDoor), config.aliases),
    regions: Object.fromEntries(
      settings.regions.map((region) => [region, config.regions[region] ?? regionSchema.parse({})]),
    ),
    ...effectiveSettings(config, settings),
  };
}

/**
 * Adapts a file's routes and origins to a run's regions and addresses. `--origin` does not override an origin whose URL
 * was edited after the start, that is, differs from the one in `addresses`.
 */
export function effectiveSettings(file: Changeable, settings: RunSettings & Partial<StartedFrom>): Changeable {
  const takesPart = (region: RegionId): boolean => settings.regions.includes(region);
  return {
    origins: originsFor(file, settings, takesPart),
    routes: file.routes.map((route) => routeFor(route, takesPart)),
  };
}

/** Returns aliases that make the front door's and the edges' ports one site, under every name of localhost. */
function localAliases(frontDoor: number): Config["aliases"] {
  const { edges } = portPlan(frontDoor);
  const ports = [frontDoor, ...Object.values(edges)];
  // The local run uses http, whose URLs omit port 80.
  const at = (host: string, port: number): string => (port === 80 ? host : `${host}:${port}`);
  const site = at("127.0.0.1", frontDoor);
  const hosts = ports.flatMap((port) => [at("127.0.0.1", port), at("localhost", port), at("[::1]", port)]);
  return Object.fromEntries(hosts.filter((host) => host !== site).map((host) => [host, site]));
}

function originsFor(
  { origins }: Changeable,
  { originUrls, exampleOriginPort, addresses }: RunSettings & Partial<StartedFrom>,
  takesPart: (region: RegionId) => boolean,
): Config["origins"] {
  const inRun = Object.entries(origins).map(([name, { shield, ...rest }]): readonly [string, Origin] => {
    const shields = (shield === undefined ? [] : [shield].flat()).filter(takesPart);
    return [name, shields.length > 0 ? { ...rest, shield: shields } : rest];
  });
  if (originUrls === undefined) {
    const urlOf = ({ url }: Origin): string => {
      const copy = EXAMPLE_ORIGINS.indexOf(new URL(url).origin);
      return copy < 0 ? url : `http://127.0.0.1:${exampleOriginPort + copy}`;
    };
    return Object.fromEntries(inRun.map(([name, origin]) => [name, { ...origin, url: urlOf(origin) }]));
  }
  const [url = "", ...others] = originUrls;
  const unused = (name: string): string => (Object.hasOwn(origins, name) ? unused(`${name}-2`) : name);
  // The backups serve the same site, so they get the first origin's `host` and `originHeader`.
  const { host, originHeader } = inRun[0]?.[1] ?? {};
  const names = { ...(host && { host }), ...(originHeader && { originHeader }) };
  const added = others.map(
    (other, index) => [unused(`backup-${index + 1}`), originSchema.parse({ url: other, ...names })] as const,
  );
  const backups = added.map(([name]) => name);
  const replaced = inRun.map(([name, whole]): readonly [string, Origin] => {
    if (addresses !== undefined && addresses[name] !== whole.url) return [name, whole];
    // `shadow` is dropped because the shadow origin gets the same URL, so the site would receive copies of its own
    // requests.
    const {
      place: _place,
      balance: _balance,
      replicas: _replicas,
      sticky: _sticky,
      shadow: _shadow,
      ...origin
    } = whole;
    return [name, { ...origin, url, backups }];
  });
  return Object.fromEntries([...replaced, ...added]);
}

function routeFor(route: Route, takesPart: (region: RegionId) => boolean): Route {
  const prefer = Object.entries(route.prefer)
    .map(([key, regions]) => [key, regions.filter(takesPart)] as const)
    .filter(([, regions]) => regions.length > 0);
  const resident = route.residency?.filter(takesPart);
  return {
    ...route,
    prefer: Object.fromEntries(prefer),
    ...(resident !== undefined && resident.length > 0 ? { residency: resident } : {}),
  };
}

/** An error for each route that none of `regions` may serve. A run with any must not start. */
export const unservableRoutes = (config: Config, regions: readonly RegionId[]): string[] =>
  config.routes.flatMap(({ name, residency }) =>
    residency === undefined || residency.some((region) => regions.includes(region))
      ? []
      : [
          `route "${name}" is restricted to ${residency.join(" ")}: at least one of them must be in the run (--regions)`,
        ],
  );

/**
 * The total size of one region's disk caches. A deployment's default is 4 GiB for a region of four shards, but a local
 * run has all regions on one disk. Even with the most shards that a region can have, each gets at least 1 MiB.
 */
const REGION_DISK_CACHES_MIB = 256;

/**
 * Applies the local default for `shelfMiB`, unless `written` sets it. Without `written`, the value in `config` stays.
 */
export function withLocalDiskCaches(config: Config, written: Pick<ConfigInput, "shelfMiB"> = config): Config {
  if (written.shelfMiB !== undefined) return config;
  const counts = Object.values(config.regions).map(({ shards }) => (Array.isArray(shards) ? shards.length : shards));
  return { ...config, shelfMiB: Math.floor(REGION_DISK_CACHES_MIB / Math.max(...counts)) };
}
