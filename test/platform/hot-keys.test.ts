// Shards call each other in cycles for hot keys, for changes by unsafe methods and while their ring changes. Under the
// platform's rules, none of these calls may be refused for its depth.

import { afterAll, beforeAll, expect, test } from "vitest";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { type Platform, startPlatform } from "./fixture/platform.node.ts";

const PAGES = ["/a", "/b", "/c", "/d", "/e", "/f"];

let origin: PlainOrigin;
let platform: Platform;
beforeAll(async () => {
  origin = await startPlainOrigin();
  platform = await startPlatform({
    entry: new URL("./hot-keys.worker.ts", import.meta.url),
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com", place: "weur" } },
      regions: { weur: {} },
      routes: [{ name: "all", origin: "site", edgeCache: "never" }],
    },
  });
});
afterAll(async () => {
  await platform?.stop();
  await origin?.stop();
});

/** Changes every page by a POST, and then has each requested by a crowd, which must get the new edition. */
async function publish(edition: number): Promise<void> {
  await Promise.all(
    PAGES.map(async (path) => {
      origin.pages.set(path, { body: Buffer.from(`${edition}`) });
      expect((await platform.fetch(path, { method: "POST" })).status).toBe(200);
      for (const _wave of [1, 2]) {
        const crowd = await Promise.all(Array.from({ length: 5 }, () => platform.fetch(path)));
        expect(new Set(crowd.map(({ text }) => text))).toEqual(new Set([`${edition}`]));
      }
    }),
  );
}

test("hot pages that keep changing are served by several shards, also while the ring changes", async () => {
  let edition = 0;
  const publishAndCountCalls = async (): Promise<number> => {
    edition += 1;
    await publish(edition);
    const { all, refused } = await platform.calls();
    expect(refused).toEqual([]);
    return all.filter(({ from, path }) => from.startsWith("shard") && path === "/request").length;
  };
  // Only a shard that helps with a hot key calls another one, as long as the ring stays the same.
  while ((await publishAndCountCalls()) === 0);

  expect((await platform.api("/v1/regions/weur/shards", { shards: 9 })).status).toBe(200);
  const shards = async () => JSON.parse((await platform.api("/v1/regions/weur")).text).shards;
  do await publishAndCountCalls();
  while ((await shards()) !== 9);
  await publishAndCountCalls();
}, 300_000);
