// What the deployed script reports about an origin whose requests end without a response for a visitor: pages that are
// abandoned, requests that Meridian refuses, and fetches in the background.

import { describe, expect, test } from "vitest";
import { hang, page, type Visitor, WholeSite } from "./whole-site.node.ts";

const ORIGIN = { url: "https://origin.test", place: "enam" };
const regions = { enam: { shards: 1 } };
const UNCACHED = { regions, routes: [{ name: "all", origin: "site", mode: "bypass" }] };

/** An origin that responds only to the first page. */
const hanging = (request: Request) => (request.url.endsWith("/start") ? page() : hang(request));

interface Visits {
  readonly count: number;
  readonly apart: number;
  /** Milliseconds after which each visitor leaves. */
  readonly leavesAfter: number;
  readonly visitor?: Visitor;
}

/** Sends visitors to different URLs, and lets a minute pass after the last one has left. */
async function leave(site: WholeSite, { count, apart, leavesAfter, visitor }: Visits): Promise<void> {
  await site.steadily(count, apart, (index) => {
    const leaving = new AbortController();
    site.time.at(leavesAfter, () => leaving.abort());
    return site.visit(`/page/${index}`, { ...visitor, signal: leaving.signal });
  });
  await site.pass(60_000);
}

/** The dashboard's figures, and the origin's health. */
async function shown(site: WholeSite) {
  const { total } = JSON.parse(await site.text("/v1/traffic?hours=1"));
  const stats = JSON.parse(await site.text("/v1/stats"));
  return { ...total, abandoned: stats.total.originAbandoned, health: stats.regions[0].origins[0].health };
}

describe.each(["one", "new"] as const)("in the world of %s isolates", (world) => {
  test.for([
    ["uncached", UNCACHED],
    ["cacheable", { regions }],
  ] as const)("an origin is down once visitors have given up on twelve %s pages", async ([, config]) => {
    const site = await WholeSite.start({ world, config, respond: hanging });
    await leave(site, { count: 12, apart: 8_000, leavesAfter: 30_000 });
    expect(await shown(site)).toMatchObject({ health: "down", abandoned: 12, originErrors: 12, errors: 0 });
  });

  test("a quiet site's slow background fetches are all counted, without a further request", async () => {
    let received = 0;
    const respond = async (_: Request, site: WholeSite) => {
      received += 1;
      await site.wait(7_000);
      return page("a page", { "cache-control": "max-age=60, stale-while-revalidate=86400" });
    };
    const site = await WholeSite.start({ world, config: { regions }, respond });
    await site.pass(600_000);
    const visits = await site.steadily(5, 600_000, () => site.visit("/start"));
    await site.pass(60_000);
    expect(visits.filter(({ took }) => took > 1_000)).toEqual([]);
    expect([site.fetched.length, (await shown(site)).originRequests]).toEqual([5, received]);
  });

  test("a quick origin fetch costs the meter no more calls than a hit", async () => {
    const headers = { "cache-control": "private" };
    const respond = ({ url }: Request, site: WholeSite) =>
      site.wait(200).then(() => page("a page", url.endsWith("/account") ? headers : {}));
    const site = await WholeSite.start({ world, config: { regions }, respond });
    const { requests } = site.platform.parts.usage;
    const costOf = async (path: string) => {
      await site.pass(120_000);
      const [calls, fetches] = [requests.meter + requests.alarm, site.fetched.length];
      await site.get(path);
      await site.pass(60_000);
      return { calls: requests.meter + requests.alarm - calls, fetches: site.fetched.length - fetches };
    };
    const [fetched, hit] = [await costOf("/account"), await costOf("/start")];
    expect([fetched.fetches, hit.fetches]).toEqual([1, 0]);
    expect(fetched.calls).toBeLessThanOrEqual(hit.calls);
  });
});

const CRAWLER = { "user-agent": "Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)" };
const HEADLESS = { "user-agent": "Mozilla/5.0 (X11; Linux x86_64) HeadlessChrome/140.0.0.0 Safari/537.36" };
const SCRIPT = { accept: "*/*", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" };

describe.each([
  ["an uncached", UNCACHED],
  ["a cached", { regions }],
] as const)("on %s route, the origin is not blamed for", (_, config) => {
  test.for<[string, Visitor]>([
    ["a named crawler's timeouts", { headers: CRAWLER }],
    ["a headless crawler's timeouts", { headers: HEADLESS }],
    ["speculative prefetches", { headers: { "sec-purpose": "prefetch" } }],
    ["long polls in a frame", { headers: { "sec-fetch-dest": "iframe" } }],
    ["a script's long polls", { headers: SCRIPT }],
  ])("%s", async ([, visitor]) => {
    const site = await WholeSite.start({ world: "new", config, respond: hanging });
    await leave(site, { count: 16, apart: 8_000, leavesAfter: 15_000, visitor });
    expect(site.fetched).toHaveLength(16);
    expect(await shown(site)).toMatchObject({ health: "up", originErrors: 0 });
  });

  test("uploads that break off", async () => {
    const respond = (request: Request) => request.arrayBuffer().then(() => page());
    const site = await WholeSite.start({ world: "new", config, respond });
    await site.steadily(16, 8_000, () => {
      const body = new ReadableStream<Uint8Array>({
        start(stream) {
          stream.enqueue(new Uint8Array(300_000));
          site.time.at(15_000, () => stream.error(new Error("Network connection lost.")));
        },
      });
      return site.visit("/upload", { method: "POST", body, headers: { "content-length": "50000000" } });
    });
    await site.pass(60_000);
    expect(site.fetched).toHaveLength(16);
    expect(await shown(site)).toMatchObject({ health: "up", originErrors: 0 });
  });

  test("a slow report that one visitor tries four times", async () => {
    const site = await WholeSite.start({ world: "new", config, respond: hanging });
    await leave(site, { count: 4, apart: 16_000, leavesAfter: 15_000 });
    expect(await shown(site)).toMatchObject({ health: "up", abandoned: 4 });
  });
});

test.for([
  [9_900, undefined],
  [10_100, 1],
])("an uncached page whose visitor leaves after %d ms counts as abandoned: %s", async ([leavesAfter, abandoned]) => {
  const site = await WholeSite.start({ world: "one", config: UNCACHED, respond: hanging });
  await leave(site, { count: 1, apart: 0, leavesAfter });
  expect((await shown(site)).abandoned).toBe(abandoned);
});

/** A site whose origin takes two requests at a time, and responds to each after two seconds. */
const smallSite = (limits: object = {}): Promise<WholeSite> =>
  WholeSite.start({
    world: "one",
    config: { regions, origins: { site: { ...ORIGIN, maxConcurrent: 2, ...limits } } },
    respond: (_, site) => site.wait(2_000).then(() => page()),
  });

test("visitors who leave Meridian's queue are neither requests nor errors of the origin", async () => {
  const site = await smallSite();
  const before = await shown(site);
  await leave(site, { count: 90, apart: 300, leavesAfter: 12_000 });
  expect(site.fetched.length).toBeLessThan(60);
  const originRequests = before.originRequests + site.fetched.length;
  expect(await shown(site)).toMatchObject({ health: "up", originRequests, originErrors: 0 });
});

test("requests that a full queue refuses are shown apart from the origin's", async () => {
  const site = await smallSite({ maxQueued: 5 });
  const before = await shown(site);
  const visits = await site.steadily(60, 30, (index) => site.visit(`/page/${index}`));
  await site.pass(60_000);
  const refused = visits.filter(({ status }) => status === 503).length;
  expect(refused).toBeGreaterThan(30);
  const after = await shown(site);
  expect(after).toMatchObject({ health: "up", originErrors: 0, errors: refused });
  expect(after.originRequests - before.originRequests).toBe(site.fetched.length);
  expect(after.originUnsent).toBeGreaterThanOrEqual(refused);
});
