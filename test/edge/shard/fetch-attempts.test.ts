// When a shard fetches again for a waiting request. A *fill* is a fetch for the cache. Its response is unusable if its
// body breaks off, or if a purge *overtakes* it, that is, arrives during the fetch. After `fetchAttempts` unusable
// responses, the request fails. A response that turns out private is no failed attempt: it only shows that each waiting
// request needs its own fetch. A request that has waited for two overtaken fills gets the second one's response, if the
// request arrived before that fill began. Otherwise frequent purges could starve it.

import { expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { type Pipe, ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const FRESH = { "cache-control": "max-age=600" };
const PRIVATE = { "cache-control": "private" };

/** A purge overtakes the pending fill. */
async function purgeFill(world: ShardWorld): Promise<void> {
  const fill = await world.only();
  pushPurge(world, { kind: "everything" });
  fill.respond(200, FRESH, "old");
}

/** The body of the pending fill breaks off while the shard waits for its hub's permission to serve (a lease). */
async function breakFill(world: ShardWorld): Promise<void> {
  const fill = await world.only();
  const hub = Promise.withResolvers<void>();
  world.hubGate = hub.promise;
  await world.pass(2_500);
  fill.stream(200, FRESH, 100).break();
  await world.settle();
  hub.resolve();
}

test("after a broken body and a purge, a request that waited for a private response still gets its own", async () => {
  const world = new ShardWorld();
  const sent = [world.send("/a"), world.send("/a")];
  await breakFill(world);
  await purgeFill(world);
  (await world.only()).respond(200, PRIVATE, "one");
  (await world.only()).respond(200, PRIVATE, "two");
  const texts = await Promise.all((await Promise.all(sent)).map(textOf));
  expect(texts.toSorted()).toEqual(["one", "two"]);
});

test("a request fails if the body of each fill breaks off before the shard may send it", async () => {
  const world = new ShardWorld();
  const sent = world.send("/a");
  for (let attempt = 0; attempt < SHARD_LIMITS.fetchAttempts; attempt++) await breakFill(world);
  expect(statusOf(await sent)).toContain("purged-while-filling");
});

test("if a purge overtakes the second fill too, only requests that arrived before that fill get its response", async () => {
  const world = new ShardWorld();
  const early = world.send("/a");
  await world.pass(100);
  await purgeFill(world);
  await world.settle();
  await world.pass(100);
  const late = world.send("/a");
  // These have each waited at an edge for an overtaken fetch, so only the time of their arrival there tells them apart.
  const earlyAtEdge = world.send("/a", {}, { waitedFor: millis(150) });
  const lateAtEdge = world.send("/a", {}, { waitedFor: millis(50) });
  await world.pass(100);
  await purgeFill(world);
  expect([statusOf(await early), await textOf(await early)]).toEqual([expect.stringContaining("overtaken"), "old"]);
  (await world.only()).respond(200, FRESH, "new");
  expect(await textOf(await late)).toBe("new");
  expect([await textOf(await earlyAtEdge), await textOf(await lateAtEdge)]).toEqual(["old", "new"]);
  expect(await textOf(await world.send("/a"))).toBe("new");
});

/** A fill with the tag `news` has sent its response's headers, and the end of its body is yet to come. */
async function arrivingFill(world: ShardWorld): Promise<Pipe> {
  const first = world.send("/a");
  const body = (await world.only()).stream(200, { ...FRESH, "cache-tag": "news" });
  body.write("first");
  await first;
  return body;
}

test("a request does not waste an attempt on a body that is still arriving but already purged by tag", async () => {
  const world = new ShardWorld();
  await arrivingFill(world);
  pushPurge(world, { kind: "tag", tag: "news" });
  const sent = world.send("/a");
  await world.pass(100);
  await purgeFill(world);
  (await world.only()).respond(200, FRESH, "new");
  expect(await textOf(await sent)).toBe("new");
});

test("a shield fetches again for a request that comes after a tag's purge, while the purged body still arrives", async () => {
  const shield = new ShardWorld();
  await arrivingFill(shield);
  pushPurge(shield, { kind: "tag", tag: "news" });
  const sent = shield.send("/a", {}, { tier: "shield", takesOvertaken: true });
  (await shield.only()).respond(200, FRESH, "new");
  expect([(await sent).meta.overtaken, await textOf(await sent)]).toEqual([undefined, "new"]);
});

test("a request still shares an arriving body after the purge of another tag", async () => {
  const world = new ShardWorld();
  const body = await arrivingFill(world);
  pushPurge(world, { kind: "tag", tag: "sports" });
  const response = await world.send("/a");
  body.end();
  expect([statusOf(response), await textOf(response)]).toEqual([expect.stringContaining("collapsed"), "first"]);
});

test("a response that a purge has overtaken at the shield is not stored by a shard that lacks the purge", async () => {
  const [world, shield] = [new ShardWorld(), new ShardWorld()];
  const overtaken = shield.send("/a", {}, { tier: "shield", takesOvertaken: true });
  await purgeFill(shield);
  const sent = world.send("/a");
  // Without a body, it is complete before a waiting request can check it.
  (await world.only()).respond(204, FRESH, "", { meta: (await overtaken).meta, body: { kind: "none" } });
  (await world.only()).respond(200, FRESH, "new");
  expect(await textOf(await sent)).toBe("new");
});

test("a purge during a revalidation costs one more request, whose response is stored", async () => {
  const world = new ShardWorld();
  const tagged = { "cache-control": "max-age=1", etag: '"1"' };
  await textOf(await fetchWith(world, "/a", tagged, "old"));
  await world.pass(1_500);
  const second = world.send("/a");
  const revalidation = await world.only();
  pushPurge(world, { kind: "everything" });
  revalidation.respond(304, tagged);
  (await world.only()).respond(200, FRESH, "new");
  expect([statusOf(await second), await textOf(await second)]).toEqual([expect.stringContaining("stored"), "new"]);
});
