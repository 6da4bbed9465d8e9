// `warmRegions: "brief"`, for a file server that is purged after each change: what travels, and what that costs.

import { expect, test } from "vitest";
import { WARMED } from "../../control-plane/cost/bill.ts";
import { oneRoute, WholeSite } from "./whole-site.node.ts";

const ON_DISK = { "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT", etag: '"1"', "accept-ranges": "bytes" };

async function readInGermany(paths, headers, route = { warmRegions: "brief" }) {
  const respond = () => new Response("<!doctype html>", { headers: { "content-length": "15", ...headers } });
  const site = await WholeSite.start({ world: "one", config: oneRoute(route), respond });
  for (const _ of [1, 2, 3]) for (const path of paths) await site.get(path, { from: "FRA" });
  await site.pass(30_000);
  return site;
}

test.each([
  ["a static page", "/about", { ...ON_DISK, "content-type": "text/html" }, true],
  ["a script", "/a.js", { ...ON_DISK, "content-type": "text/javascript" }, true],
  ["a signed script", "/a.js?token=1", { ...ON_DISK, "content-type": "text/javascript" }, false],
  [
    "a script of an hour",
    "/a.js",
    { ...ON_DISK, "content-type": "text/javascript", "cache-control": "max-age=3600" },
    false,
  ],
  ["a picture", "/a.png", { ...ON_DISK, "content-type": "image/png", "cache-control": "max-age=300" }, false],
  ["a rendered page", "/news", { "content-type": "text/html", "cache-control": "max-age=300" }, false],
])("%s is spread, or not, as its kind demands", async (_, path, headers, isWarmed) => {
  const site = await readInGermany([path], headers);
  const { cacheStatus } = await site.get(path, { from: "NRT" });
  expect(cacheStatus).toContain(isWarmed ? "meridian-shard;hit" : "meridian-shield;hit");
});

test("a warmed response costs each other region no more than the bill assumes", async () => {
  const paths = Array.from({ length: 40 }, (_, index) => `/${index}.js`);
  const usageOf = async (route) => {
    const { requests, rowsWritten } = (
      await readInGermany(paths, { ...ON_DISK, "content-type": "text/javascript" }, route)
    ).usage;
    return { requests: Object.values(requests).reduce((sum, count) => sum + count), rowsWritten };
  };
  const [warmed, plain] = [await usageOf(), await usageOf({})];
  for (const name of ["requests", "rowsWritten"]) {
    const each = (warmed[name] - plain[name]) / paths.length / 2;
    expect(each, name).toBeGreaterThan(WARMED[name] / 4);
    expect(each, name).toBeLessThanOrEqual(WARMED[name]);
  }
});
