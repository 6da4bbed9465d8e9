// Which pages one shard sends to an origin, and in which order. test/cost/mechanisms.node.ts has their effect on a site.

import { expect, test } from "vitest";
import { get, setUp, start } from "../one-origin.ts";
import { answer } from "../world.ts";

function siteWith(settings = {}) {
  const { world, client } = setUp({ headerTimeoutSeconds: 90, ...settings });
  const ask = (path, more = {}) => start(world, client, { ...get(path), wants: "page", ...more });
  return {
    world,
    ask,
    sent: () => world.received.map(({ request }) => request.path),
    async burst(count, folder, more = {}) {
      for (let one = 0; one < count; one += 1) await ask(`${folder}/${one}`, more);
    },
    async answer(index, status = 200, type = "text/html") {
      world.at(index).answer(answer(status, null, [["content-type", type]]).reply);
      await world.settle();
    },
  };
}

test.each([
  [{}, 24],
  [{ maxConcurrent: 10 }, 10],
  [{ maxConcurrent: 200 }, 50],
  [{ maxQueued: 10 }, 60],
])("with %j, an origin gets %i of 60 pages at once", async (settings, count) => {
  const site = siteWith(settings);
  await site.burst(60, "/shop");
  expect(site.sent()).toHaveLength(count);
});

test("a file and another section's page pass pages that wait", async () => {
  const site = siteWith();
  await site.burst(30, "/shop");
  await site.ask("/news");
  await site.ask("/shop/logo.png", { wants: undefined });
  expect(site.sent().slice(24)).toEqual(["/news", "/shop/logo.png"]);
});

test.each([
  [200, 2],
  [503, 1],
])("an answer with %i lets in %i more", async (status, more) => {
  const site = siteWith();
  await site.burst(30, "/shop");
  await site.answer(0, status);
  expect(site.sent()).toHaveLength(24 + more);
});

test("pages that a much later one has overtaken no longer count", async () => {
  const site = siteWith();
  await site.burst(24, "/reports");
  await site.world.advance(4_000);
  await site.ask("/news");
  await site.answer(24);
  await site.burst(24, "/shop");
  expect(site.sent()).toHaveLength(49);
});

test.each([
  ["text/html", 26],
  ["application/json", 40],
])("after two answers in %s, an origin gets %i of 40 requests from programs", async (type, count) => {
  const site = siteWith();
  await site.burst(2, "/first", { wants: "anything" });
  for (const index of [0, 1]) await site.answer(index, 200, type);
  await site.burst(40, "/more", { wants: "anything" });
  expect(site.sent()).toHaveLength(2 + count);
});

test("a crowd's page goes first, then a known one, then a new one, and then one that has waited long", async () => {
  const site = siteWith({ maxConcurrent: 1 });
  let visitors = 1;
  for (const path of ["/first", "/old"]) await site.ask(path);
  await site.world.advance(5_000);
  await site.ask("/new");
  await site.ask("/known", { wants: "known-page" });
  await site.ask("/crowd", { urgency: () => ({ priority: "low", visitors }) });
  visitors = 5;
  for (const index of [0, 1, 2, 3]) await site.answer(index);
  expect(site.sent()).toEqual(["/first", "/crowd", "/known", "/new", "/old"]);
});
