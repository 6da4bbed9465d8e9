// A client reads what it wrote, with real processes: while its region or a shield is away, after that region has
// returned, and if the request passes a shard.

import { afterAll, beforeAll, expect, test } from "vitest";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { OWED_BURST, OWED_PER_SECOND } from "../../control-plane/hub/owed-changes.ts";
import { cacheStatusOf, type ReceivedResponse, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const changed = new Set<string>();
/** An unsafe request changes the page in `X-Page`, and names it in `Location`, as a group or in a purge. */
const origin = await serve(({ method, url = "", headers }, response) => {
  const fresh = { "cache-control": "max-age=3600" };
  if (method === "GET") {
    return void response.writeHead(200, { ...fresh, "cache-groups": `"${url}"` }).end(changed.has(url) ? "new" : "old");
  }
  const page = String(headers["x-page"]);
  changed.add(page);
  if (url === "/by-group") response.writeHead(204, { "cache-group-invalidation": `"${page}"` }).end();
  else if (url.endsWith("/by-purge")) response.writeHead(204, { "x-cache-invalidate": "/announced/*" }).end();
  else if (url === "/kept/own") response.writeHead(200, { ...fresh, "content-location": url }).end("posted");
  else response.writeHead(303, { location: page }).end();
});
let cdn: Running;

beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: {
        shop: { url: origin.url, shield: ["weur", "enam"] },
        blog: { url: origin.url, shield: ["enam", "weur"] },
      },
      regions: { weur: { shards: 1 }, enam: { shards: 1 }, apac: { shards: 2 } },
      routes: [
        { name: "bound", origin: "shop", match: { paths: ["/bound/*"] }, residency: ["weur"] },
        { name: "kept", origin: "shop", match: { paths: ["/kept/*"] }, storePost: "explicit" },
        { name: "blog", origin: "blog", match: { paths: ["/blog/*"] } },
        { name: "pages", origin: "shop" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

const LONG_WAIT = { timeout: 90_000, interval: 200 };
const read = (page: string): Promise<ReceivedResponse> =>
  cdn.request(cdn.cluster.frontDoor + page, { headers: { "meridian-from": "JP" } });

/** A client in Japan changes a page. Returns the response's `Cache-Status`. */
async function write(page: string, target = page, method = "POST"): Promise<string> {
  const headers = { "meridian-from": "JP", "x-page": page };
  return cacheStatusOf(await cdn.request(cdn.cluster.frontDoor + target, { method, headers }));
}

/**
 * Repeats a write until its `Cache-Status` has a detail. An edge finds a shield lost only after a response: at first, and
 * whenever it tries that shield again.
 */
async function writeUntilDetail(page: string): Promise<string> {
  let status = "";
  await expect.poll(async () => (status = await write(page)), LONG_WAIT).toContain("detail");
  return status;
}

/** Stores pages in every region. */
async function store(...pages: string[]): Promise<void> {
  for (const edge of Object.values(cdn.cluster.edges)) {
    for (const page of pages) {
      await expect
        .poll(async () => cacheStatusOf(await cdn.request(edge + page)), { interval: 1 })
        .toMatch(/^[\w-]+;hit[^,]*$/);
    }
  }
}

const servedBy = (region: RegionId) => expect.poll(async () => regionOf(await read("/any")), LONG_WAIT).toBe(region);
const purges = async (): Promise<unknown[]> => ((await cdn.api("/v1/purges?limit=100")).json as { purges: [] }).purges;

/** Waits until the client's edge avoids no region any longer. */
const recovered = () => expect.poll(() => write("/any"), LONG_WAIT).not.toContain("detail");

test.each([
  ["a PUT", "/put", "/put", "PUT"],
  ["a DELETE", "/delete", "/delete", "DELETE"],
  ["a group", "/blog/member", "/by-group", "POST"],
  ["a page of an origin with another shield", "/blog/1", "/form", "POST"],
  ["a form with residency", "/people/1", "/bound/form", "POST"],
  ["a form whose responses may be stored", "/blog/2", "/kept/form", "POST"],
])("a client reads its write at once: %s", async (_case, page, target, method) => {
  await store(page);
  expect(await write(page, target, method)).not.toContain("detail");
  expect((await read(page)).text).toBe("new");
});

test("the stored response to a POST stays in the client's region and at the shield", async () => {
  await store("/kept/own");
  await write("/kept/own");
  expect((await read("/kept/own")).text).toBe("posted");
  for (const edge of Object.values(cdn.cluster.edges))
    expect((await cdn.request(`${edge}/kept/own`)).text).toBe("posted");
});

test("a write during a drain is read during it and afterwards, and needs no purge", async () => {
  await store("/drained");
  await cdn.api("/v1/regions/apac/drain", {});
  await expect.poll(async () => regionOf(await read("/any")), LONG_WAIT).not.toBe("apac");
  expect(await write("/drained")).not.toContain("detail");
  expect((await read("/drained")).text).toBe("new");
  await cdn.api("/v1/regions/apac/undrain", {});
  await servedBy("apac");
  expect((await read("/drained")).text).toBe("new");
  expect(await purges()).toEqual([]);
});

test("many writes while the shield is stopped take few purges, and none is undone when it returns", async () => {
  const pages = Array.from({ length: 30 }, (_, index) => `/many/${index}`);
  await store("/before", "/untouched", ...pages);
  await write("/before");
  await cdn.cluster.stopRegion("weur");
  const stoppedAt = performance.now();
  // The fallback shield had the old page, too.
  expect((await read("/before")).text).toBe("new");
  for (const page of pages) expect(await writeUntilDetail(page)).toContain("detail=invalidation-delayed");
  expect((await read("/many/29")).text).toBe("new");
  const { length } = await purges();
  expect(length).toBeLessThanOrEqual(OWED_BURST + 1 + (OWED_PER_SECOND * (performance.now() - stoppedAt)) / 1000);
  // The hub that owes the rest restarts meanwhile.
  await cdn.cluster.stopRegion("apac");
  await cdn.cluster.startRegion("apac");
  await cdn.cluster.startRegion("weur");
  const atShield = (page: string) => cdn.request(cdn.cluster.edges.weur + page);
  await expect.poll(async () => (await atShield("/many/29")).text, LONG_WAIT).toBe("new");
  await recovered();
  for (const page of pages) expect([(await atShield(page)).text, (await read(page)).text]).toEqual(["new", "new"]);
  expect(cacheStatusOf(await cdn.request(`${cdn.cluster.edges.enam}/untouched`))).toContain(";hit");
}, 240_000);

test("a write while the client's region and the shield are both stopped is not undone", async () => {
  await store("/both");
  for (const region of ["apac", "weur"] as const) await cdn.cluster.stopRegion(region);
  await servedBy("enam");
  expect(await write("/both")).toContain("detail=invalidation-delayed");
  expect((await read("/both")).text).toBe("new");
  for (const region of ["apac", "weur"] as const) await cdn.cluster.startRegion(region);
  await servedBy("apac");
  await expect.poll(async () => (await read("/both")).text, LONG_WAIT).toBe("new");
}, 240_000);

test("each purge that a response announces reaches all regions at once, and leaves other pages", async () => {
  await recovered();
  await store("/unannounced");
  for (const target of ["/by-purge", "/bound/by-purge"]) {
    const page = `/announced${target}`;
    await store(page);
    expect(await write(page, target, "PUT")).not.toContain("detail");
    for (const edge of Object.values(cdn.cluster.edges)) {
      // A widened purge would wait for a minute.
      await expect.poll(async () => (await cdn.request(edge + page)).text, { timeout: 20_000 }).toBe("new");
    }
  }
  expect(cacheStatusOf(await read("/unannounced"))).toContain(";hit");
});
