// One request is slow or hangs at the origin, on virtual time. It is not multiplied, it holds up no other page, and
// its late response replaces no newer one.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { fetchHeaders } from "../fixtures/browser-headers.ts";
import { SlowSite } from "./slow-site.node.ts";

const script = await scriptOf();

describe("apps with tokens at a new URL", () => {
  const headers = { "content-type": "application/json" };
  const app = (n) => ({ headers: { ...fetchHeaders(n), authorization: `Bearer t${n}` } });
  const failed = (visits) => visits.filter(({ status }) => status !== 200);

  test("share a slow public response, and leave workers for a checkout", async () => {
    const pageAt = (path) => (path === "/a" ? { takes: 6_000, cacheControl: "public, max-age=600", headers } : {});
    const site = await SlowSite.start(script, { workers: 4, pageAt });
    const checkout = site.visit("/pay", { method: "POST", after: 15_000 });
    expect(failed(await site.until(site.visits(40, 400, app)))).toEqual([]);
    expect(site.requests.filter((path) => path === "/a").length).toBeLessThanOrEqual(5);
    expect((await site.until(checkout)).took).toBeLessThan(1_000);
  });

  test("do not fill a small origin's limiter with long polls", async () => {
    const pageAt = (path) => (path.startsWith("/poll") ? { takes: 50_000, cacheControl: "private", headers } : {});
    const site = await SlowSite.start(script, { origin: { maxConcurrent: 4 }, pageAt });
    const polls = site.visits(20, 200, (n) => ({ ...app(n), path: `/poll/${n % 2}` }));
    expect(failed(await site.until(site.visits(6, 4_000, (n) => ({ path: `/page/${n}` }))))).toEqual([]);
    expect(failed(await site.until(polls))).toEqual([]);
  });
});

test("once a refresh is overdue, visitors get the expired page at once", async () => {
  let takes = 100;
  const site = await SlowSite.start(script, { pageAt: () => ({ takes, cacheControl: "max-age=60" }) });
  await site.until(site.visits(3, 1_000));
  await site.pass(61_000);
  takes = 300_000;
  const visits = await site.until(site.visits(20, 1_000));
  expect(visits.slice(11).filter(({ took, status }) => took > 500 || status !== 200)).toEqual([]);
});

test.each(["IAD", "AMS"])("a slow page whose clients in %s give up is cached for the next", async (from) => {
  let takes = 0;
  const site = await SlowSite.start(script, { pageAt: () => ({ takes }) });
  takes = 8_000;
  void site.visits(3, 15_000, () => ({ from, leavesAfter: 5_000 }));
  await site.pass(45_000);
  expect((await site.until(site.visit("/a", { from }))).took).toBeLessThan(1_000);
});

describe("a purged page whose next fetch takes 20 seconds", () => {
  const HIT = expect.stringContaining(";hit");

  /** A test changes `page` to change the origin's later responses. */
  async function purged(headers = {}, route = { compress: "off" }) {
    const page = { takes: 0, body: "old", headers };
    const site = await SlowSite.start(script, { route, pageAt: () => page });
    await site.until(site.visits(3, 1_000));
    await site.until(site.platform.purge("enam", { kind: "everything" }));
    await site.pass(3_000);
    page.takes = 20_000;
    site.requests.length = 0;
    return { site, page };
  }

  /** The page changes during the `first` visitor's fetch, and the `second` gets the new one before that fetch ends. */
  async function overtake({ site, page }, first, second) {
    void site.visit("/a", first);
    await site.pass(5_500);
    Object.assign(page, { takes: 0, body: "new" });
    const { text, took } = await site.until(site.visit("/a", second));
    expect(text).toBe("new");
    expect(took).toBeLessThan(1_000);
    await site.pass(20_000);
    return site;
  }

  test("is rendered once for a client that keeps giving up and retrying", async () => {
    const { site } = await purged({}, {});
    await site.until(site.visits(4, 5_000, () => ({ leavesAfter: 3_000 })));
    expect(site.requests).toHaveLength(1);
  });

  test.each([{}, { compress: "off" }])("is stored although its visitor has left, with %j", async (route) => {
    const { site } = await purged({}, route);
    void site.visit("/a", { leavesAfter: 3_000 });
    expect(await site.until(site.visit("/a", { after: 25_000 }))).toMatchObject({ cacheStatus: HIT });
    expect(site.requests).toHaveLength(1);
  });

  test.each([
    ["after its visitor has left", { leavesAfter: 3_000 }, {}],
    ["for a reload", {}, { headers: { "cache-control": "no-cache" } }],
    ["for another encoding", {}, { headers: { "accept-encoding": "identity" } }],
  ])("keeps a newer response that was fetched %s", async (_, first, second) => {
    const site = await overtake(await purged(), first, second);
    expect(await site.until(site.visit("/a"))).toMatchObject({ text: "new", cacheStatus: HIT });
  });

  test("keeps a newer response from an origin that sends Age", async () => {
    const slow = await purged();
    await slow.site.pass(120_000);
    slow.page.headers = { age: "10" };
    const site = await overtake(slow, { leavesAfter: 3_000 }, {});
    expect(await site.until(site.visit("/a"))).toMatchObject({ text: "new", cacheStatus: HIT });
  });

  test.each([{}, { leavesAfter: 3_000 }])(
    "is stored beside another variant's newer response, with %j",
    async (first) => {
      const german = { headers: { "accept-language": "de" } };
      const site = await overtake(await purged({ vary: "Accept-Language" }), first, german);
      expect(await site.until(site.visit("/a"))).toMatchObject({ text: "old", cacheStatus: HIT });
      expect(await site.until(site.visit("/a", german))).toMatchObject({ text: "new", cacheStatus: HIT });
    },
  );
});
