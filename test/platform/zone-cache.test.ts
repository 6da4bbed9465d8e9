// The zone's own cache is between the deployed script and its origins, and no purge of Meridian reaches it.

import { afterAll, beforeAll, expect, test } from "vitest";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { PATIENT, type Platform, SITE, startPlatform } from "./fixture/platform.node.ts";

let origin: PlainOrigin;
let platform: Platform;
beforeAll(async () => {
  origin = await startPlainOrigin();
  platform = await startPlatform({
    entry: PATIENT,
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com" } },
      regions: { weur: { shards: 1 } },
      routes: [{ name: "all", origin: "site" }],
    },
  });
});
afterAll(async () => {
  await platform?.stop();
  await origin?.stop();
});

/** What a client gets for a file that has changed and was purged. */
async function afterChange(path: string): Promise<string> {
  const publish = (text: string) =>
    origin.pages.set(path, { body: Buffer.from(text), fields: { "content-type": "text/css" } });
  publish("old");
  await platform.store(path);
  publish("new");
  expect(await platform.purge({ urls: [`${SITE}${path}`] })).toMatchObject({ state: "complete" });
  return (await platform.fetch(path)).text;
}

test("after a purge, a file comes from the origin and not from the zone's cache", async () => {
  expect(await afterChange("/a.css")).toBe("new");
  expect(origin.lastRequest("/a.css")).toMatchObject({ "cache-control": "min-fresh=0", pragma: "0" });
});

test("a cache that cannot be bypassed returns the old file", async () => {
  await platform.set({ rules: { cacheBypass: false } });
  expect(await afterChange("/b.css")).toBe("old");
});
