// The emulated data centres of the local run: each has its own copies, and is as far from regions and origins as its
// place. A busy machine only adds time, so times are asserted from below, or of the fastest of many requests.

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { countryPlace } from "../../../config/runtime/world/country-places.ts";
import { nearestDataCentre } from "../../../config/runtime/world/data-centres.ts";
import { roundTrip } from "../../../config/runtime/world/distance.ts";
import { REGIONS } from "../../../config/runtime/world/regions.ts";
import { cacheStatusOf, type Running, startCdn } from "../../fixtures/cluster.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../../fixtures/plain-origin.node.ts";

const ORIGIN_PLACE = REGIONS.oc.place;
const PATIENTLY = { timeout: 30_000, interval: 10 };

let origin: PlainOrigin;
let cdn: Running;
beforeAll(async () => {
  origin = await startPlainOrigin();
  for (const path of ["/near", "/own", "/counted", "/private"]) {
    origin.pages.set(path, { body: Buffer.from("page"), fields: { "cache-control": "max-age=600" } });
  }
  cdn = await startCdn(26_327, {
    distances: "emulated",
    input: {
      origins: { site: { url: origin.url, place: ORIGIN_PLACE } },
      regions: { weur: {} },
      routes: [
        { name: "private", match: { paths: ["/private"] }, origin: "site", mode: "bypass" },
        { name: "japan", match: { paths: ["/near"], when: { countries: ["JP"] } }, origin: "site", mode: "bypass" },
        { name: "all", origin: "site" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

async function get(path: string, from: string): Promise<{ readonly took: number; readonly cache: string }> {
  const sentAt = performance.now();
  const answer = await cdn.ask(`${cdn.cluster.frontDoor}${path}`, { headers: { "meridian-from": from } });
  expect(answer.text).toBe("page");
  return { took: performance.now() - sentAt, cache: cacheStatusOf(answer) };
}

const until = (path: string, from: string, cache: RegExp, interval = PATIENTLY.interval) =>
  vi.waitFor(async () => expect((await get(path, from)).cache).toMatch(cache), { ...PATIENTLY, interval });

const centreOf = (country: string) => nearestDataCentre(countryPlace(country)?.coordinates ?? ORIGIN_PLACE);
/** Less the timers' rounding. */
const away = (country: string, place = REGIONS.weur.place): number => roundTrip(centreOf(country).place, place) - 3;

test("only a hit at the edge is spared the way to the region", async () => {
  await until("/near", "NL", /^meridian-shard;hit/);
  const fromRegion = await get("/near", "BR");
  expect(fromRegion.cache).toMatch(/^meridian-shard;hit/);
  expect(fromRegion.took).toBeGreaterThan(away("BR"));
  await vi.waitFor(async () => {
    const { cache, took } = await get("/near", "BR");
    expect(cache).toMatch(/^meridian-edge;hit/);
    expect(took).toBeLessThan(away("BR"));
  }, PATIENTLY);
});

test("the first requests that name an address are all placed by it", async () => {
  const answers = await Promise.all(Array.from({ length: 20 }, () => get("/near", "133.11.0.1")));
  for (const { cache } of answers) expect(cache).toMatch(/bypass/);
});

test("a data centre has neither the copies nor the store of another in the same process", async () => {
  await until("/own", "IN", /^meridian-edge;hit/);
  await until("/near", "ZA", /^meridian-edge;hit/);
  expect((await get("/own", "ZA")).cache).toMatch(/^meridian-shard;hit;ttl=\d+$/);
});

test("a request that goes straight to the origin takes the way from its own data centre", async () => {
  await get("/private", "AU");
  await get("/private", "PT");
  expect((await get("/private", "PT")).took).toBeGreaterThan(away("PT", ORIGIN_PLACE));
  // Not by way of the region's place, either.
  await vi.waitFor(async () => expect((await get("/private", "AU")).took).toBeLessThan(away("AU")), PATIENTLY);
});

test("the statistics tell hits at the edge, confirmed copies and hits in the region apart", async () => {
  await until("/counted", "JP", /^meridian-edge;hit/);
  await until("/counted", "JP", /;detail=confirmed/, 1_200);
  await vi.waitFor(async () => {
    const { total } = (await cdn.api("/v1/stats")).json as { total: { hitsFrom: Record<string, number> } };
    expect(Object.entries(total.hitsFrom).flatMap(([source, hits]) => (hits > 0 ? [source] : []))).toHaveLength(3);
  }, PATIENTLY);
});

test("an explanation names the data centre, and knows that a changed URL is not copied", async () => {
  const url = `${cdn.cluster.frontDoor}/counted`;
  const explained = async () => (await cdn.api(`/v1/explain?live=true&from=JP&url=${encodeURIComponent(url)}`)).json;
  expect(await explained()).toMatchObject({ client: { dataCentre: centreOf("JP").code }, edge: { copies: true } });
  await cdn.ask(url, { method: "POST", body: "change" });
  expect(await explained()).toMatchObject({ edge: { copies: false, because: "changed" } });
});
