// Overloaded Durable Objects in the real runtime: the client gets 503 with a time to retry, or a stale response, and no
// object gets an additional request because of it.

import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

let origin: PlainOrigin;
let miniflare: Miniflare;
let door: URL;
beforeAll(async () => {
  origin = await startPlainOrigin();
  const regions = { weur: { shards: 1 }, enam: { shards: 1 }, apac: { shards: 1 } };
  const shop = { url: origin.url, shield: "enam" as const };
  // With copies, edges would serve some requests, and send others for leases.
  const all = { name: "all", origin: "shop", edgeCache: "never" as const, ttl: { staleIfErrorSeconds: 60 } };
  // A file that is never fresh is shared only with `sameForAll`.
  const routes = [{ ...all, name: "styles", match: { paths: ["*.css"] }, sameForAll: true }, all];
  miniflare = await launchScript(new URL("./objects/recorded.worker.ts", import.meta.url), {
    origins: { shop },
    regions,
    routes,
  });
  door = await miniflare.ready;
  await order("/started");
});
afterAll(async () => {
  await miniflare?.dispose();
  await origin?.stop();
});

const order = async (path: string): Promise<Response> => fetch(new URL(path, door));
/** Requests to shards since the last call. */
const recorded = async (): Promise<string[]> =>
  ((await (await order("/recorded")).json()) as string[]).filter((one) => one.startsWith("shard"));

/** A client in the Netherlands, so in weur. */
const visit = (path: string) =>
  miniflare.dispatchFetch(new URL(path, door), {
    cf: { country: "NL", continent: "EU", latitude: "52.4", longitude: "4.9", colo: "AMS" },
  });

beforeEach(async () => {
  for (const region of ["weur", "enam"]) await order(`/relieve/shard:${region}:0`);
  await recorded();
});

test("an overloaded shard's clients get 503 with Retry-After, and no object is called because of it", async () => {
  await order("/overload/shard:weur:0");
  const refused = await visit("/page");
  expect([refused.status, refused.headers.get("retry-after")]).toEqual([503, "1"]);
  expect(await refused.json()).toMatchObject({ code: "region-overloaded" });
  expect(await recorded()).toEqual(["shard:weur:0 /request"]);
});

test("an overloaded shield is called once, and no other; what is stored is served stale", async () => {
  const headers = { "content-type": "text/css", "cache-control": "max-age=0, stale-if-error=600", etag: '"1"' };
  origin.pages.set("/old.css", { body: Buffer.from("old"), headers });
  const cacheStatus = async (): Promise<string | null> => {
    const response = await visit("/old.css");
    expect(await response.text()).toBe("old");
    return response.headers.get("cache-status");
  };
  // A shard that has never had a lease serves nothing stale. So wait for a revalidation without `detail=cut-off`.
  await expect.poll(cacheStatus, { timeout: 20_000 }).toMatch(/meridian-shard;fwd=stale;fwd-status=304(?!.*cut-off)/);
  await recorded();
  await order("/overload/shard:enam:0");
  const stale = await visit("/old.css");
  expect([stale.status, await stale.text()]).toEqual([200, "old"]);
  expect(stale.headers.get("cache-status")).toContain("detail=shield-overloaded");
  expect(await recorded()).toEqual(["shard:weur:0 /request", "shard:enam:0 /request"]);
  const refused = await visit("/never-stored");
  expect([refused.status, refused.headers.get("retry-after")]).toEqual([503, "1"]);
  expect(await recorded()).toEqual(["shard:weur:0 /request", "shard:enam:0 /request"]);
});
