// What many shards do for POSTs and for new versions of the configuration. The deployed script runs on virtual time.

import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { LargeRegion } from "./large-region.node.ts";
import { oneRoute } from "./whole-site.node.ts";

const start = await scriptOf();
const POST = { method: "POST" };
const UNCACHED = { mode: "bypass" };
const REDIRECT = { actions: { redirect: { paths: [{ from: "/sale/*", to: "/shop/*", status: 302 }] } } };

const callsOf = (region, path) => region.calls.filter((call) => call.path === path);
const statuses = (visits) => [...new Set(visits.map(({ status }) => status))];

test.each([
  ["share their notices among sixteen shards", 16, undefined, true],
  ["share nothing among four shards", 4, undefined, false],
  ["share nothing if connections are unlimited", 16, "unlimited", false],
])("simultaneous POSTs to one URL %s", async (_, shards, connections, shares) => {
  const region = await LargeRegion.start(start, { shards, isolates: 1, connections });
  region.platform.delays = () => [9, 9];
  const posts = await region.until(region.visits(20, 0, () => "/cart", POST));
  expect(posts.filter(({ status, cacheStatus }) => status !== 200 || /invalidation-/.test(cacheStatus))).toEqual([]);
  const rounds = (callsOf(region, "/forget").length - posts.length) / (shards - 1);
  if (shares) expect(rounds).toBeLessThanOrEqual(4);
  else expect(rounds).toBeGreaterThanOrEqual(posts.length);
});

/** A region whose 40 isolates have followed a version that adds a redirect to `route`. */
async function afterApply(shards, route) {
  const region = await LargeRegion.start(start, {
    shards,
    isolates: 40,
    routes: [{ name: "all", origin: "site", ...route }],
  });
  const visitAll = async (path) => statuses(await region.until(region.visits(40, 1, () => path)));
  expect(await visitAll("/sale/tea")).toEqual([200]);
  await region.submit(oneRoute({ ...route, ...REDIRECT }));
  await region.pass(7_500);
  region.calls.length = 0;
  expect([await visitAll("/tea"), await visitAll("/sale/tea")]).toEqual([[200], [302]]);
  return region;
}

test.each([
  ["cached", {}],
  ["uncached", UNCACHED],
])("isolates that serve %s requests download a new version only from shard 0 of eight", async (_, route) => {
  const region = await afterApply(8, route);
  expect([...new Set(callsOf(region, "/version").map(({ to }) => to))]).toEqual(["shard:enam:0"]);
});

test("a silent hub delays no more redirects of sixteen shards than of four", async () => {
  async function delayedAmong(shards) {
    const region = await afterApply(shards, UNCACHED);
    await region.until(region.visits(30, 1_000, () => "/sale/tea"));
    region.platform.isSilent = (name) => name.startsWith("hub:");
    const visits = await region.until(region.visits(40, 1_000, () => "/sale/tea"));
    expect(statuses(visits)).toEqual([302]);
    return visits.filter(({ took }) => took > 1_000).length;
  }
  expect(await delayedAmong(16)).toBeLessThanOrEqual(await delayedAmong(4));
});

test("the manual's routes for frequent POSTs notify no shard, and keep the guard and the cached pages", async () => {
  const manual = readFileSync(new URL("../../docs/reference/operating.md", import.meta.url), "utf8");
  const [, written] = /### Frequent POSTs.*?```ts\n(.*?)```/s.exec(manual);
  const routes = JSON.parse(JSON.stringify(runInNewContext(`[${written}]`)));
  const region = await LargeRegion.start(start, { shards: 16, isolates: 1, routes });
  const visit = (path, visitor) => region.until(region.open(path, visitor));
  for (let count = 0; count < 3; count++) await visit("/");

  expect((await visit("/?wc-ajax=cart", POST)).status).toBe(200);
  expect(callsOf(region, "/forget")).toEqual([]);
  expect((await visit("/")).cacheStatus).toContain(";hit");
  for (const method of ["GET", "POST"]) expect((await visit("/", { method, address: "203.0.113.9" })).status).toBe(403);

  await visit("/comments", POST);
  expect(callsOf(region, "/forget")).not.toEqual([]);
});
