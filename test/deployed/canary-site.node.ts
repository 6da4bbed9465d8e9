// A deployment on virtual time whose owner applies a version through the control API. As on the platform, its edges
// belong to no region, and their counts reach the meters late. Each region has one shard and one data centre.

import { hash } from "node:crypto";
import { seriesKey } from "../../config/runtime/metrics/counters.ts";
import { controlScript, scriptOf } from "../cost/isolate.node.ts";
import { type Edge, FREE, Platform } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";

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

const TOKEN = "the-token-of-the-owner";
const API_TOKENS = JSON.stringify([{ name: "admin", sha256: hash("sha256", TOKEN), scopes: ["admin"] }]);
const POLL_MILLIS = 10_000;

/** The origin of another site's scripts, and the path for which their browsers send a CORS preflight. */
export const [OTHER_SITE, PREFLIGHT] = ["https://app.test", "/api/preflight"];
const PREFLIGHT_HEADERS = { origin: OTHER_SITE, "access-control-request-method": "PUT" };

function labelsOf({ status, isFetched, isByRule }: PastRequests) {
  if (isByRule) return { tier: "none", outcome: status >= "4xx" ? "refused" : "bypass" };
  return isFetched ? { tier: "origin", outcome: "bypass" } : { tier: "shard", outcome: "hit" };
}

const [start, startApi] = await Promise.all([scriptOf(), controlScript()]);

export class CanarySite {
  readonly time = new VirtualTime();
  readonly #platform: Platform;
  readonly #edges = new Map<Region, Edge>();
  readonly #api: ReturnType<typeof startApi>;
  readonly #apiEnv: object;
  #calls = 0;
  #pushes = 0;

  constructor({ regions, settings, statusAt, seed = 1 }: SiteOptions) {
    const [{ time }, chances] = [this, new Chances(seed)];
    const config = { ...settings, regions: Object.fromEntries(regions.map((region) => [region, { shards: 1 }])) };
    const origin = ({ url }: Request): Response => {
      const status = statusAt(new URL(url));
      const type = url.endsWith(".css") ? "text/css" : "text/html";
      const headers = { "content-type": type, "cache-control": status < 500 ? "public, max-age=3600" : "no-store" };
      return new Response("content", { status, headers });
    };
    const platform = new Platform({ time, usage: new Usage(), chances, start, config, origin, connections: 6 });
    const around = (name: string) => ({ time, chance: chances.of(name), fetch: platform.fetching(FREE), timers: FREE });
    for (const region of regions) this.#edges.set(region, { colo: COLOS[region], script: start(around(region)) });
    this.#platform = platform;
    this.#api = startApi(around("api"));
    this.#apiEnv = { ...platform.env("IAD", (change) => (this.#calls += change), "edge"), API_TOKENS };
  }

  pass(duration: number): Promise<void> {
    return this.time.run(this.time.now + duration);
  }

  /** Sends a visitor's request, and returns its status. The caller lets time pass. */
  async send(region: Region, path: string, address = "198.51.100.1"): Promise<number> {
    const headers = { ...navigationHeaders(0), "accept-encoding": "identity", "cf-connecting-ip": address };
    const init =
      path === PREFLIGHT ? { method: "OPTIONS", headers: { ...headers, ...PREFLIGHT_HEADERS } } : { headers };
    const response = await this.#platform.serve(this.#edges.get(region) as Edge, path.slice(1), init);
    await response.arrayBuffer();
    return response.status;
  }

  /** Repeats a request at even intervals from now on. */
  repeat(perMinute: number, ...request: Parameters<CanarySite["send"]>): void {
    this.time.at(MINUTE / perMinute, () => {
      void this.send(...request);
      this.repeat(perMinute, ...request);
    });
  }

  /**
   * Adds requests straight to the meters, which takes far less processor time than sending them. As on a deployment,
   * a rule's responses count in the first region.
   */
  async count(requests: readonly PastRequests[]): Promise<void> {
    const first = Object.keys(COLOS).find((region) => this.#edges.has(region as Region));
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
      const meter = this.#apiEnv.METER.getByName(`meter:${region}`);
      const response = await meter.fetch("https://node/add", { method: "POST", body });
      if (!response.ok) throw new Error(`the meter of ${region} responded with ${await response.text()}`);
    });
    await this.#finish(Promise.all(pushes));
  }

  /** Applies a version, and waits for the end of its canary. */
  async apply(settings: Settings, options: { canary?: Region; trialSeconds?: number } = {}): Promise<Verdict> {
    const accepted = await this.#call("config/versions", { ...settings, ...options });
    let state = accepted;
    while (state.trial !== undefined) {
      await this.pass(POLL_MILLIS);
      state = await this.#call("config");
    }
    const hasPassed = state.version === accepted.written;
    return { region: accepted.trial.region, hasPassed, reason: state.changes[0].reason };
  }

  /** Applies a version without a canary, and waits until it is in force. */
  async applyAtOnce(settings: Settings): Promise<void> {
    await this.#call("config/versions", { ...settings, canary: "none" });
    await this.pass(POLL_MILLIS);
  }

  async #call(path: string, body?: object) {
    const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
    const init = body === undefined ? { headers } : { headers, method: "POST", body: JSON.stringify(body) };
    const request = Object.assign(new Request(`https://control.test/v1/${path}`, init), { cf: { colo: "IAD" } });
    const response = await this.#finish(this.#api.controlFetch(request, this.#apiEnv, { waitUntil: () => undefined }));
    if (!response.ok) throw new Error(`${path} got a ${response.status}: ${await response.text()}`);
    return response.json();
  }

  /** Time stands still while no call is under way, so that the machine's speed has no effect. */
  async #finish<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => (isDone = true));
    while (!isDone) await this.pass(this.#calls > 0 ? 25 : 0);
    return work;
  }
}
