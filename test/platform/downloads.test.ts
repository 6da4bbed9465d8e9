// Large objects under the platform's rules. Shards that kept calling each other for segments would reach the limit of
// call depth, and downloads would end early with the status 200.

import { afterAll, beforeAll, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { filmAt, startFilmOrigin } from "../fixtures/film-origin.node.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

let origin: Awaited<ReturnType<typeof startFilmOrigin>>;
let platform: Platform;
beforeAll(async () => {
  origin = await startFilmOrigin();
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com", place: "weur" } },
      regions: { weur: {}, enam: {} },
      // Segments from a data centre's store would reach no shard.
      routes: [{ name: "all", origin: "site", edgeCache: "never" }],
    },
  });
});
afterAll(async () => {
  await platform?.stop();
  origin?.stop();
});

async function download(path: string, from: "weur" | "enam", first = 0) {
  const headers = first === 0 ? {} : { range: `bytes=${first}-` };
  const { status, body, isWhole, headers: given } = await platform.fetch(path, { from, headers });
  expect(status, body.toString("utf8", 0, 300)).toBe(first === 0 ? 200 : 206);
  expect([isWhole, body.equals(filmAt(path).subarray(first))]).toEqual([true, true]);
  return given["cache-status"];
}

/** Sends the first request for a file. It goes to the origin as it is, and nothing of its response is stored. */
async function scout(path: string, from: "weur" | "enam"): Promise<void> {
  const { headers } = await platform.fetch(path, { from, headers: { range: "bytes=0-0" } });
  expect(headers["cache-status"]).toMatch(/detail=scout$/);
  origin.requests.length = 0;
}

/** The requests for responses and segments that shards have sent to other shards. */
async function callsBetweenShards() {
  const { all, refused } = await platform.calls();
  expect(refused).toEqual([]);
  return all.filter(({ from, to }) => from.startsWith("shard") && to.startsWith("shard"));
}

test("sixteen downloads of 40 MiB at once arrive whole, cost the origin a GET each after their scouts, and are then hits", async () => {
  const films = Array.from({ length: 16 }, (_, number) => `/${"f".repeat(number + 1)}.mp4`);
  const all = () => Promise.all(films.map((path, number) => download(path, number % 2 === 0 ? "weur" : "enam")));
  for (const [number, path] of films.entries()) await scout(path, number % 2 === 0 ? "weur" : "enam");
  await all();
  expect(origin.requests.toSorted()).toEqual(films.map((path) => `GET ${path}`).toSorted());
  await callsBetweenShards();

  // Stored segments go from their owners to the edge, so no shard calls another.
  expect(await all()).toEqual(films.map(() => expect.stringMatching(/^meridian-shard;hit/)));
  expect(await callsBetweenShards()).toEqual([]);
  expect(origin.requests).toHaveLength(films.length);
}, 600_000);

test("an origin that ignores ranges sends a file once after its scout, for its end and then for all of it", async () => {
  await scout("/unranged/film.mp4", "enam");
  await download("/unranged/film.mp4", "enam", 30 * MiB + 7);
  await download("/unranged/film.mp4", "weur");
  expect(origin.requests).toEqual([expect.stringMatching(/^GET \/unranged\/film.mp4/)]);
  await callsBetweenShards();
}, 300_000);

test("downloads arrive whole while their region changes to other shards", async () => {
  const films = ["/a.mp4", "/ab.mp4", "/abc.mp4", "/abcd.mp4"];
  const all = () => Promise.all(films.map((path) => download(path, "weur")));
  for (const path of films) await scout(path, "weur");
  await all();
  const requestCount = origin.requests.length;
  expect((await platform.api("/v1/regions/weur/shards", { shards: 9 })).status).toBe(200);
  const shards = async () => JSON.parse((await platform.api("/v1/regions/weur")).text).shards;
  await Promise.all([all(), expect.poll(shards).toBe(9)]);
  await all();
  expect(origin.requests).toHaveLength(requestCount);
  expect((await callsBetweenShards()).length).toBeGreaterThan(0);
}, 600_000);
