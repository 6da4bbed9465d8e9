// Durable Objects respond late, and none fails. Every visitor gets the page, and a link that works once reaches the
// origin once. The deployed script runs on virtual time.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();

const FILES = 40;
const many = (count, visit) => Promise.all(Array.from({ length: count }, (_, index) => visit(index)));
const failed = (visits) => visits.filter(({ status }) => status !== 200);
const linksOf = (site) => site.requests.filter((path) => path.startsWith("/verify/"));

/** Every tenth link takes the origin longer than an edge waits for a silent region. */
const pageAt = (path) =>
  path.startsWith("/verify/") ? { takes: path.endsWith("0") ? 3_000 : 100, cacheControl: "no-store" } : { takes: 100 };

/** A site whose files are stored. */
async function cachedSite(shards = 4) {
  const site = await SlowSite.start(start, { shards, pageAt });
  for (const _ of ["scout", "fill"])
    await site.until(many(FILES, (file) => site.visit(`/file/${file}`, { after: 20 * file })));
  await site.pass(5_000);
  site.requests.length = 0;
  return site;
}

/** A visitor loads 20 files every three seconds. Others open links, every second one at a new isolate. */
async function traffic(site) {
  const view = (visitor) =>
    many(20, (file) =>
      site.visit(`/file/${(7 * visitor + file) % FILES}`, { from: DATA_CENTRES[visitor % 2], after: 3_000 * visitor }),
    );
  const link = (visitor) =>
    site.visit(`/verify/${visitor}`, {
      from: DATA_CENTRES[visitor % 3],
      isolate: (visitor % 2) * visitor,
      after: 1_000 * visitor,
    });
  const visits = await site.until(Promise.all([many(7, view), many(20, link)]));
  await site.pass(20_000);
  return visits.flat(2);
}

describe.each([
  ["all objects", "", 0.5, [100, 300, 800, 1_400, 3_000, 6_000]],
  ["all objects, on the way there", "", 1, [1_400, 3_000, 6_000]],
  ["all objects, on the way back", "", 0, [1_400, 3_000]],
  ["one hub", "hub:enam", 0.5, [650, 1_400, 3_000]],
  ["the shields", "shard:enam", 0.5, [800, 3_000, 4_500]],
])("calls to %s", (_, slow, there, delays) => {
  test.each(delays)("take %i ms longer: no request fails, and no link arrives twice", async (delay) => {
    const site = await cachedSite();
    site.platform.delays = (name) => (name.startsWith(slow) ? [there * delay, (1 - there) * delay] : [0, 0]);
    expect(failed(await traffic(site))).toEqual([]);
    expect(linksOf(site).length).toBe(20);
  });
});

test.each([
  ["a busy shard, and at once", 10, () => 800],
  ["an idle shard, and more with each second", 125, (since) => 600 + since / 40],
])("nothing is refused if calls take longer at %s", async (_, every, delay) => {
  const site = await SlowSite.start(start, { pageAt, route: { edgeCache: "never" } });
  for (const _ of ["scout", "fill"])
    await site.until(many(FILES, (file) => site.visit(`/${file}`, { after: 200 * file })));
  const startedAt = site.time.now;
  site.platform.delays = (name) => [0, name.startsWith("shard") ? delay(site.time.now - startedAt) : 0];
  const visits = await site.until(many(10_000 / every, (one) => site.visit(`/${one % FILES}`, { after: every * one })));
  expect(failed(visits)).toEqual([]);
});

test("a shard whose queue grows is still spared, and so is the origin", async () => {
  const route = { edgeCache: "never" };
  const site = await SlowSite.start(start, { pageAt, route, lastingIsolates: "overloaded shards" });
  for (const _ of ["scout", "fill"])
    await site.until(many(FILES, (file) => site.visit(`/${file}`, { after: 200 * file })));
  site.requests.length = 0;
  // The shard takes 100 requests a second, and gets twice as many.
  let freeAt = 0;
  site.platform.delays = (name) => {
    if (name !== "shard:enam:0") return [0, 0];
    freeAt = Math.max(freeAt, site.time.now) + 10;
    return [freeAt - site.time.now, 0];
  };
  const visits = await site.until(many(3_000, (one) => site.visit(`/${one % FILES}`, { after: 5 * one })));
  const lately = visits.slice(2_000);
  const codes = failed(lately).map(({ text }) => /Error 503, <code>(.+?)<\/code>/.exec(text)?.[1]);
  expect(new Set(codes)).toEqual(new Set(["region-overloaded"]));
  expect(lately.filter(({ cacheStatus }) => cacheStatus.includes(";hit")).length).toBeGreaterThan(450);
  expect(site.requests.length).toBeLessThan(100);
});

test("only the first two seconds' visitors wait for a shield that is lost without a sign", async () => {
  const site = await cachedSite(1);
  site.platform.delays = (name) => [name.startsWith("shard:enam") ? 3_600_000 : 0, 0];
  const visits = await site.until(
    many(4, (link) => site.visit(`/verify/${link + 1}`, { from: "AMS", after: 1_500 * link })),
  );
  expect(visits.map(({ took }) => Math.floor(took / 1_000))).toEqual([5, 3, 0, 0]);
});

test("a region that is lost without a sign delays a cached page by two seconds, and any other by five", async () => {
  const site = await cachedSite();
  site.platform.delays = (name) => [name.includes(":weur") ? 3_600_000 : 0, 0];
  const visits = ["/file/1", "/verify/1"].map((path, isolate) =>
    site.visit(path, { from: "AMS", isolate: isolate + 1 }),
  );
  const [file, link] = await site.until(Promise.all(visits));
  expect([file, link].map(({ status, took }) => [status, Math.floor(took / 1_000)])).toEqual([
    [200, 2],
    [200, 5],
  ]);
  expect(site.requests).toEqual(["/verify/1"]);
});

// On the platform, a node's clock stands still while it computes, as in a long fold of purges. So it decides by the
// time of its last input, and its response leaves later. A delay on the way back is the same.
describe("a node computes for longer than any margin", () => {
  const COMPUTES_MILLIS = 1_400;

  /** A site with a cached page. `publish` changes the page, and ends when its purge is complete. */
  async function siteWithPage() {
    let body = "old";
    const site = await SlowSite.start(start, { pageAt: () => ({ body }), route: { edgeCache: "never" } });
    for (const _ of ["scout", "fill"]) await site.until(site.visit("/a"));
    await site.pass(5_000);
    const purge = { v: 1, scopes: [{ kind: "everything" }], severity: "hard", by: "test", timeoutSeconds: 30 };
    const publish = () => {
      body = "new";
      return site.until(site.platform.command("enam", "/purges", { ...purge, wait: "complete" }));
    };
    return { site, publish };
  }

  test("a shard's late hit is not served after its purge is complete", async () => {
    const { site, publish } = await siteWithPage();
    site.platform.delays = (name) => [0, name.startsWith("shard") ? COMPUTES_MILLIS : 0];
    const visit = site.visit("/a");
    await site.pass(50);
    site.platform.delays = () => [0, 0];
    await publish();
    expect((await site.until(visit)).text).toBe("new");
  });

  test("a hub's late lease does not outlast a purge that the shard has missed", async () => {
    const { site, publish } = await siteWithPage();
    site.platform.delays = (name) => [0, name === "hub:enam" ? COMPUTES_MILLIS : 0];
    void site.visit("/a");
    await site.pass(50);
    site.platform.delays = (name) => [name.startsWith("shard:enam") ? 3_600_000 : 0, 0];
    await publish();
    site.platform.delays = () => [0, 0];
    expect((await site.until(site.visit("/a"))).text).toBe("new");
  });
});
