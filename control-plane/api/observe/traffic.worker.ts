// Gathers the data for `GET /v1/traffic` from every meter and from one hub. Without a hub, only the times of purges and
// versions are missing.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { TokenRecord } from "../../access/access.ts";
import { isLimited, readableHosts } from "../../access/token-limits.ts";
import type { RolloutState } from "../../hub/rollout/messages.ts";
import { sumTraffic, type Traffic } from "../../meter/history.ts";
import { callAll, callHubs, splitResults, throwIfAllStopped } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";
import { spansOf, type TrafficInfo } from "./traffic.ts";

/** Fetches the traffic of the last `hours` from all regions. For a limited token, meters list only its hosts' URLs. */
export async function trafficInfo(ports: ControlPorts, token: TokenRecord, hours: number): Promise<TrafficInfo> {
  const only = isLimited(token) ? `&hosts=${encodeURIComponent(readableHosts(token).join())}` : "";
  const [meters, rollout] = await Promise.all([
    callAll<Traffic>(ports, ports.meter, { path: `/traffic?hours=${hours}${only}` }),
    isLimited(token) ? undefined : callHubs<RolloutState>(ports, ports.ownRegion, { path: "/rollout" }),
  ]);
  throwIfAllStopped(meters);
  const { bodies, missing } = splitResults(meters);
  const traffic = sumTraffic(bodies, ports.now());
  const regions = meters.flatMap((meter) =>
    meter.kind === "response" ? [{ ...meter.body, region: meter.region }] : [],
  );
  const info = { traffic, regions, missing, sites: configuredSites(ports) };
  if (rollout?.kind !== "response") return { ...info, purges: [], activations: [] };
  const { from, spanMillis } = spansOf(traffic, ports.now());
  const path = `/purge-times?from=${from}&spanMillis=${spanMillis}`;
  const purges = await callHubs<EpochMillis[]>(ports, rollout.region, { path });
  return { ...info, purges: purges.kind === "response" ? purges.body : [], activations: rollout.body.activations };
}

/**
 * Lists the sites that the configuration names. The aliases' targets come first, so that a local run's own address
 * leads the list.
 */
function configuredSites({ config: { aliases, routes }, localMode }: ControlPorts): string[] {
  const hosts = [...Object.values(aliases), ...routes.flatMap(({ match }) => match.hosts ?? [])];
  return hosts.filter((host) => !host.includes("*")).map((host) => `${localMode ? "http" : "https"}://${host}`);
}
