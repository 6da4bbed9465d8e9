// Decides which routes a deployment holds back until the new version has been checked: those that would take a site's
// traffic. Pure. **Only a route that is known to be new is held back**, because a failure removes these routes again.
// Until then the Worker also keeps the routes that the file no longer lists, so a failed move leaves the old hosts.

import {
  type PlatformSettings,
  publicRoutes,
  type WrittenRoute,
} from "../../../config/deployment/platform-settings.ts";
import {
  coversHost,
  hostPattern,
  type PublicRoute,
  pathPattern,
  siteRoutes,
} from "../../../config/deployment/public-routes.ts";
import { type AccountHosts, attachedTo, isSame, leftOver } from "../account/attachments.ts";
import type { LiveWorker } from "../account/what-is-live.ts";

/** The routes of a deployment's two steps. */
export interface RoutePlan {
  /** The site's routes and domains that this run adds. Without any, the upload sets the file's routes. */
  readonly held: readonly PublicRoute[];
  /** Those that the upload sets. */
  readonly first: readonly WrittenRoute[];
  /** Those and the held ones. */
  readonly all: readonly WrittenRoute[];
}

/** The plan for an account that has `hosts`. */
export function planRoutes(
  hosts: AccountHosts,
  live: Pick<LiveWorker, "code">,
  settings: PlatformSettings,
  controlHost: string | undefined,
): RoutePlan {
  const reaches = (routes: readonly PublicRoute[], host: string): boolean =>
    routes.some((route) => coversHost(route, host) && pathPattern(route) === "/*");
  const isNew = (route: PublicRoute): boolean =>
    !hosts.attachments.some((one) => isSame(one, route)) &&
    !reaches(attachedTo(hosts, settings), hostPattern(route)) &&
    (live.code !== "meridian" || !hosts.gaps.some(({ kind, where }) => kind === route.kind && where === "anywhere"));
  const listed = publicRoutes(settings);
  const held = siteRoutes(listed, controlHost).filter(isNew);
  const kept = [...listed.filter((route) => !held.includes(route)), ...leftOver(hosts, settings)];
  // A control host under a site's wildcard gets a route of its own, until the wildcard is there.
  const lacksControl = controlHost !== undefined && reaches(held, controlHost) && !reaches(kept, controlHost);
  const more: WrittenRoute[] = [
    ...leftOver(hosts, settings).map(({ pattern, kind }) =>
      kind === "domain" ? { pattern, custom_domain: true } : pattern,
    ),
    ...(lacksControl ? [`${controlHost}/*`] : []),
  ];
  const written = settings.routes ?? (settings.route === undefined ? [] : [settings.route]);
  const first = written.filter((_, index) => !held.includes(listed[index] as PublicRoute));
  return { held, first: [...first, ...more], all: [...written, ...more] };
}
