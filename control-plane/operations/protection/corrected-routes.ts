// Decides which purge is needed after a version has corrected a route that may have cached personal pages. `config
// apply` hides those pages by adding its version to the route's cache keys. But a deployment restores the old keys, and
// stored responses do not record these settings (edge/http/stored-response.ts), so the pages would return. Invariant:
// the purge covers every URL of the route. It names no paths, because a prefix needs a host and a port, and misses
// endings and other spellings.

import type { Config, Route } from "../../../config/schema/schema.ts";
import { parseHostScope } from "../../purge/scope.ts";

/** A purge that is needed because routes may have cached personal pages before their settings were fixed. */
export interface DuePurge {
  readonly routes: readonly string[];
  /** The hosts to purge; undefined if everything must be purged. */
  readonly hosts: readonly string[] | undefined;
}

type Routes = Pick<Config, "routes">;

/**
 * The purge that is needed when the version `applied` follows `replaced`; undefined if none is due. Routes are compared
 * by name, which is a part of their cache keys. A route that `replaced` lacks is compared with the deployed one.
 */
export function duePurge(
  applied: Routes,
  replaced: Routes | undefined,
  deployed: Routes | undefined,
): DuePurge | undefined {
  const corrected = applied.routes.flatMap((route) => {
    const earlier = [replaced, deployed].flatMap((one) => one?.routes.find(({ name }) => name === route.name) ?? []);
    return earlier[0] !== undefined && isCorrected(earlier[0], route) ? earlier : [];
  });
  if (corrected.length === 0) return undefined;
  const hosts = [...new Set(corrected.flatMap(({ match }) => match.hosts ?? "*"))];
  return {
    routes: [...new Set(corrected.map(({ name }) => name))],
    hosts: hosts.every((host) => parseHostScope(host).kind === "scope") ? hosts : undefined,
  };
}

/** Whether `before` may have stored a personal page that `after` does not store. */
function isCorrected(before: Route, after: Route): boolean {
  const optIns = (["storePersonal", "storePost"] as const).filter((setting) => before[setting] === "explicit");
  if (optIns.length === 0 || before.mode === "bypass") return false;
  return (
    after.mode === "bypass" ||
    optIns.some((setting) => after[setting] !== "explicit") ||
    (after.unknownCookies ?? "compare") !== (before.unknownCookies ?? "compare") ||
    (after.framework !== undefined && after.framework !== before.framework) ||
    hasMore(after.bypassCookies, before.bypassCookies) ||
    // Ignored cookies do not make a request personal, so both adding and removing one change what is stored.
    hasMore(after.ignoreCookies, before.ignoreCookies) ||
    hasMore(before.ignoreCookies, after.ignoreCookies)
  );
}

const hasMore = (names: readonly string[] = [], others: readonly string[] = []): boolean =>
  names.some((name) => !others.includes(name));
