// Guests of a popular uncached page skip the origin's limiter only while the origin keeps up.

import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { busyAfterCrawl, crawl, guests, mostInCrowd, privateSite } from "./crowds.node.ts";
import { type SlowSite, slowest } from "./slow-site.node.ts";

const start = await scriptOf();

/** How many of thirty further guests get the page through a shard. */
async function limitedGuests(site: SlowSite): Promise<number> {
  const visits = await site.until(guests(site, 10, 3));
  return visits.filter(({ headers }) => headers.get("cache-status")?.includes("meridian-shard")).length;
}

test("a crowd does not bury a small origin", async () => {
  expect(await mostInCrowd(start)).toBeLessThanOrEqual(100);
});

test("guests skip the limiter although every tenth page is slow", async () => {
  let pages = 0;
  const site = await privateSite(start, 100, () => (++pages % 10 === 0 ? 4_000 : 200));
  await site.until(guests(site, 10, 6));
  await site.until(guests(site, 2, 2));
  expect(await limitedGuests(site)).toBe(0);
});

test("a large origin that becomes slow for good serves every guest, and they soon skip the limiter again", async () => {
  let takes = 200;
  const site = await privateSite(start, 1_000, () => takes);
  takes = 3_000;
  const visits = await site.until(guests(site, 15, 14));
  expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
  expect(slowest(visits)).toBeLessThan(7_000);
  expect(slowest(visits.slice(-30))).toBeLessThan(3_500);
});

test("a crawler that looks like a browser starves no guest", async () => {
  const site = await privateSite(start, 2, (path) => (path === "/a" ? 50 : 500));
  void crawl(site, 10, 25, navigationHeaders());
  const visits = await site.until(guests(site, 2, 25));
  expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
  expect(slowest(visits)).toBeLessThan(20_000);
});

test("a crawler's queue does not keep the origin busy for long after the crawl", async () => {
  expect(await busyAfterCrawl(start)).toBeLessThan(18_000);
});
