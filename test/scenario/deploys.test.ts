// A deployment resets every object in the middle of its work. Clients that wait for a page notice nothing, the origin
// gets no storm of requests, an upload is never sent twice, and a purge is not lost.

import { afterEach, expect, test, vi } from "vitest";
import { CLIENTS, type ClientOf, type Site, startSite } from "./deploys/site.node.ts";

let site: Site;
afterEach(() => site?.stop());

const REGIONS = Object.keys(CLIENTS) as ClientOf[];

/** Waits until the origin has received `count` requests. */
const untilRequested = (count: number): Promise<void> =>
  vi.waitFor(() => expect(site.requests.length).toBe(count), { timeout: 20_000, interval: 20 });

test("clients get what they wait for, each from its region, and the origin gets each page's request once more", async () => {
  site = await startSite();
  // The joins of new hubs purge everything, and no request may share a flight from before that. So they come first.
  expect(await site.purge({ tags: ["none"] })).toMatchObject({ state: "complete" });
  site.respondsIn = "held";
  const visits = REGIONS.flatMap((region) =>
    ["/same", "/same", `/of-${region}`, `/also-of-${region}`].map(async (path) => [
      region,
      await site.visit(region, path),
    ]),
  );
  // A route with one allowed region has no other that could respond instead.
  const bound = site.visit("weur", "/bound/page");
  await untilRequested(8);
  expect(await site.deploy()).toBeGreaterThan(REGIONS.length);
  site.respondsIn = 0;
  for (const [region, visit] of await Promise.all(visits)) expect(visit).toEqual({ status: 200, region, text: "page" });
  expect(await bound).toEqual({ status: 200, region: "weur", text: "page" });
  // The scout that the deployment cut off, another one, and the fill.
  for (const [path, requests] of Map.groupBy(site.requests, (request) => request))
    expect(requests.length, path).toBeLessThanOrEqual(3);
});

test("an unsafe request reaches the origin once, directly or through a shard that the deployment resets", async () => {
  site = await startSite();
  site.respondsIn = "held";
  const direct = site.visit("weur", "/order", { method: "POST", body: "order" });
  const bound = [{ body: "order" }, {}].map((content, number) =>
    site.visit("weur", `/bound/order-${number}`, { method: "POST", ...content }),
  );
  await untilRequested(3);
  await site.deploy();
  site.respondsIn = 0;
  expect((await direct).status).toBe(200);
  // Nobody knows whether the origin has carried them out.
  for (const visit of await Promise.all(bound))
    expect(visit).toMatchObject({ status: 502, text: expect.stringContaining("lost-on-the-way") });
  expect([...site.requests].sort()).toEqual(["POST /bound/order-0", "POST /bound/order-1", "POST /order"]);
});

test("a purge during the deployment becomes complete, and no region has the old page afterwards", async () => {
  site = await startSite();
  const visitAll = () => Promise.all(REGIONS.map(async (region) => (await site.visit(region, "/news")).text));
  for (const region of REGIONS) await site.prime(region, "/news");
  expect(await visitAll()).toEqual(["page", "page", "page"]);
  site.page = "new page";
  const purges = REGIONS.map(() => site.purge({ everything: true }));
  const deployment = site.deploy();
  for (const receipt of await Promise.all(purges)) expect(receipt).toMatchObject({ state: "complete" });
  await deployment;
  expect(await visitAll()).toEqual(["new page", "new page", "new page"]);
});

test("a new or renamed route works before any object is updated, and is cached where the old release has a route for it", async () => {
  const old = { name: "all", origin: "shop", match: { hosts: ["127.0.0.1"] } };
  const renamed = { ...old, name: "everything" };
  site = await startSite(
    { routes: [old] },
    { routes: [renamed, { name: "new", origin: "shop", match: { hosts: ["new.test"] } }] },
  );
  await site.prime("weur", "/page");
  await site.deployEdge();
  site.requests.length = 0;
  expect(await site.visit("weur", "/page")).toMatchObject({ status: 200, text: "page" });
  expect(site.requests).toEqual([]);
  for (const visit of [1, 2]) {
    expect(await site.visit("weur", "http://new.test/page")).toMatchObject({ status: 200, text: "page" });
    expect(site.requests).toHaveLength(visit);
  }
});

test("while shards of two generations serve a region, a complete purge has reached both", async () => {
  const regions = { weur: { shards: 1 }, enam: {}, apac: {} };
  site = await startSite({ regions }, { regions: { ...regions, weur: { shards: 1, generation: 2 } } });
  const edges = [{}, { headers: { "at-an-old-edge": "yes" } }];
  const visits = async () => {
    const texts: string[] = [];
    for (const edge of edges) texts.push((await site.visit("weur", "/page", edge)).text);
    return texts;
  };
  await site.deploy();
  for (const edge of edges) await site.prime("weur", "/page", edge);
  expect(await visits()).toEqual(["page", "page"]);
  site.page = "new page";
  expect(await visits()).toEqual(["page", "page"]);
  expect(await site.purge({ everything: true })).toMatchObject({ state: "complete" });
  expect(await visits()).toEqual(["new page", "new page"]);
});
