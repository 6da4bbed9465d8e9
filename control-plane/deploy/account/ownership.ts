// Decides whether the Worker that has a project's name is that project's own. Pure. Two projects can get one name, from
// a file or from `WRANGLER_CI_OVERRIDE_NAME`, and a deployment would then replace the other's code and remove its
// hosts. Only hosts identify a project, because a pipeline keeps no state. A deployed Meridian without hosts counts as
// the project's own.

import { RECORDED_CONTROL_VARIABLE } from "../../../config/deployment/deployment-check.ts";
import { type PlatformSettings, publicRoutes, sectionOf } from "../../../config/deployment/platform-settings.ts";
import {
  coversHost,
  hostPattern,
  type PublicRoute,
  ROUTES_VARIABLE,
  routesIn,
  siteRoutes,
} from "../../../config/deployment/public-routes.ts";
import { type AccountHosts, attachedTo, isSame, patternsOf } from "./attachments.ts";
import type { LiveWorker } from "./what-is-live.ts";

/** The settings and hosts by which a project recognizes its own Worker. */
export interface ProjectHosts {
  readonly settings: PlatformSettings;
  readonly controlHost: string | undefined;
  /**
   * The hosts in the project's configuration, including its origins. If wrangler.toml has no routes, a Worker that
   * serves one of them counts as the project's.
   */
  readonly named: readonly string[];
}

const overlap = (one: PublicRoute, other: PublicRoute): boolean =>
  coversHost(one, hostPattern(other)) || coversHost(other, hostPattern(one));

function isOwn(live: LiveWorker, attached: readonly PublicRoute[], project: ProjectHosts): boolean {
  const { settings, controlHost, named } = project;
  const [listed, recorded] = [publicRoutes(settings), live.variables[RECORDED_CONTROL_VARIABLE]];
  const has = (host: string | undefined): boolean => attached.some((one) => coversHost(one, host ?? ""));
  const hasControl =
    controlHost !== undefined && (recorded === undefined ? has(controlHost) : recorded === controlHost);
  if (listed.length === 0) {
    // With `routes = []` or `workers_dev`, the lack of routes is deliberate: they are in Cloudflare's dashboard, or
    // about to be removed.
    const hasChosen = settings.routes !== undefined || settings.workers_dev !== undefined;
    return hasControl || named.some(has) || (hasChosen && recorded === undefined);
  }
  const [served, wanted] = [siteRoutes(attached, recorded ?? controlHost), siteRoutes(listed, controlHost)];
  const earlier = routesIn(live.variables[ROUTES_VARIABLE] ?? "").map(hostPattern);
  if (served.length === 0 || wanted.length === 0)
    return hasControl || listed.map(hostPattern).some((host) => has(host) || earlier.includes(host));
  // The control host alone proves nothing: two sites of one zone may both have copied it from the guide.
  return served.some((one) =>
    wanted.some((route) => hostPattern(one) === hostPattern(route) || (hasControl && overlap(one, route))),
  );
}

/** The refusal to touch a Worker that is not this project's; empty if it is, or does not exist. */
export function whyForeign(live: LiveWorker, hosts: AccountHosts, project: ProjectHosts): string[] {
  const { settings, controlHost } = project;
  const rename = `change name ${sectionOf(settings)}${settings.nameVariable ? `, and unset ${settings.nameVariable}` : ""}`;
  if (live.code === "other")
    return [`The account has a Worker ${settings.name} which is not Meridian. To get one of its own, ${rename}.`];
  // Ignores hosts that another environment lists: this one may have inherited them in an earlier deployment.
  const others = (settings.others ?? []).flatMap(publicRoutes);
  const attached = attachedTo(hosts, settings).filter((one) => !others.some((route) => isSame(route, one)));
  const [first] = [...siteRoutes(attached, live.variables[RECORDED_CONTROL_VARIABLE] ?? controlHost), ...attached];
  if (live.code !== "meridian" || first === undefined || isOwn(live, attached, project)) return [];
  const entry =
    first.kind === "domain" ? `{ pattern = "${first.pattern}", custom_domain = true }` : `"${first.pattern}"`;
  return [
    `The Worker ${settings.name} serves other hosts: ${patternsOf(attached)}.`,
    `If it is another site's, ${rename}.`,
    `If you are moving to new hosts, keep ${entry} in routes for one deployment, and remove it in the next.`,
  ];
}
