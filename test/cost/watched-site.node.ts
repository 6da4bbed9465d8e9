// A deployment whose regions have all had visitors, with its control API, on virtual time. It counts the requests to
// objects while nothing happens, and while a dashboard is open. The dashboard is a model: it sends the requests of
// control-plane/dashboard/refresh.browser.ts at the page's own rate. test/scenario/dashboard.test.ts checks the real page.

import { hash } from "node:crypto";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { DASHBOARD_LIMITS } from "../../control-plane/dashboard/limits.ts";
import { type RefreshMode, refreshPause } from "../../control-plane/dashboard/refresh-mode.ts";
import { VIEWS, type ViewName } from "../../control-plane/dashboard/views.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { controlScript, scriptOf } from "./isolate.node.ts";
import { FREE, Platform } from "./platform.node.ts";
import { Usage } from "./usage.ts";

export const HOUR = 3_600_000;

/** The regions that `init` writes, with the default number of shards. */
export const PRODUCTION = {
  origins: { site: { url: "https://origin.test" } },
  regions: { wnam: {}, enam: {}, weur: {}, apac: {}, oc: {} },
  routes: [{ name: "all", origin: "site" }],
};

const COLOS = ["SJC", "IAD", "FRA", "SIN", "SYD"];
const TOKEN = "the-token-of-the-dashboard";
const API_TOKENS = JSON.stringify([{ name: "admin", sha256: hash("sha256", TOKEN), scopes: ["admin"] }]);
const ON_EVERY_VIEW = [
  "regions",
  "stats",
  `purges?limit=${DASHBOARD_LIMITS.dashboardPurges}&brief=true`,
  "traffic?hours=1",
];
/** By then, whatever visitors and purges have started is over. */
const SETTLED_MILLIS = 120_000;

const [start, startApi] = await Promise.all([scriptOf(), controlScript()]);

export interface WatchedSite {
  /** The requests to objects, with alarms, in so many milliseconds without visitors. */
  idle(duration: number): Promise<number>;
  /** The same for an hour with an open view, extrapolated from so many refreshes. It includes the heartbeat. */
  watch(view: ViewName, refreshMode: RefreshMode["kind"], refreshes: number): Promise<number>;
}

/** Deploys `config`, and gives it visitors on four continents and a purge. */
export async function watchedSite(config: { readonly regions?: object | undefined }): Promise<WatchedSite> {
  const [time, usage, chances] = [new VirtualTime(), new Usage(), new Chances(1)];
  const origin = () => new Response("page", { headers: { "cache-control": "public, max-age=3600" } });
  const platform = new Platform({ time, usage, chances, start, config, origin, connections: 6 });
  const around = (name: string) => ({ time, chance: chances.of(name), fetch: platform.fetching(FREE), timers: FREE });
  let calls = 0;
  const env = { ...platform.env("FRA", (change) => (calls += change), "edge"), API_TOKENS };
  const api = startApi(around("api"));
  const pass = (duration: number) => time.run(time.now + duration);
  const requests = () => Object.values(usage.requests).reduce((sum, count) => sum + count);

  /** Time stands still while no call is under way, because Node signs receipts in another thread. */
  async function finish(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => (isDone = true));
    while (!isDone) await pass(calls > 0 ? 10 : 0);
    await work;
  }

  async function call(path: string): Promise<Response> {
    const request = new Request(`https://control.test/v1/${path}`, { headers: { authorization: `Bearer ${TOKEN}` } });
    Object.defineProperty(request, "cf", { value: { colo: "FRA" } });
    const response = await api.controlFetch(request, env, { waitUntil: () => undefined });
    if (!response.ok) throw new Error(`${path} got a ${response.status}: ${await response.text()}`);
    return response;
  }

  const visits = COLOS.flatMap((colo) => {
    const edge = { colo, script: start(around(colo)) };
    return Array.from({ length: 12 }, async (_, page) => (await platform.serve(edge, `page-${page}`)).text());
  });
  await Promise.all([...visits, pass(SETTLED_MILLIS)]);
  const regions = Object.keys(config.regions ?? {}) as RegionId[];
  await Promise.all([platform.purge(regions[0] as RegionId, { kind: "everything" }), pass(SETTLED_MILLIS)]);

  return {
    async idle(duration) {
      const before = requests();
      await pass(duration);
      return requests() - before;
    },
    async watch(view, refreshMode, refreshes) {
      const [before, startedAt, closing] = [requests(), time.now, new AbortController()];
      const tail = view === "requests" && refreshMode === "live" ? await call("tail") : undefined;
      const closed = Promise.allSettled([tail?.body?.pipeTo(new WritableStream(), closing)]);
      for (let count = 0; count < refreshes; count++) {
        await finish(Promise.all([...ON_EVERY_VIEW, ...VIEWS[view].calls].map(call)));
        await pass(refreshPause(refreshMode, regions.length));
      }
      const hourly = ((requests() - before) * HOUR) / (time.now - startedAt);
      closing.abort();
      await Promise.all([closed, pass(SETTLED_MILLIS)]);
      return Math.round(hourly);
    },
  };
}
