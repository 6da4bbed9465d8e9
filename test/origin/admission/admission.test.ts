// Which requests one shard sends to an origin, and in which order. test/deployed/mechanisms.node.ts has their effect on a site.

import { expect, test } from "vitest";
import { get, setUp, start } from "../one-origin.ts";
import { originResponse } from "../world.ts";

function siteWith(settings = {}) {
  const { world, client } = setUp({ headerTimeoutSeconds: 90, ...settings });
  const send = (path, more = {}) => start(world, client, { ...get(path), wants: "page", ...more });
  return {
    world,
    client,
    send,
    sent: () => world.received.map(({ request }) => request.path),
    async burst(count, folder, more = {}) {
      for (let one = 0; one < count; one += 1) await send(`${folder}/${one}`, more);
    },
    respond: (index, status = 200, body = null) => world.respond(index, originResponse(status, body).reply),
  };
}

/** An origin with one worker that takes a second, after it has served a burst of eight. */
async function behind(more = {}, status = 200) {
  const site = siteWith();
  await site.burst(8, "/shop", more);
  for (let index = 0; index < 8; index += 1) {
    await site.world.advance(1_000);
    await site.respond(index, status);
  }
  site.world.received.length = 0;
  return site;
}

test.each([
  [{}, 60],
  [{ maxConcurrent: 10 }, 10],
])("with %j, an origin gets %i of its first 60 pages at once", async (settings, count) => {
  const site = siteWith(settings);
  await site.burst(60, "/shop");
  expect(site.sent()).toHaveLength(count);
});

test.each([
  ["page", 200],
  ["data", 200],
  ["file", 200],
  ["crawl", 503],
])("an origin that is behind with the kind %s and the status %i gets a few seconds of work", async (wants, status) => {
  const site = await behind({ wants }, status);
  await site.burst(60, "/shop", { wants });
  expect(site.sent()).toHaveLength(6);
});

test("an adaptive limit ends after five seconds without a late response or a queue", async () => {
  const site = await behind();
  await site.world.advance(5_000);
  await site.burst(60, "/shop");
  expect(site.sent()).toHaveLength(60);
});

test("a file, a checkout and another folder's page pass pages that wait", async () => {
  const site = await behind();
  await site.burst(30, "/shop");
  await site.send("/news/today");
  await site.send("/shop/logo.png", { wants: "file" });
  await site.send("/shop/checkout", { wants: undefined });
  expect(site.sent().slice(6)).toEqual(["/news/today", "/shop/logo.png", "/shop/checkout"]);
});

test("a guest's page passes the searches that wait beside it", async () => {
  const site = await behind();
  await site.burst(30, "/search?q=");
  await site.send("/checkout");
  expect(site.sent().slice(6)).toEqual(["/checkout"]);
});

test("downloads keep no place once they have begun", async () => {
  const site = await behind();
  await site.burst(60, "/download");
  for (let index = 0; index < 60; index += 1) await site.respond(index, 200, "a long file");
  expect(site.client.state).toMatchObject({ running: 60, waiting: 0 });
});

test("a lasting queue behind downloads lowers no limit", async () => {
  const site = siteWith({ maxConcurrent: 24, queueTimeoutSeconds: 60 });
  await site.burst(40, "/download", { wants: "data" });
  for (let index = 0; index < 18; index += 1) await site.respond(index, 200, "a long file");
  await site.world.advance(25_000);
  expect(site.client.state).toMatchObject({ waiting: 16, limit: 24 });
});

test("a crawler of one page leaves slots to that page's visitors", async () => {
  const site = siteWith({ maxConcurrent: 4 });
  await site.burst(20, "/search?q=", { wants: "crawl" });
  await site.send("/search?q=tea");
  expect(site.sent()).toContain("/search?q=tea");
});

test.each([
  ["crawl", 11],
  ["page", 40],
  ["data", 40],
])("an origin that is silent about ten requests of the kind %s gets %i of 40", async (wants, count) => {
  const site = siteWith();
  await site.burst(10, "/shop", { wants });
  await site.world.advance(6_000);
  await site.burst(30, "/shop", { wants });
  expect(site.sent()).toHaveLength(count);
});

test("a few slow pages of a quiet site hold back no crawler", async () => {
  const site = siteWith();
  await site.burst(5, "/shop/reports");
  await site.world.advance(6_000);
  await site.burst(10, "/shop", { wants: "crawl" });
  expect(site.sent()).toHaveLength(15);
});

test.each([
  ["ends the limit that silence has caused", 0, 10, 35],
  ["frees the places of the pages that it has overtaken", 2, 0, 27],
])("a prompt response to a crawler %s", async (_, before, after, count) => {
  const [site, crawl] = [siteWith(), { wants: "crawl" }];
  await site.burst(24, "/shop/reports", crawl);
  await site.world.advance(6_000);
  await site.burst(1 + before, "/shop/news", crawl);
  expect(site.sent()).toHaveLength(25);
  await site.respond(24);
  await site.burst(after, "/shop", crawl);
  expect(site.sent()).toHaveLength(count);
});

test.each([
  ["a call, which may be a long poll, frees", "data", siteWith, 0],
  ["a page keeps", "page", siteWith, 1],
  ["a call to an origin that is behind keeps", "data", behind, 1],
])("three seconds after its client has left, %s its slot", async (_, wants, setUpSite, running) => {
  const [site, client] = [await setUpSite(), new AbortController()];
  await site.send("/updates/1", { wants, signal: client.signal });
  client.abort();
  await site.world.advance(3_000);
  expect(site.client.state.running).toBe(running);
});

test("a crowd's page goes first, then a known one, then a new one, and then one that has waited long", async () => {
  const site = siteWith({ maxConcurrent: 1 });
  let visitors = 1;
  for (const path of ["/first", "/old"]) await site.send(path);
  await site.world.advance(5_000);
  await site.send("/new", { urgency: () => ({ isSpare: true }) });
  await site.send("/known");
  await site.send("/crowd", { urgency: () => ({ isSpare: true, visitors }) });
  visitors = 5;
  for (const index of [0, 1, 2, 3]) await site.respond(index);
  expect(site.sent()).toEqual(["/first", "/crowd", "/known", "/new", "/old"]);
});

test("a waiting visitor gets the room that a crawlers' queue gives to visitors", async () => {
  const site = await behind();
  await site.burst(6, "/shop");
  await site.send("/search/1", { wants: "crawl" });
  await site.send("/shop/tea");
  expect(site.sent()).not.toContain("/shop/tea");
  await site.send("/search/2", { wants: "crawl" });
  await site.world.advance(250);
  expect(site.sent()).toContain("/shop/tea");
});

test("a popular page goes before URLs that are requested once, until such pages hold half of the places", async () => {
  const site = siteWith({ maxConcurrent: 4 });
  const send = (path: string, lateFor?: number) => site.send(path, { wants: "page", lateFor });
  for (const path of ["/1", "/2", "/3", "/4", "/5"]) await send(path);
  for (const path of ["/popular-1", "/popular-2", "/popular-3"]) await send(path, 2_000);
  for (const index of [0, 1, 2]) await site.respond(index);
  expect(site.sent().slice(4)).toEqual(["/popular-1", "/popular-2", "/5"]);
});

test("a popular page also goes before the fills of a crawled path", async () => {
  const site = siteWith({ maxConcurrent: 2 });
  for (const path of ["/1", "/2", "/search?q=3"]) await site.send(path, { urgency: () => ({ isSpare: false }) });
  await site.send("/cart", { lateFor: 2_000, urgency: () => ({ isSpare: true }) });
  await site.respond(0);
  expect(site.sent()).toEqual(["/1", "/2", "/cart"]);
});

test.each([
  ["a guest of a popular page frees its slot at the headers", { lateFor: 2_000 }, 0],
  ["any other visitor keeps its slot until the body ends", {}, 1],
])("%s", async (_, more, running) => {
  const site = siteWith();
  await site.send("/popular", more);
  await site.respond(0, 200, "a streamed page");
  expect(site.client.state.running).toBe(running);
});

test("late guests wait until a request has passed the origin's queue, whose length is not taken for its latency", async () => {
  const site = siteWith();
  const first = await site.send("/popular", { lateFor: 2_000 });
  await site.burst(99, "/popular", { lateFor: 2_000 });
  expect(site.sent()).toHaveLength(2);
  await site.world.advance(4_000);
  await site.respond(0);
  expect(site.sent()).toHaveLength(97);
  expect(first.outcome).toMatchObject({ timeliness: { lateAfter: 2_000, keepsUp: false } });
});
