// Finds the deployed servers that an applied version sends no requests to. Their owner may think that they can be turned
// off. But a new isolate starts with the deployed configuration, and keeps it while it reaches no region.

import type { Config, Route } from "../../../config/schema/schema.ts";

type Routing = Pick<Config, "origins" | "routes">;

/** The settings that select the servers of a route. */
const SERVER_SETTINGS = ["origin", "backups", "balance", "replicas", "shadow"] as const;
type ServerSetting = (typeof SERVER_SETTINGS)[number];

export const namesServer = (setting: string): boolean => SERVER_SETTINGS.some((name) => name === setting);

/** The deployed routes with a server that `version` does not use, each with the settings that name such a server. */
export function droppedServers(version: Routing, deployed: Routing): { name: string; settings: ServerSetting[] }[] {
  const used = new Set(version.routes.flatMap((route) => Object.values(serversOf(route, version)).flat()));
  return deployed.routes.flatMap((route) => {
    const servers = serversOf(route, deployed);
    const settings = SERVER_SETTINGS.filter((setting) => servers[setting].some((address) => !used.has(address)));
    return settings.length === 0 ? [] : { name: route.name, settings };
  });
}

/** The addresses of the servers that get a route's requests. Names are no identity, because a version may change them. */
function serversOf({ origin }: Route, { origins }: Routing): Record<ServerSetting, string[]> {
  const addressOf = (name: string): string => {
    const { url = "", host = "" } = origins[name] ?? {};
    return `${new URL(url).origin} ${host}`;
  };
  const { backups = [], balance, replicas = [], shadow } = origins[origin] ?? {};
  return {
    origin: balance === undefined ? [addressOf(origin)] : [],
    backups: backups.map(addressOf),
    balance: Object.entries(balance ?? {}).flatMap(([name, weight]) => (weight > 0 ? addressOf(name) : [])),
    replicas: replicas.map(addressOf),
    shadow: shadow !== undefined && shadow.percent > 0 ? [addressOf(shadow.origin)] : [],
  };
}
