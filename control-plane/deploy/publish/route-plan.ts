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

/** The routes that a deployment sets with the upload, and those that it adds after checking the new version. */
export interface RoutePlan {
  /**
   * The site's new routes and domains, which are added only after the uploaded Worker has been checked. If there are
   * none, the upload uses wrangler.toml's routes.
   */
  readonly held: readonly PublicRoute[];
  /** The Cloudflare routes that are set together with the Worker's upload. */
  readonly first: readonly WrittenRoute[];
  /** The routes to set once the new version has been checked: `first` and `held`. */
  readonly all: readonly WrittenRoute[];
}

export function planRoutes(
  hosts: AccountHosts,
  live: Pick<LiveWorker, "code">,
  settings: PlatformSettings,
  controlHost: string | undefined,
): RoutePlan {
  const listed = publicRoutes(settings);
  const held = siteRoutes(listed, controlHost).filter((route) => isKnownToBeNew(route, hosts, live, settings));
  const unlisted = leftOver(hosts, settings);
  const more = unlisted.map(asWritten);
  const remaining = [...listed.filter((route) => !held.includes(route)), ...unlisted];
  // If only a held-back wildcard route covers the control host, that host gets a temporary route of its own.
  const lacksControl = controlHost !== undefined && reaches(held, controlHost) && !reaches(remaining, controlHost);
  if (lacksControl) more.push(`${controlHost}/*`);
  const written = settings.routes ?? (settings.route === undefined ? [] : [settings.route]);
  const first = written.filter((_, index) => !held.includes(listed[index] as PublicRoute));
  return { held, first: [...first, ...more], all: [...written, ...more] };
}

function isKnownToBeNew(
  route: PublicRoute,
  hosts: AccountHosts,
  live: Pick<LiveWorker, "code">,
  settings: PlatformSettings,
): boolean {
  const isAttached = hosts.attachments.some((attachment) => isSame(attachment, route));
  if (isAttached) return false;
  const isHostServed = reaches(attachedTo(hosts, settings), hostPattern(route));
  if (isHostServed) return false;
  // If the routes could not all be listed, a deployed Meridian may already have this one.
  const isListIncomplete = hosts.gaps.some((gap) => gap.kind === route.kind && gap.where === "anywhere");
  return !(live.code === "meridian" && isListIncomplete);
}

/** Whether one of the routes takes every path of a host. */
const reaches = (routes: readonly PublicRoute[], host: string): boolean =>
  routes.some((route) => coversHost(route, host) && pathPattern(route) === "/*");

const asWritten = ({ pattern, kind }: PublicRoute): WrittenRoute =>
  kind === "domain" ? { pattern, custom_domain: true } : pattern;
