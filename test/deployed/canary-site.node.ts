// A deployment on virtual time whose owner applies a version through the control API. As on the platform, its edges
// belong to no region, and their counts reach the meters late. Each region has one shard and one data centre.

import { seriesKey } from "../../config/runtime/metrics/counters.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { CONTROL_STEPPING, WholeSite } from "./whole-site.node.ts";

export const MINUTE = 60_000;
export const COLOS = { wnam: "SJC", enam: "IAD", weur: "FRA", apac: "SIN", oc: "SYD" } as const;
export type Region = keyof typeof COLOS;

/** What `config apply` sends. */
export interface Settings {
  readonly origins: Readonly<Record<string, object>>;
  readonly routes: readonly { readonly name: string; readonly [setting: string]: unknown }[];
  readonly actions?: object;
}

export interface Verdict {
  readonly region: Region;
  readonly hasPassed: boolean;
  /** As `config history` shows it. */
  readonly reason: string;
}

/** Requests that were counted in the past, with the class of their status. */
export interface PastRequests {
  readonly region: Region;
  readonly status: "2xx" | "3xx" | "4xx" | "5xx";
  readonly times: number;
  readonly isFetched?: boolean;
  /** A rule responded: with a redirect, to a preflight, or with a refusal. */
  readonly isByRule?: boolean;
}

interface SiteOptions {
  readonly regions: readonly Region[];
  readonly settings: Settings;
  /** The status with which the origins respond. */
  readonly statusAt: (url: URL) => number;
  readonly seed?: number;
}

/** The owner's commands reach an isolate that serves no visitor. */
const OWNER = { from: "IAD", isolate: "api" };
const POLL_MILLIS = 10_000;

/** The origin of another site's scripts, and the path for which their browsers send a CORS preflight. */
export const [OTHER_SITE, PREFLIGHT] = ["https://app.test", "/api/preflight"];
const PREFLIGHT_HEADERS = { origin: OTHER_SITE, "access-control-request-method": "PUT" };

function labelsOf({ status, isFetched, isByRule }: PastRequests) {
  if (isByRule) return { tier: "none", outcome: status >= "4xx" ? "refused" : "bypass" };
  return isFetched ? { tier: "origin", outcome: "bypass" } : { tier: "shard", outcome: "hit" };
}

export class CanarySite extends WholeSite {
  readonly #regions: readonly Region[];
  #pushes = 0;

  constructor({ regions, settings, statusAt, seed }: SiteOptions) {
    const config = { ...settings, regions: Object.fromEntries(regions.map((region) => [region, { shards: 1 }])) };
    const respond = ({ url }: Request): Response => {
      const status = statusAt(new URL(url));
      const type = url.endsWith(".css") ? "text/css" : "text/html";
      const headers = { "content-type": type, "cache-control": status < 500 ? "public, max-age=3600" : "no-store" };
      return new Response("content", { status, headers });
    };
    super({ world: "one", config, respond, seed });
    this.#regions = regions;
  }

  /** Sends a visitor's request, and returns its status. The caller lets time pass. */
  async open(region: Region, path: string, address = "198.51.100.1"): Promise<number> {
    const headers = { ...navigationHeaders(0), "accept-encoding": "identity", "cf-connecting-ip": address };
    const init =
      path === PREFLIGHT ? { method: "OPTIONS", headers: { ...headers, ...PREFLIGHT_HEADERS } } : { headers };
    const response = await this.send(path, { from: COLOS[region], isolate: region, ...init });
    await response.arrayBuffer();
    return response.status;
  }

  /** Repeats a request at even intervals from now on. */
  repeat(perMinute: number, ...request: Parameters<CanarySite["open"]>): void {
    this.time.at(MINUTE / perMinute, () => {
      void this.open(...request);
      this.repeat(perMinute, ...request);
    });
  }

  /**
   * Adds requests straight to the meters, which takes far less processor time than sending them. As on a deployment,
   * a rule's responses count in the first region.
   */
  async count(requests: readonly PastRequests[]): Promise<void> {
    const first = Object.keys(COLOS).find((region) => this.#regions.includes(region as Region));
    const byMeter = Map.groupBy(requests, ({ region, isByRule }) => (isByRule ? first : region));
    const pushes = [...byMeter].map(async ([region, own]) => {
      const counters: Record<string, number> = {};
      for (const past of own) {
        const { status, times, isFetched } = past;
        const keys = [seriesKey("meridian_requests_total", { ...labelsOf(past), status, route: "site" })];
        if (isFetched) keys.push(seriesKey("meridian_origin_requests_total", { origin: "site", status }));
        for (const key of keys) counters[key] = (counters[key] ?? 0) + times;
      }
      const deltas = { counters, distributions: {}, gauges: {} };
      const body = JSON.stringify({ v: 1, source: "the-past", sequence: ++this.#pushes, region, deltas });
      const meter = this.edge(OWNER.from, OWNER.isolate).env.METER.getByName(`meter:${region}`);
      const response = await meter.fetch("https://node/add", { method: "POST", body });
      if (!response.ok) throw new Error(`the meter of ${region} responded with ${await response.text()}`);
    });
    await this.until(Promise.all(pushes), CONTROL_STEPPING);
  }

  /** Applies a version, and waits for the end of its canary. */
  async applyWithCanary(
    settings: Settings,
    options: { canary?: Region; trialSeconds?: number } = {},
  ): Promise<Verdict> {
    const accepted = await this.submit({ ...settings, canary: undefined, ...options }, OWNER);
    let state = accepted;
    while (state.trial !== undefined) {
      await this.pass(POLL_MILLIS);
      const response = await this.control("/v1/config", undefined, OWNER);
      if (!response.ok) throw new Error(`/v1/config got a ${response.status}: ${await response.text()}`);
      state = await response.json();
    }
    const hasPassed = state.version === accepted.written;
    return { region: accepted.trial.region, hasPassed, reason: state.changes[0].reason };
  }

  /** Applies a version without a canary, and waits until it is in force. */
  async applyAtOnce(settings: Settings): Promise<void> {
    await this.submit(settings, OWNER);
    await this.pass(POLL_MILLIS);
  }
}
