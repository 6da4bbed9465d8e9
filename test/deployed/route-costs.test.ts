// What `GET /v1/traffic` says that each route costs the origin, compared with the origin's own log. A path's first
// folder is its route. The origin knows a fill by its address, as an owner does.

import { describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { scriptOf } from "../cost/isolate.node.ts";
import { ORIGIN_MILLIS, unlessAborted } from "../cost/platform.node.ts";
import { hang, page, WholeSite, type WholeSiteOptions } from "./whole-site.node.ts";

const ORIGIN = { url: "https://origin.test", place: "enam", headerTimeoutSeconds: 10 };
const route = (name: string, more = {}) => ({ name, match: { paths: [`/${name}/*`] }, origin: "site", ...more });
const ROUTES = [route("wiki"), route("diff"), route("edit", { mode: "bypass" }), { name: "all", origin: "site" }];
const PRIVATE = { "cache-control": "private" };

type Respond = (request: Request, site: WholeSite) => Response | Promise<Response>;

const taking =
  (takes: number, headers = {}): Respond =>
  ({ signal }, site) =>
    unlessAborted(signal, site.wait(takes)).then(() => page("a page", headers));

/** A site whose origin logs each request to its own host, and the two accounts of the routes' costs. */
async function loggedSite(respond: Respond, { config, ...options }: Partial<WholeSiteOptions> = {}) {
  const log: { route: string; isFill: boolean; isAborted: boolean; millis: number }[] = [];
  const site = await WholeSite.start({
    world: "one",
    ...options,
    config: { origins: { site: ORIGIN }, routes: ROUTES, ...config },
    async respond(request, site) {
      const { host, pathname } = new URL(request.url);
      if (host !== "origin.test" || pathname === "/start") return page();
      const arrivedAt = site.time.now;
      try {
        return await respond(request, site);
      } finally {
        log.push({
          route: `${pathname.split("/")[1]}`,
          isFill: request.headers.get("x-forwarded-for") === "192.88.99.1",
          isAborted: request.signal.aborted,
          millis: site.time.now - arrivedAt + ORIGIN_MILLIS,
        });
      }
    },
  });
  const logged = () =>
    [...Map.groupBy(log, (line) => line.route)]
      .map(([route, lines]) => ({
        route,
        fetches: lines.length,
        fills: lines.filter(({ isFill }) => isFill).length,
        timeouts: lines.filter(({ isAborted, millis }) => isAborted && millis > 9_000).length,
        seconds: Math.round(lines.reduce((sum, { millis }) => sum + millis, 0)) / 1_000,
      }))
      .sort((a, b) => b.seconds - a.seconds);
  /** Checks that both accounts agree once all counts have arrived, and returns them. */
  const agreed = async (hours = 1) => {
    await site.pass(90_000);
    const { routeCosts } = JSON.parse(await site.text(`/v1/traffic?hours=${hours}`));
    const shown = routeCosts.filter(({ route }) => route !== "all");
    expect(shown).toEqual(logged());
    return shown;
  };
  return { site, agreed };
}

describe.each(["one", "new"] as const)("in the world of %s isolates, the costs agree with the log", (world) => {
  test("under crowds in three regions, passes and timeouts, and the route with the most seconds is first", async () => {
    const respond: Respond = (request, site) => {
      if (request.url.endsWith("/hangs")) return hang(request);
      return (request.url.includes("/wiki/") ? taking(2_000) : taking(300, PRIVATE))(request, site);
    };
    const { site, agreed } = await loggedSite(respond, { world });
    const places = ["IAD", "AMS", "NRT"];
    await site.steadily(60, 100, (index) => {
      if (index === 5 || index === 6) return site.visit(`/diff/${index}/hangs`);
      if (index % 10 === 9) return site.visit("/edit/tea", { method: "POST", body: "text" });
      return site.visit("/wiki/tea", { from: places[index % 3] });
    });
    const [diff, wiki, edit] = await agreed();
    expect(diff).toEqual({ route: "diff", fetches: 2, fills: 0, timeouts: 2, seconds: expect.closeTo(20, 1) });
    expect(wiki).toMatchObject({ route: "wiki", fills: 1, timeouts: 0 });
    expect(wiki.fetches).toBeLessThan(10);
    expect(edit).toEqual({ route: "edit", fetches: 6, fills: 0, timeouts: 0, seconds: 2.28 });
  });

  test("for refreshes in the background, one of which times out", async () => {
    let respond = taking(500, { "cache-control": "max-age=60, stale-while-revalidate=86400" });
    const { site, agreed } = await loggedSite((...sent) => respond(...sent), { world });
    await site.steadily(4, 120_000, () => site.visit("/wiki/tea"));
    await site.pass(120_000);
    respond = hang;
    expect((await site.get("/wiki/tea")).status).toBe(200);
    expect(await agreed()).toMatchObject([{ fetches: 6, fills: 5, timeouts: 1 }]);
  });

  test.for(["wiki", "edit"])("for a lost connection and its retry, on the route %s", async (name) => {
    let received = 0;
    const respond: Respond = async (_, site) => {
      await site.wait(400);
      if (++received === 1) throw new Error("Network connection lost.");
      return page("a page", PRIVATE);
    };
    const { site, agreed } = await loggedSite(respond, { world });
    expect((await site.get(`/${name}/tea`)).status).toBe(200);
    expect(await agreed()).toMatchObject([{ fetches: 2, seconds: 0.96 }]);
  });

  test("for a pass whose visitor leaves", async () => {
    const { site, agreed } = await loggedSite(hang, { world });
    await site.get("/edit/tea", { leavesAfter: 3_000 });
    expect(await agreed()).toMatchObject([{ fetches: 1, timeouts: 0 }]);
  });
});

test("each segment of a large file is a fetch", async () => {
  const total = 64 * MiB;
  const respond: Respond = ({ headers }) => {
    const [, first = 0, last = total - 1] = /(\d+)-(\d+)/.exec(headers.get("range") ?? "")?.map(Number) ?? [];
    const length = last - first + 1;
    return new Response(new Uint8Array(length), {
      status: headers.has("range") ? 206 : 200,
      headers: {
        ...{ "cache-control": "max-age=3600", etag: '"1"', "accept-ranges": "bytes", "content-length": `${length}` },
        ...(headers.has("range") && { "content-range": `bytes ${first}-${last}/${total}` }),
      },
    });
  };
  const { site, agreed } = await loggedSite(respond);
  for (const first of [0, 20, 40, 60].map((segment) => segment * MiB)) {
    const headers = { range: `bytes=${first}-${first + 99}` };
    expect((await site.get("/wiki/film.mp4", { headers })).status).toBe(206);
  }
  expect((await agreed())[0].fills).toBeGreaterThan(2);
});

test("a wait in the limiter's queue adds no seconds, and a request that it refuses is no fetch", async () => {
  const origins = { site: { ...ORIGIN, maxConcurrent: 2, maxQueued: 5 } };
  const { site, agreed } = await loggedSite(taking(1_920), { config: { origins } });
  const visits = await site.steadily(30, 30, (index) => site.visit(`/wiki/${index}`));
  expect(visits.some(({ status }) => status === 503)).toBe(true);
  expect(visits.some(({ status, took }) => status === 200 && took > 4_000)).toBe(true);
  const [{ fetches, seconds }] = await agreed();
  expect(seconds).toBe(2 * fetches);
});

test("a connection that is refused is no fetch", async () => {
  const respond = ({ url }: Request) => (url.endsWith("/start") ? page() : new Response(null, { status: 521 }));
  const site = await WholeSite.start({ world: "one", config: { routes: ROUTES }, respond });
  expect((await site.get("/wiki/tea")).status).toBe(502);
  await site.pass(60_000);
  expect(JSON.parse(await site.text("/v1/traffic")).routeCosts).toMatchObject([{ route: "all" }]);
});

test("a hit, and a shadow origin's copy, cost nothing", async () => {
  const origins = {
    site: { ...ORIGIN, shadow: { origin: "next", percent: 100 } },
    next: { url: "https://next.test", place: "enam" },
  };
  const { site, agreed } = await loggedSite(taking(100), { config: { origins } });
  await site.steadily(20, 1_000, () => site.visit("/wiki/tea"));
  expect(site.fetched.some(({ url }) => url.startsWith("https://next.test/wiki/"))).toBe(true);
  expect(await agreed()).toMatchObject([{ fetches: 2, fills: 1 }]);
});

test("a team's fetchOrigin costs as many fetches as it calls next", async () => {
  const start = await scriptOf<{ inFrontOf(...parts: object[]): unknown }>(
    undefined,
    `export { inFrontOf } from "./edge/own-code/own-worker.worker.ts";`,
  );
  async function fetchOrigin(request: Request, next: (request: Request) => Promise<Response>) {
    if (request.url.includes("/diff/")) return page("made here", PRIVATE);
    await (await next(request.clone())).text();
    return next(request);
  }
  const script: WholeSiteOptions["script"] = (around) => {
    const loaded = start(around);
    loaded.inFrontOf({}, {}, { fetchOrigin }, { waitUntil: () => undefined });
    return loaded;
  };
  const { site, agreed } = await loggedSite(taking(100, PRIVATE), { script });
  for (const path of ["/diff/tea", "/wiki/tea"]) expect((await site.get(path)).status).toBe(200);
  expect(await agreed()).toMatchObject([{ route: "wiki", fetches: 2 }]);
});

test("the costs outlast a deployment, leave the hour before the day, and are metrics too", async () => {
  const { site, agreed } = await loggedSite(taking(920, PRIVATE));
  await site.get("/diff/tea");
  await site.pass(2 * 3_600_000);
  site.deploy();
  await site.get("/diff/milk");
  expect(await agreed(24)).toMatchObject([{ fetches: 2, seconds: 2 }]);
  const hour = JSON.parse(await site.text("/v1/traffic?hours=1"));
  expect(hour.routeCosts).toMatchObject([{ route: "diff", fetches: 1 }]);
  expect(await site.text("/metrics")).toMatch(/^meridian_route_fetch_seconds_total\{.*route="diff".*\} 2$/m);
});
