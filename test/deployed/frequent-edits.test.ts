// Saves purge a page faster than its origin renders it, as during an import. The origin announces these purges, so they
// keep coming after the tenth. The deployed script runs on virtual time, with a shield in Virginia.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();
/** Two round trips between Tokyo and Virginia, and the ways to the objects. */
const TRIPS_MILLIS = 600;
const many = (count, visit) => Promise.all(Array.from({ length: count }, (_, index) => visit(index)));

async function editedSite(takes, route = {}) {
  const saved = { cacheControl: "no-store", headers: { "x-cache-invalidate": "/news" } };
  const pageAt = (path) => (path === "/news" ? { takes } : saved);
  const site = await SlowSite.start(start, { route: { invalidation: "site", ...route }, pageAt });
  for (const _ of ["scout", "fill"])
    await site.until(many(3, (index) => site.visit("/news", { from: DATA_CENTRES[index] })));
  await site.pass(5_000);
  const save = (after) => site.visit("/save", { method: "POST", headers: { cookie: "sessionid=forged" }, after });
  const requests = () => site.requests.filter((path) => path === "/news").length;
  site.requests.length = 0;
  return { site, save, requests };
}

describe.each([
  [1_300, {}],
  [3_000, {}],
  [1_300, { residency: ["enam", "weur", "apac"] }],
  [1_300, { whenCutOff: "refuse" }],
])("with a save each second, a page of %i ms on a route with %j", (takes, route) => {
  /** The origin's requests for these visits. Each gets the page, and waits for two fetches at most. */
  async function costOf(count, visitorAt) {
    const { site, save, requests } = await editedSite(takes, route);
    const saves = many(40, (second) => save(1_000 * second));
    const visits = await site.until(many(count, (index) => site.visit("/news", visitorAt(index))));
    await site.until(saves);
    expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
    expect(Math.max(...visits.map(({ took }) => took))).toBeLessThan(2 * takes + TRIPS_MILLIS);
    expect(visits.some(({ cacheStatus }) => cacheStatus.includes("detail=overtaken"))).toBe(true);
    return requests();
  }

  test("costs two requests for each lone visitor", async () => {
    expect(await costOf(4, (index) => ({ from: DATA_CENTRES[index % 3], after: 3_000 + 8_100 * index }))).toBe(8);
  });

  test.each([
    ["at one edge", () => ({ from: "AMS" })],
    ["at many edges in all regions", (index) => ({ from: DATA_CENTRES[index % 3], isolate: index % 4 })],
    [
      "in different encodings",
      (index) => ({ from: "AMS", headers: index % 2 ? { "accept-encoding": "gzip" } : navigationHeaders(index) }),
    ],
  ])("costs a crowd %s less than a request each", async (_, placeOf) => {
    const visitorAt = (index) => ({ ...placeOf(index), after: 3_000 + 170 * index });
    expect(await costOf(100, visitorAt)).toBeLessThan(40);
  });
});

test("one save during a fetch costs all regions one repetition, which is stored", async () => {
  const { site, save, requests } = await editedSite(2_000);
  await site.until(save(0));
  await site.pass(3_000);
  const visits = many(9, (index) => site.visit("/news", { from: DATA_CENTRES[index % 3], after: 50 * index }));
  await site.until(Promise.all([visits, save(1_000)]));
  expect((await visits).filter(({ cacheStatus }) => cacheStatus.includes("overtaken"))).toEqual([]);
  expect((await site.until(site.visit("/news", { from: "NRT" }))).cacheStatus).toContain(";hit");
  expect(requests()).toBe(2);
});
