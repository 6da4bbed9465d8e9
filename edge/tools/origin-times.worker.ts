// Times each origin from every region that may be its shield, with the probes' Durable Objects (probe.worker.ts).
// `meridian doctor` and `meridian deploy` evaluate the times. Regions take turns, because concurrent requests would
// wait for each other at a small origin. The caller chooses no URL and no region: both follow from the configuration.

import { coversHost, hostPattern, siteRoutes } from "../../config/deployment/public-routes.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { trialInfo } from "../../config/rpc/node-info.worker.ts";
import { ownRegion } from "../../config/rpc/nodes.worker.ts";
import { deployedAs } from "../../config/rpc/own-environment.worker.ts";
import type { OriginTimes, RegionTimes } from "../../config/rpc/probes-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { now } from "../../config/runtime/time/timers.worker.ts";
import { originBinding } from "../../config/schema/origin-binding.ts";
import { isServerOf, shieldedOrigins } from "../../config/schema/places.ts";
import type { Config } from "../../config/schema/schema.ts";
import { shieldRegions } from "../../config/schema/shields.ts";
import { WorkerPorts } from "../serve/ports.worker.ts";
import { type ProbeTarget, timeFrom } from "./probe.worker.ts";

/**
 * After this time no further region begins to time an origin, so the run ends within the command line's timeout of a
 * minute.
 */
const ORIGIN_TIMES_MILLIS = 40_000;
/** How many origins `meridian doctor` or `deploy` measures at most. */
const TIMED_ORIGINS = 4;

/** Times the origins that could have another shield. `controlHost` identifies the deployment. Never rejects. */
export async function timeOrigins(env: Environment, controlHost: string): Promise<OriginTimes[]> {
  const ports = new WorkerPorts(env);
  await ports.edge.version.renew(ports);
  const config = ports.config();
  const { routes, bindings } = deployedAs(env, controlHost);
  const sites = siteRoutes(routes, controlHost).map(hostPattern);
  // An origin that is a Worker is not timed, because it runs wherever it is called.
  const isWorker = (name: string): boolean =>
    trialInfo(env)?.boundOrigins.includes(name) ?? bindings[originBinding(name)] === "worker";
  const origins = shieldedOrigins(config).filter(({ name }) => !isWorker(name));
  const until = now() + ORIGIN_TIMES_MILLIS;
  const timed: OriginTimes[] = [];
  for (const { name, origin, regions } of origins) {
    const clientHost = siteOf(name, config, sites) ?? new URL(origin.url).host;
    const target: ProbeTarget = { origin: name, settings: origin, path: origin.checkPath, clientHost, fields: {} };
    const turn = async (region: RegionId): Promise<RegionTimes> => {
      if (ownRegion(env) !== undefined) return { region, fault: "a local run only emulates distances" };
      if (timed.length >= TIMED_ORIGINS) return { region, fault: `only ${TIMED_ORIGINS} origins are timed` };
      return now() < until ? timeFrom(env, region, target) : { region, fault: "the time ran out" };
    };
    const inOrder = shieldRegions(origin, config, regions);
    timed.push({
      origin: name,
      shield: inOrder[0] ?? regions[0],
      decidedBy: origin.shield === undefined ? "place" : "shield",
      regions: await takeTurns(inOrder, turn),
    });
  }
  return timed;
}

/**
 * Measures an origin's latency from each region in sequence, the shield first. If another region beats the shield, both
 * are measured again, to rule out a busy moment.
 */
async function takeTurns(
  regions: readonly RegionId[],
  turn: (region: RegionId) => Promise<RegionTimes>,
): Promise<RegionTimes[]> {
  const all: RegionTimes[] = [];
  for (const region of regions) all.push(await turn(region));
  const min = all.map((times) => ("fault" in times ? Number.POSITIVE_INFINITY : Math.min(...times.headMillis)));
  const fastest = min.indexOf(Math.min(...min));
  for (const index of fastest === 0 ? [] : [0, fastest]) {
    const first = all[index];
    if (first === undefined || "fault" in first) break;
    const second = await turn(first.region);
    const isAlike = "status" in second && second.status === first.status && second.isCached === first.isCached;
    all[index] = isAlike ? { ...first, headMillis: [...first.headMillis, ...second.headMillis] } : second;
  }
  return all;
}

/**
 * A public host name that is routed to the origin `name`. Probes carry this origin's secret, so they must not use
 * another origin's host.
 */
function siteOf(name: string, { routes, origins }: Config, sites: readonly string[]): string | undefined {
  const originOf = (site: string): string | undefined =>
    routes.findLast(({ match }) => match.hosts?.some((host) => coversHost({ pattern: host }, site)))?.origin ??
    routes.findLast(({ match }) => match.hosts === undefined)?.origin;
  return sites.find((site) => !site.startsWith("*") && isServerOf(originOf(site) ?? "", name, { origins }));
}
