// Health, statistics, metrics and explanations. Meters and hubs are queried on request, never in between; a region that
// does not respond is shown as such and never delays the others.

import type { z } from "zod";
import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Measurements, MeterTotals } from "../../../config/runtime/metrics/counters.ts";
import { maskedUrl } from "../../../config/runtime/metrics/masked-url.ts";
import { mainCauseOf } from "../../../config/runtime/metrics/tops.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { standbyOrigins } from "../../../config/schema/origin-group.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { TokenRecord } from "../../access/access.ts";
import { isLimited, limitsOf, mayExplain, readableHosts } from "../../access/token-limits.ts";
import type { HubState, ReceiptPage } from "../../hub/commands.ts";
import type { RolloutState } from "../../hub/rollout/messages.ts";
import { countryNamed } from "../../input/place-names.ts";
import { sumTraffic, type Traffic } from "../../meter/history.ts";
import { hubMetrics, purgeMetrics, type ScrapedMetrics } from "../../meter/hub-metrics.ts";
import { EXPOSITION_TYPE, expose, type RegionMetrics, zeroSeries } from "../../meter/prometheus.ts";
import { callAll, callHubs, callRegion, splitResults, throwIfAllStopped } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";
import { problem } from "../problems.ts";
import { jsonResponse, type Mount, mount, problemResponse } from "../route.worker.ts";
import { ROUTES } from "../routes.ts";
import { healthSchema, statsSchema } from "../schemas.ts";
import { advisedTops } from "./advice.worker.ts";
import { drainedBy, hubStates } from "./regions.worker.ts";
import { statsResponse, withheldOn } from "./stats.ts";
import { topsResponse, topsSchema } from "./top.ts";
import { spansOf, type TrafficInfo, trafficResponse, trafficSchema } from "./traffic.ts";

/** The maximum age of a cached health response: it is public, and must not cost the hub a request each time. */
const HEALTH_MILLIS = 1_000;

type Health = z.output<typeof healthSchema>;

export function mountObservation(on: Mount): void {
  const { ports } = on;
  let lastHealth: { readonly at: EpochMillis; readonly health: Health } | undefined;
  mount(on, ROUTES.health, async () => {
    if (lastHealth === undefined || ports.now() - lastHealth.at >= HEALTH_MILLIS) {
      lastHealth = { at: ports.now(), health: await healthOf(ports) };
    }
    return jsonResponse(healthSchema, lastHealth.health);
  });
  mount(on, ROUTES.stats, async () => {
    const results = await callAll<MeterTotals>(ports, ports.meter, { path: "/totals" });
    throwIfAllStopped(results);
    const regions = results.map((result) =>
      result.kind === "response" ? { region: result.region, totals: result.body } : { region: result.region },
    );
    return jsonResponse(statsSchema, statsResponse(regions, ports.now(), standbyOrigins(ports.config)));
  });
  mount(on, ROUTES.traffic, async ({ query, token }) => {
    const hours = Number(query.hours);
    return jsonResponse(
      trafficSchema,
      trafficResponse(await trafficInfo(ports, token, hours), token, hours, ports.now()),
    );
  });
  mount(on, ROUTES.top, async ({ token }) =>
    jsonResponse(topsSchema, topsResponse(await advisedTops(ports, token), token)),
  );
  mount(on, ROUTES.explain, async ({ query, token }) => {
    const isLive = query.live === "true";
    const isOutside = (url: string): boolean => URL.canParse(url) && !mayExplain(token, url);
    const outside = problem("host-not-allowed", `the token ${token.name} is limited to ${limitsOf(token)}`);
    if (isLive && isOutside(query.url)) return problemResponse(outside);
    const explained = await ports.explain({
      url: query.url,
      method: query.method,
      live: isLive,
      from: query.from && (countryNamed(query.from) ?? query.from),
      content: query.content,
      headers: query.fields === undefined ? undefined : headersIn(query.fields),
    });
    // Checks the token's limits against the explained URL, in which a host alias has been resolved.
    if (isOutside(explained.kind === "invalid" ? query.url : explained.explanation.url))
      return problemResponse(outside);
    if (explained.kind === "invalid") {
      return problemResponse(problem("malformed-query", `${explained.parameter}: ${explained.detail}`));
    }
    const { explanation } = explained;
    // A request that the edge itself redirects or refuses reaches no cache, so it gets no caching advice.
    if (explanation.edgeAnswer !== undefined) return Response.json(explanation);
    const [meters, { advice, tops }] = await Promise.all([
      callAll<MeterTotals>(ports, ports.meter, { path: "/totals" }),
      advisedTops(ports, token, explanation.url),
    ]);
    const counted = splitResults(meters).bodies.map(({ totals }) => totals);
    const varyWithheld = withheldOn(explanation.route, counted);
    const [path = ""] = explanation.url.split("?", 1);
    const recentCause = isLive ? mainCauseOf(tops.missed?.[path] ?? tops.missed?.[maskedUrl(path)]) : undefined;
    const whole = { ...explanation, ...(varyWithheld.length > 0 && { varyWithheld }), recentCause, advice };
    return new Response(JSON.stringify(whole), { headers: { "content-type": "application/json" } });
  });
  mount(
    on,
    ROUTES.metrics,
    async () => new Response(expose(await gather(ports)), { headers: { "content-type": EXPOSITION_TYPE } }),
  );
}

const headersIn = (text: string): (readonly [string, string])[] =>
  text
    .split(/\r?\n/)
    .filter((line) => line !== "")
    .map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trim()]);

async function healthOf(ports: ControlPorts): Promise<Health> {
  const region = ports.ownRegion;
  const base = { region, mode: ports.localMode ? ("local" as const) : ("production" as const) };
  const result = await callRegion<HubState>(ports, { node: ports.hub(region), region }, { path: "/state" });
  if (result.kind === "response" && result.body.joined) return { status: "ok", ...base };
  const detail = result.kind === "unreachable" ? `the hub ${result.detail}` : "the hub does not accept purges yet";
  return { status: "degraded", ...base, detail };
}

async function gather(ports: ControlPorts): Promise<readonly RegionMetrics[]> {
  const [states, totals, purges] = await Promise.all([
    hubStates(ports),
    callAll<MeterTotals>(ports, ports.meter, { path: "/totals" }),
    latestPurges(ports),
  ]);
  const zeroes = zeroSeries(Object.keys(ports.config.origins));
  const fromZero = (counted: Measurements) => ({ ...counted, counters: { ...zeroes, ...counted.counters } });
  const drained = drainedBy(ports, states);
  return regionsOf(ports.config).map((region, index) => {
    const state = states[index];
    const meter = totals[index];
    const hub = state?.kind === "response" ? state.body : undefined;
    const scraped: ScrapedMetrics = {
      ...hubMetrics(hub),
      meridian_region_drained: drained.includes(region) ? 1 : 0,
      meridian_meter_up: meter?.kind === "response" ? 1 : 0,
      ...(purges?.region === region ? purges.scraped : {}),
    };
    return { region, scraped, ...(meter?.kind === "response" ? { totals: fromZero(meter.body.totals) } : {}) };
  });
}

/** One hub's view of the latest purges; undefined if no hub responds. */
async function latestPurges(
  ports: ControlPorts,
): Promise<{ readonly region: RegionId; readonly scraped: ScrapedMetrics } | undefined> {
  const path = `/purges?limit=${LIMITS.receiptsPage}&scopes=none`;
  const result = await callHubs<ReceiptPage>(ports, ports.ownRegion, { path });
  if (result.kind !== "response") return undefined;
  return { region: result.region, scraped: purgeMetrics(result.body, ports.now()) };
}

// Gathers the data for `GET /v1/traffic` from every meter and from one hub. Without a hub, only the times of purges and
// versions are missing.

/** Fetches the traffic of the last `hours` from all regions. For a limited token, meters list only its hosts' URLs. */
async function trafficInfo(ports: ControlPorts, token: TokenRecord, hours: number): Promise<TrafficInfo> {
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
