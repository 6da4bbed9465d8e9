// The emulated data centres of the local run: each has its own copies, and is as far from regions and origins as its
// place. A busy machine only adds time, so real times are asserted only from below. That a request is spared a distance
// shows in the waits that its edge reports, and in the way that it takes.

import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { countryPlace } from "../../../config/runtime/geo/country-places.ts";
import { nearestDataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { type Coordinates, REGIONS } from "../../../config/runtime/geo/regions.ts";
import { closeDoor, openOn } from "../../../control-plane/local/door/door.node.ts";
import { createFrontDoor } from "../../../control-plane/local/door/doors.node.ts";
import type { Handed } from "../../../control-plane/local/door/proxy.node.ts";
import { cacheStatusOf, type Running, startCdn } from "../../fixtures/cluster.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../../fixtures/plain-origin.node.ts";

const ORIGIN_PLACE = REGIONS.oc.place;
const LONG_WAIT = { timeout: 30_000, interval: 10 };

let origin: PlainOrigin;
let cdn: Running;
/** The ports of the link to the origin at which requests for `/private` have arrived. */
const privatePorts = new Set<number | undefined>();
beforeAll(async () => {
  origin = await startPlainOrigin();
  for (const path of ["/near", "/own", "/counted", "/private"]) {
    origin.pages.set(path, { body: Buffer.from("page"), headers: { "cache-control": "max-age=600" } });
  }
  cdn = await startCdn({
    distances: "emulated",
    waits: "endless",
    workerEntry: fileURLToPath(new URL("./measured.worker.ts", import.meta.url)),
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
  for (const link of cdn.cluster.cables.links.values()) {
    link.tap = (sent) =>
      sent.on(
        "data",
        (bytes: Buffer) => bytes.includes("GET /private ") && privatePorts.add((sent as Socket).localPort),
      );
  }
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

interface Got {
  readonly took: number;
  readonly cache: string;
  /** The emulated distances that the edge has waited for, one way each. */
  readonly waits: readonly number[];
}

async function get(path: string, from: string): Promise<Got> {
  const sentAt = performance.now();
  const response = await cdn.request(`${cdn.cluster.frontDoor}${path}`, { headers: { "meridian-from": from } });
  expect(response.text).toBe("page");
  const waits = JSON.parse(String(response.headers["test-waits"]));
  return { took: performance.now() - sentAt, cache: cacheStatusOf(response), waits };
}

/** Repeats a request until it has this `Cache-Status`, and returns that response. */
const until = (path: string, from: string, cache: RegExp, interval = LONG_WAIT.interval): Promise<Got> =>
  vi.waitFor(
    async () => {
      const got = await get(path, from);
      expect(got.cache).toMatch(cache);
      return got;
    },
    { ...LONG_WAIT, interval },
  );
const centreOf = (country: string) => nearestDataCentre(countryPlace(country)?.coordinates ?? ORIGIN_PLACE);
/** Less the timers' rounding. */
const away = (country: string, place = REGIONS.weur.place): number => roundTrip(centreOf(country).place, place) - 3;

/** Matches waits among which are the way from a country's data centre to a place, and the way back. */
function waysTo(place: Coordinates, country: string): unknown {
  const half = roundTrip(centreOf(country).place, place) / 2;
  return expect.arrayContaining([Math.floor(half), Math.round(2 * half) - Math.floor(half)]);
}

test("the front door adds the way to the client's data centre, and not that to the region", async () => {
  const client = countryPlace("BR")?.coordinates ?? ORIGIN_PLACE;
  const handed = Promise.withResolvers<Handed>();
  const door = createFrontDoor(
    {
      atlas: { home: client, country: () => undefined, address: () => undefined },
      doors: () => [{ region: "weur", place: REGIONS.weur.place, state: "live" }],
      edgePort: () => Number(new URL(origin.url).port),
      waits: () => "endless",
      controlPort: () => 0,
      clusterKey: "k".repeat(43),
      distances: "emulated",
    },
    (_request, result) => handed.resolve(result),
  );
  onTestFinished(() => closeDoor(door));
  await cdn.request(`http://127.0.0.1:${await openOn(door, 0)}/near`);
  expect(await handed.promise).toMatchObject({ target: { roundTrip: roundTrip(client, centreOf("BR").place) } });
});

test("the direct door adds the way to the origin, and the record of the run says that it does", async () => {
  const sentAt = performance.now();
  await cdn.request(`${cdn.cluster.addresses.direct}/near`, { headers: { "meridian-from": "PT" } });
  expect(performance.now() - sentAt).toBeGreaterThan(away("PT", ORIGIN_PLACE) / 2);
  const run = JSON.parse(await readFile(join(cdn.cluster.stateFolder, "run.json"), "utf8"));
  expect(run.distantOrigin).toEqual({ hostname: "127.0.0.1" });
});

test("only a hit at the edge is spared the way to the region", async () => {
  await until("/near", "NL", /^meridian-shard;hit/);
  const fromRegion = await get("/near", "BR");
  expect(fromRegion.cache).toMatch(/^meridian-shard;hit/);
  expect(fromRegion.took).toBeGreaterThan(away("BR"));
  expect(fromRegion.waits).toEqual(waysTo(REGIONS.weur.place, "BR"));
  expect((await until("/near", "BR", /^meridian-edge;hit;ttl=\d+$/)).waits).toEqual([]);
});

test("the first requests that name an address are all placed by it", async () => {
  const responses = await Promise.all(Array.from({ length: 20 }, () => get("/near", "133.11.0.1")));
  for (const { cache } of responses) expect(cache).toMatch(/bypass/);
});

test("a data centre has neither the copies nor the store of another in the same process", async () => {
  await until("/own", "IN", /^meridian-edge;hit/);
  await until("/near", "ZA", /^meridian-edge;hit/);
  expect((await get("/own", "ZA")).cache).toMatch(/^meridian-shard;hit;ttl=\d+$/);
});

test("a request that goes straight to the origin takes the way from its own data centre", async () => {
  const { took, waits } = await get("/private", "PT");
  expect(took).toBeGreaterThan(away("PT", ORIGIN_PLACE));
  expect(waits).toEqual(waysTo(ORIGIN_PLACE, "PT"));
  // The link's short way does not add the distance from the region's place (link.test.ts).
  expect([...privatePorts]).toEqual([cdn.cluster.region("weur").options.peers.SHORT_ORIGIN_SITE]);
});

test("the statistics tell hits at the edge, confirmed copies and hits in the region apart", async () => {
  await until("/counted", "JP", /^meridian-edge;hit/);
  await until("/counted", "JP", /;detail=confirmed/, 1_200);
  await vi.waitFor(async () => {
    const { total } = (await cdn.api("/v1/stats")).json as { total: { hitsFrom: Record<string, number> } };
    expect(Object.entries(total.hitsFrom).flatMap(([source, hits]) => (hits > 0 ? [source] : []))).toHaveLength(3);
  }, LONG_WAIT);
});

test("an explanation names the data centre, and knows that a changed URL is not copied", async () => {
  const url = `${cdn.cluster.frontDoor}/counted`;
  const explained = async () => (await cdn.api(`/v1/explain?live=true&from=JP&url=${encodeURIComponent(url)}`)).json;
  expect(await explained()).toMatchObject({ client: { dataCentre: centreOf("JP").code }, edge: { copies: true } });
  await cdn.request(url, { method: "POST", body: "change" });
  expect(await explained()).toMatchObject({ edge: { copies: false, because: "changed" } });
});
