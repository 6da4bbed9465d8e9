// Up to release 0.4.0, `config apply` stored a local run's version with every default filled in. Such a version keeps
// those values after an upgrade. This file finds them, and changes nothing: a stored value does not show whether the user
// wrote it. The version's content decides and not its age, because a rollback stores an old text again.

import { isJsonObject, type JsonMembers } from "../runtime/parse-json.ts";
import { EARLIER_DEFAULTS } from "./defaults.ts";

/** An earlier release's default that a stored version of the configuration still contains. */
export interface EarlierDefault {
  readonly setting: string;
  readonly value: unknown;
  /** The routes or origins that have this value. */
  readonly names: readonly string[];
  /** Why keeping the outdated default is dangerous; absent if it is safe. */
  readonly risk?: string;
}

const RISKS: Readonly<Record<string, string>> = {
  storeSetCookie: "one visitor's Set-Cookie may be stored and given to all others",
  targets: "a response is stored although its Cloudflare-CDN-Cache-Control forbids that",
};

/**
 * The settings that releases up to 0.4.0 filled in on every route. Nobody writes them all by hand, so a version that
 * has them all was stored with its defaults.
 */
const ALWAYS_FILLED = [
  ...["match", "mode", "ttl", "key", "forward", "variantHeaders", "detectVary", "bypassCookies", "clientCacheControl"],
  ...["storeSetCookie", "storePersonal", "storePost", "safePost", "targets", "notModified", "invalidation", "showKey"],
  ...["prefer", "whenCutOff", "edgeCache", "compress"],
];

type Named = readonly (readonly [name: string, members: JsonMembers])[];

/**
 * Lists the outdated defaults in a stored version, unsafe ones first. Empty if the version was stored without defaults
 * filled in.
 */
export function earlierDefaultsIn(version: {
  readonly origins: Readonly<Record<string, unknown>>;
  readonly routes: readonly unknown[];
}): EarlierDefault[] {
  const origins = Object.entries(version.origins).filter((one): one is [string, JsonMembers] => isJsonObject(one[1]));
  const routes = version.routes.filter(isJsonObject).map((route) => [`${route.name}`, route] as const);
  const allHave = (named: Named, setting: string): boolean => named.every(([, members]) => setting in members);
  // `edgeLeaseSeconds` on every route identifies release 0.4.0, none of whose defaults has changed.
  if (!ALWAYS_FILLED.every((setting) => allHave(routes, setting)) || allHave(routes, "edgeLeaseSeconds")) return [];
  const { storeSetCookie, targets, websocket } = EARLIER_DEFAULTS.route;
  const cached = routes.filter(([, { mode }]) => mode === "cache");
  // Only release 35d78f91 filled in `websocket` and `queueTimeoutSeconds`.
  if (!allHave(routes, "websocket") || !allHave(origins, "queueTimeoutSeconds"))
    return defaultsInUse({ targets }, cached);
  return [
    ...defaultsInUse({ storeSetCookie, targets }, cached),
    ...defaultsInUse({ websocket }, routes),
    ...defaultsInUse(EARLIER_DEFAULTS.origin, origins),
  ];
}

const defaultsInUse = (defaults: object, named: Named): EarlierDefault[] =>
  Object.entries(defaults).flatMap(([setting, value]) => {
    const having = named.filter(([, members]) => JSON.stringify(members[setting]) === JSON.stringify(value));
    const risk = RISKS[setting];
    return having.length === 0 ? [] : [{ setting, value, names: having.map(([name]) => name), ...(risk && { risk }) }];
  });
