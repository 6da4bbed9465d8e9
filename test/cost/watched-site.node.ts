// A deployment whose regions have all had visitors, with its control API, on virtual time. It counts the requests to
// objects while nothing happens, and while a dashboard is open. The dashboard is a model: it sends the requests of
// control-plane/dashboard/refresh.browser.ts at the page's own rate. test/scenario/dashboard.test.ts checks the real page.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { DASHBOARD_LIMITS } from "../../control-plane/dashboard/limits.ts";
import { type RefreshMode, refreshPause } from "../../control-plane/dashboard/refresh-mode.ts";
import { VIEWS, type ViewName } from "../../control-plane/dashboard/views.ts";
import { WholeSite } from "../deployed/whole-site.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";

export const HOUR = 3_600_000;

/** The regions that `init` writes, with the default number of shards. */
export const PRODUCTION = {
  origins: { site: { url: "https://origin.test" } },
  regions: { wnam: {}, enam: {}, weur: {}, apac: {}, oc: {} },
  routes: [{ name: "all", origin: "site" }],
};

const COLOS = ["SJC", "IAD", "FRA", "SIN", "SYD"];
const DASHBOARD = { from: "FRA", isolate: "api" };
const ON_EVERY_VIEW = [
  "regions",
  "stats",
  `purges?limit=${DASHBOARD_LIMITS.dashboardPurges}&brief=true`,
  "traffic?hours=1",
];
/** By then, whatever visitors and purges have started is over. */
const SETTLED_MILLIS = 120_000;

export interface WatchedSite {
  /** The requests to objects, with alarms, in so many milliseconds without visitors. */
  idle(duration: number): Promise<number>;
  /** The same for an hour with an open view, extrapolated from so many refreshes. It includes the heartbeat. */
  watch(view: ViewName, refreshMode: RefreshMode["kind"], refreshes: number): Promise<number>;
}

/** Deploys `config`, and gives it visitors on four continents and a purge. */
export async function watchedSite(config: { readonly regions?: object | undefined }): Promise<WatchedSite> {
  const respond = () => new Response("page", { headers: { "cache-control": "public, max-age=3600" } });
  const site = new WholeSite({ world: "one", config, respond });
  const { time, platform } = site;
  const requests = () => Object.values(platform.parts.usage.requests).reduce((sum, count) => sum + count);

  async function call(path: string): Promise<Response> {
    const response = await site.beginControl(`/v1/${path}`, undefined, DASHBOARD);
    if (!response.ok) throw new Error(`${path} got a ${response.status}: ${await response.text()}`);
    return response;
  }

  const visits = COLOS.flatMap((colo) => {
    const sent = { from: colo, isolate: colo, headers: navigationHeaders(0) };
    return Array.from({ length: 12 }, async (_, page) => (await site.send(`/page-${page}`, sent)).text());
  });
  await Promise.all([...visits, site.pass(SETTLED_MILLIS)]);
  const regions = Object.keys(config.regions ?? {}) as RegionId[];
  await Promise.all([platform.purge(regions[0] as RegionId, { kind: "everything" }), site.pass(SETTLED_MILLIS)]);

  return {
    async idle(duration) {
      const before = requests();
      await site.pass(duration);
      return requests() - before;
    },
    async watch(view, refreshMode, refreshes) {
      const [before, startedAt, closing] = [requests(), time.now, new AbortController()];
      const tail = view === "requests" && refreshMode === "live" ? await call("tail") : undefined;
      const closed = Promise.allSettled([tail?.body?.pipeTo(new WritableStream(), closing)]);
      for (let count = 0; count < refreshes; count++) {
        await site.until(Promise.all([...ON_EVERY_VIEW, ...VIEWS[view].calls].map(call)), { step: 10 });
        await site.pass(refreshPause(refreshMode, regions.length));
      }
      const hourly = ((requests() - before) * HOUR) / (time.now - startedAt);
      closing.abort();
      await Promise.all([closed, site.pass(SETTLED_MILLIS)]);
      return Math.round(hourly);
    },
  };
}
