// A site stays up while its shards wait for slow requests, are lost or are overloaded, and its origin stays protected. The
// deployed script runs on virtual time.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();

const PRIVATE = "private, no-store";
const SECTIONS = {
  jobs: { takes: 60_000, cacheControl: PRIVATE },
  reports: { takes: 60_000 },
  slow: { takes: 1_500 },
  slower: { takes: 7_000 },
  cart: { takes: 300, cacheControl: PRIVATE },
};
const pageAt = (path) => SECTIONS[path.split("/")[1]] ?? {};
const siteWith = (options = {}) => SlowSite.start(start, { pageAt, ...options });
const many = (count, visit) => Promise.all(Array.from({ length: count }, (_, index) => visit(index)));
const anywhere = (index) => ({ from: DATA_CENTRES[index % 3], isolate: index % 4 });
const statuses = (visits) => [...new Set(visits.map(({ status }) => status))];
const slowest = (visits) => Math.max(...visits.map(({ took }) => took));
const requestCountFor = (site, prefix) => site.requests.filter((path) => path.startsWith(prefix)).length;

/** Eight users of each region wait a minute for the origin. */
async function occupy(site, section = "jobs") {
  void many(24, (user) => site.visit(`/${section}/${user}`, anywhere(user)));
  await site.pass(2_000);
}

async function purge(site) {
  await site.until(site.platform.purge("enam", { kind: "everything" }));
  await site.pass(12_000);
}

describe("behind slow requests for other URLs", () => {
  test.each(DATA_CENTRES)("a guest in %s gets a page at once, and then hits", async (from) => {
    const site = await siteWith();
    await occupy(site);
    expect(requestCountFor(site, "/jobs/")).toBe(24);
    const first = await site.until(site.visit("/article", { from }));
    expect(first.cacheStatus).toContain("meridian-shard");
    expect(first.took).toBeLessThan(1_000);
    await site.until(site.visit("/article", { from }));
    expect((await site.until(site.visit("/article", { from }))).cacheStatus).toContain(";hit");
  });

  const CROWDS = {
    "at one isolate": () => ({}),
    "at one distant isolate": () => ({ from: "NRT" }),
    everywhere: anywhere,
    "that comes one by one": (index) => ({ ...anywhere(index), after: 300 * index }),
  };
  describe.each(Object.entries(CROWDS))("a crowd %s", (_, visitor) => {
    test.each(["/article", "/slow/article"])("costs two requests for the new page %s", async (path) => {
      const site = await siteWith();
      await occupy(site);
      const visits = await site.until(many(60, (index) => site.visit(path, visitor(index))));
      expect([new Set(visits.map(({ text }) => text)), requestCountFor(site, path)]).toEqual([new Set([path]), 2]);
      expect(slowest(visits)).toBeLessThan(4_500);
    });

    test("costs at most two requests for a purged page, although slow fills have taken the connections", async () => {
      let pages = () => ({});
      const site = await siteWith({ pageAt: (path) => pages(path) });
      for (let user = 0; user < 24; user += 1) await site.until(site.visit(`/reports/${user}`, anywhere(user)));
      for (const from of DATA_CENTRES) await site.until(site.visit("/article", { from }));
      await purge(site);
      pages = pageAt;
      site.requests.length = 0;
      await occupy(site, "reports");
      const visits = await site.until(many(60, (index) => site.visit("/article", visitor(index))));
      expect([statuses(visits), requestCountFor(site, "/reports/")]).toEqual([[200], 24]);
      expect(requestCountFor(site, "/article")).toBeLessThanOrEqual(2);
      expect(slowest(visits)).toBeLessThan(2_000);
    });

    test("gets its private pages, each with one request", async () => {
      const site = await siteWith();
      await occupy(site);
      const visits = await site.until(many(60, (index) => site.visit("/cart", visitor(index))));
      expect([statuses(visits), requestCountFor(site, "/cart")]).toEqual([[200], 60]);
      expect(slowest(visits)).toBeLessThan(2_000);
    });
  });

  test("a purged page is filled although private requests want more than maxConcurrent", async () => {
    const site = await siteWith();
    await purge(site);
    void many(120, (user) => site.visit(`/jobs/${user}`, anywhere(user)));
    await site.pass(2_000);
    const { cacheStatus, took } = await site.until(site.visit("/start/IAD"));
    expect(cacheStatus).toContain(";stored");
    expect(took).toBeLessThan(1_000);
  });

  test("one visitor's video and page are stored although slow fills have taken the shard's own connections", async () => {
    let pages = () => ({});
    const site = await siteWith({ pageAt: (path) => (path === "/video" ? { streams: "video/mp4" } : pages(path)) });
    const reports = ["/reports/1", "/reports/2", "/reports/3"];
    for (const path of [...reports, "/video", "/page"]) await site.until(site.visit(path, { after: 500 }));
    await purge(site);
    pages = pageAt;
    for (const path of reports) void site.visit(path);
    await site.pass(2_000);
    expect((await site.until(site.visit("/video"))).cacheStatus).toContain(";stored");
    expect((await site.until(site.visit("/page"))).cacheStatus).toContain(";stored");
  });

  test("a burst on a route with residency passes its shard", async () => {
    const site = await siteWith({ route: { residency: ["enam"] } });
    const visits = await site.until(many(12, (index) => site.visit(`/slow/${index}`)));
    expect(statuses(visits)).toEqual([200]);
    expect(visits.filter(({ cacheStatus }) => !cacheStatus.startsWith("meridian-shard"))).toEqual([]);
  });
});

test.each([
  [2, "slow"],
  [12, "slow"],
  [12, "slower"],
])("an origin with a maxConcurrent of %i gets that many %s requests at once, and no more", async (max, section) => {
  const site = await siteWith({ origin: { maxConcurrent: max } });
  const visits = await site.until(many(45, (index) => site.visit(`/${section}/${index}`, anywhere(index))));
  expect([statuses(visits), site.mostAtOnce]).toEqual([[200], max]);
});

test("an origin whose breaker is open gets nothing from edges either", async () => {
  const site = await siteWith({ pageAt: () => ({ status: 521 }), origin: { breakerOpenSeconds: 60 } });
  for (let index = 0; index < 10; index += 1) await site.until(site.visit(`/${index}`));
  site.requests.length = 0;
  const visits = await site.until(many(30, (index) => site.visit(`/slow/${index}`, anywhere(index))));
  expect([statuses(visits), site.requests]).toEqual([[503], []]);
});

test.each([
  ["hangs", { takes: 200_000 }],
  ["fails slowly", { takes: 1_000, status: 500 }],
])("expired pages are served while an origin %s that has taken all connections", async (_, failure) => {
  let page = { cacheControl: "max-age=10, stale-if-error=3600" };
  const site = await siteWith({ pageAt: () => page });
  for (let index = 0; index < 48; index += 1) await site.until(site.visit(`/${index % 24}`, anywhere(index)));
  await site.pass(30_000);
  page = failure;
  const visits = await site.until(many(24, (index) => site.visit(`/${index}`, anywhere(index))));
  expect(statuses(visits)).toEqual([200]);
  expect(slowest(visits)).toBeLessThan(12_000);
});

describe.each(["refused", "silent"])("while all calls to objects are %s", (fault) => {
  async function outage(options) {
    const site = await siteWith(options);
    site.platform.fault = fault;
    return site;
  }

  test("new isolates serve requests for hours, however rare their visitors are, until the cache is back", async () => {
    const site = await outage();
    for (let isolate = 1; isolate < 12; isolate += 1) {
      const { cacheStatus } = await site.until(site.visit("/start/IAD", { isolate }));
      expect(cacheStatus).toBe("meridian-edge;fwd=bypass;fwd-status=200;detail=shards-unavailable");
      await site.pass(3_600_000);
    }
    await site.until(site.visit("/article"));
    site.platform.fault = undefined;
    expect((await site.until(site.visit("/article"))).cacheStatus).toMatch(/^meridian-shard;fwd=uri-miss/);
  });

  test("only an isolate's first visitors wait for each region in turn", async () => {
    const site = await outage({ lastingIsolates: "lost regions" });
    await site.until(site.visit("/first"));
    const visits = await site.until(many(60, (index) => site.visit(`/${index}`, { after: 1_000 * index })));
    expect(statuses(visits)).toEqual([200]);
    expect(visits.filter(({ took }) => took > 1_500).length).toBeLessThan(6);
  });

  test("a data centre that has never had a visitor serves requests too", async () => {
    const site = await outage();
    const visits = await site.until(many(2, (isolate) => site.visit(`/${isolate}`, { from: "GRU", isolate })));
    expect([statuses(visits), site.requests.toSorted()]).toEqual([[200], ["/0", "/1"]]);
  });

  test.each([
    [{ residency: ["enam"] }, {}],
    [{ whenCutOff: "refuse" }, {}],
    [{ clientCacheControl: "honour" }, { "cache-control": "only-if-cached" }],
  ])("a route with %j refuses a request with %j", async (route, headers) => {
    const site = await outage({ route });
    expect([(await site.until(site.visit("/article", { headers }))).status, site.requests]).toEqual([503, []]);
  });
});

test("private requests pass an overloaded shard, and those for a cacheable page do not", async () => {
  const site = await siteWith({ lastingIsolates: "private URLs" });
  const member = { headers: { authorization: "Bearer one" } };
  for (const path of ["/cart", "/article"]) await site.until(site.visit(path));
  await site.pass(10_000);
  site.platform.fault = "overloaded";
  site.requests.length = 0;
  const visits = [site.visit("/cart"), site.visit("/cart/7", member), site.visit("/article"), site.visit("/new")];
  const passed = { status: 200, cacheStatus: expect.stringContaining("detail=shard-overloaded") };
  expect(await site.until(Promise.all(visits))).toMatchObject([passed, passed, { status: 503 }, { status: 503 }]);
  expect(site.requests.toSorted()).toEqual(["/cart", "/cart/7"]);
});

describe("while the zone challenges the objects' requests", () => {
  // A challenge that invites caching, so that only its mark keeps it out of the cache.
  const CHALLENGE = { status: 403, headers: { "cf-mitigated": "challenge", "cache-control": "max-age=3600" } };
  const FALLBACK = "meridian-edge;fwd=bypass;fwd-status=200;detail=shard-challenged";

  async function zone(options = {}) {
    const rule = { isOn: false };
    return { rule, site: await siteWith({ ...options, forObjects: () => (rule.isOn ? CHALLENGE : undefined) }) };
  }

  test.each([
    ["a new page", "/article", "GET"],
    ["a purged page", "/start/IAD", "GET"],
    ["a private page", "/cart", "GET"],
    ["a header", "/article", "HEAD"],
  ])("each of a crowd gets %s, with one request to the origin", async (_, path, method) => {
    const { site, rule } = await zone();
    await purge(site);
    rule.isOn = true;
    site.requests.length = 0;
    const visits = await site.until(many(24, (index) => site.visit(path, { ...anywhere(index), method })));
    expect(visits.map(({ cacheStatus }) => cacheStatus)).toContain(FALLBACK);
    expect([statuses(visits), site.requests.length]).toEqual([[200], 24]);
  });

  test.each(DATA_CENTRES)("a page is cached in %s as soon as the challenge has ended", async (from) => {
    const { site, rule } = await zone();
    const visit = () => site.until(site.visit("/article", { from }));
    rule.isOn = true;
    for (let count = 0; count < 12; count += 1) expect((await visit()).cacheStatus).toBe(FALLBACK);
    rule.isOn = false;
    expect(statuses([await visit(), await visit()])).toEqual([200]);
    expect((await visit()).cacheStatus).toContain(";hit");
  });

  test("a challenged refresh does not replace the stored page", async () => {
    const { site, rule } = await zone({ pageAt: () => ({ cacheControl: "max-age=5, stale-while-revalidate=600" }) });
    for (let count = 0; count < 3; count += 1) await site.until(site.visit("/article"));
    rule.isOn = true;
    site.requests.length = 0;
    const visits = await site.until(many(4, (index) => site.visit("/article", { after: 10_000 * (index + 1) })));
    expect([visits.map(({ text }) => text), site.requests]).toEqual([Array(4).fill("/article"), []]);
    expect(site.intercepted).toBeGreaterThan(0);
  });

  test.each(["IAD", "AMS"])("a large file that is cached in part continues from the origin in %s", async (from) => {
    const file = "0123456789".repeat(1_000_000);
    const pageAt = (_, { headers }) => {
      const [, first, last = `${file.length - 1}`] = /^bytes=(\d+)-(\d+)?$/.exec(headers.get("range") ?? "") ?? [];
      const own = { etag: '"1"', "content-type": "video/mp4", "accept-ranges": "bytes" };
      if (first === undefined) return { body: file, headers: own };
      const body = file.slice(Number(first), Number(last) + 1);
      const range = `bytes ${first}-${Number(first) + body.length - 1}/${file.length}`;
      return { status: 206, body, headers: { ...own, "content-range": range } };
    };
    const { site, rule } = await zone({ pageAt: (path, request) => (path === "/film" ? pageAt(path, request) : {}) });
    const part = { from, headers: { range: "bytes=0-9" } };
    for (let count = 0; count < 3; count += 1) await site.until(site.visit("/film", part));
    rule.isOn = true;
    const { status, text } = await site.until(site.visit("/film", { from, headers: { range: "bytes=0-" } }));
    expect([status, text === file, site.intercepted > 0]).toEqual([206, true, true]);
  });

  test("a route with residency fails, and its POST is sent once", async () => {
    const { site, rule } = await zone({ route: { residency: ["enam"] } });
    rule.isOn = true;
    expect(await site.until(site.visit("/form", { method: "POST" }))).toMatchObject({ status: 403 });
    expect(site.intercepted).toBe(1);
    const page = await site.until(site.visit("/article"));
    expect([page.status, page.text, site.requests]).toEqual([502, expect.stringContaining("origin-challenged"), []]);
  });

  test("a visitor gets a challenge that the edge gets too, after one more request", async () => {
    const site = await siteWith({ pageAt: (path) => (path === "/article" ? CHALLENGE : {}) });
    expect([(await site.until(site.visit("/article"))).status, site.requests.length]).toEqual([403, 2]);
  });
});
