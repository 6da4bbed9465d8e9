// What the visitors of a quiet site wait for, with the deployed script on virtual time. It has five regions of four
// shards, each in its own isolate, and the origin is in Virginia. Isolates end after two idle minutes, and by default
// the heartbeat does not keep those of shards.

import { describe, expect, test } from "vitest";
import { BEAT } from "../../control-plane/cost/bill.ts";
import { HEARTBEAT_MILLIS, hubsPerBeat, shardsPerBeat } from "../../control-plane/hub/peers/heartbeat.ts";
import { objectsOf, withoutTouches } from "../bench/log/isolates.node.ts";
import { tripBetween } from "../bench/log/places.ts";
import { navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { scriptOf } from "./isolate.node.ts";
import { FREE, Platform, waited } from "./platform.node.ts";
import { Usage } from "./usage.ts";

const REGIONS = { wnam: "LAX", enam: "IAD", weur: "AMS", apac: "NRT", oc: "SYD" };
const LIFETIMES = { shardMillis: 120_000, hubMillis: 120_000, startMillis: 0 };
const PAUSE = 600_000;
const POLL_MILLIS = 4_000;
const STYLE = { headers: subresourceHeaders("style", 0) };

const script = await scriptOf();

/** A deployment whose regions have all had a visitor. A POST changes its page. */
async function quietSite(maxAge = 86_400, wrap = withoutTouches) {
  const [time, usage, chances] = [new VirtualTime(), new Usage(), new Chances(1)];
  const [versions, fetched] = [new Map(), []];
  const fetchFrom =
    (place, waits) =>
    async (url, { method = "GET", headers }) => {
      const { pathname } = new URL(url);
      waits(1);
      await waited(time, tripBetween(place, "IAD") + (pathname === "/poll" ? POLL_MILLIS : 0));
      waits(-1);
      if (method === "POST") versions.set(pathname, (versions.get(pathname) ?? 0) + 1);
      else fetched.push(`${place} ${pathname}`);
      const etag = `"${versions.get(pathname) ?? 0}"`;
      const type = pathname.endsWith(".css") ? "text/css" : "text/html";
      const responseHeaders = { "content-type": type, "cache-control": `max-age=${maxAge}`, etag };
      const isSame = new Headers(headers).get("if-none-match") === etag;
      return new Response(isSame ? null : etag, { status: isSame ? 304 : 200, headers: responseHeaders });
    };
  const config = {
    origins: { site: { url: "https://origin.test", place: "enam" } },
    regions: Object.fromEntries(Object.keys(REGIONS).map((region) => [region, {}])),
    routes: [{ name: "all", origin: "site", compress: "off" }],
  };
  const start = wrap(objectsOf(script, LIFETIMES, fetchFrom));
  const platform = new Platform({ time, usage, chances, config, start });
  const pass = (duration) => time.run(time.now + duration);
  const edgeIn = (colo) => ({
    colo,
    script: script({ time, chance: chances.of(colo), fetch: fetchFrom(colo, FREE), timers: FREE }),
  });
  const send = async (edge, path, init) => {
    const sentAt = time.now;
    const response = await platform.serve(edge, path, init);
    return { took: time.now - sentAt, cache: response.headers.get("cache-status"), text: await response.text() };
  };
  const finished = async (work) => {
    await pass(3 * POLL_MILLIS);
    return work;
  };
  /** A request at a new isolate of the edge. */
  const visit = (colo, path, init) => finished(send(edgeIn(colo), path, init));
  for (const colo of Object.values(REGIONS)) await visit(colo, "start");
  await pass(PAUSE);
  return { platform, usage, fetched, pass, edgeIn, send, finished, visit };
}

async function rareVisits(site, count, pause = PAUSE) {
  const visits = [];
  for (let index = 0; index < count; index += 1) {
    visits.push(await site.visit("FRA", "site.css", STYLE));
    await site.pass(pause);
  }
  return visits;
}

describe("a stylesheet that is requested every ten minutes", () => {
  test("comes from the visitor's region, which waits for no other", async () => {
    const visits = (await rareVisits(await quietSite(), 5)).slice(2);
    for (const { cache, took } of visits) {
      expect(cache).toMatch(/^meridian-(shard|edge);hit[^,]*$/);
      expect(took).toBeLessThan(tripBetween("FRA", "IAD") / 2);
    }
  });

  test("crosses the Atlantic once for each revalidation", async () => {
    const visits = await rareVisits(await quietSite(1_500), 11);
    const crossings = visits.map(({ cache }) => (cache.includes("meridian-shield") ? "far" : "near"));
    expect(crossings.slice(5).filter((crossing) => crossing === "far")).toHaveLength(2);
  });

  test("keeps its copy in the data centre after a POST to another URL", async () => {
    const site = await quietSite();
    await rareVisits(site, 3);
    await site.visit("FRA", "login", { method: "POST" });
    const edge = site.edgeIn("FRA");
    const view = site.send(edge, "start").then(() => site.send(edge, "site.css", STYLE));
    expect((await site.finished(view)).cache).toContain("meridian-edge;hit");
  });
});

test("the heartbeat causes what `meridian cost` counts for it", async () => {
  const { platform, usage, pass } = await quietSite(undefined, (start) => start);
  platform.bill();
  Object.assign(usage, new Usage());
  await pass(20 * HEARTBEAT_MILLIS);
  const beats = usage.requests.alarm;
  expect([beats, usage.requests.hub, usage.rowsWritten]).toEqual([100, 100 * hubsPerBeat(5), 100 * BEAT.rowsWritten]);
  expect([usage.requests.touch, usage.requests.meter]).toEqual([100 * shardsPerBeat(4), 0]);
  expect((usage.activeMillis.hub + usage.activeMillis.shard) / 1_000 / beats).toBeCloseTo(BEAT.activeSeconds, 1);
});

describe("a POST from Sydney", () => {
  async function written() {
    const site = await quietSite(PAUSE / 1_000);
    for (const colo of ["IAD", "IAD", "LAX", "SYD"]) await site.visit(colo, "page");
    site.fetched.length = 0;
    const edge = site.edgeIn("SYD");
    const post = site.send(edge, "page", { method: "POST" });
    const read = await site.finished(post.then(() => site.send(edge, "page")));
    return { site, post: await post, read };
  }

  test("waits only for the origin and its own region, and its client reads the new page at once", async () => {
    const { post, read } = await written();
    expect(post.took).toBeLessThan(tripBetween("SYD", "IAD") + 50);
    expect([post.cache.includes("detail"), read.text]).toEqual([false, '"1"']);
  });

  test("reaches both shields afterwards, and the region then fetches through them again", async () => {
    const { site } = await written();
    for (const colo of ["IAD", "LAX"]) expect((await site.visit(colo, "page")).text).toBe('"1"');
    expect(site.fetched[0]).toBe("oc /page");
    await site.pass(PAUSE);
    expect((await site.visit("SYD", "page")).cache).toContain("meridian-shield");
  });
});

test.each(["IAD", "NRT"])("a long poll from %s waits twice only in its first round, at any shard", async (colo) => {
  const site = await quietSite();
  const rounds = [];
  for (let cursor = 0; cursor < 12; cursor += 1) {
    const polls = [1, 2].map((client) =>
      site.send(site.edgeIn(colo), `poll?cursor=${cursor}`, { headers: navigationHeaders(client) }),
    );
    const slowest = Math.max(...(await site.finished(Promise.all(polls))).map(({ took }) => took));
    rounds.push(Math.floor(slowest / POLL_MILLIS));
  }
  expect(rounds).toEqual([2, ...Array(11).fill(1)]);
});
