// No Durable Object can be reached, while Workers and the origin are well. New isolates must keep the site up, and must
// keep its guards and the redirects that `config apply` has added.

import { beforeAll, expect, test } from "vitest";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const routesWith = (more) => [
  { name: "admin", match: { paths: ["/admin"] }, origin: "site", mode: "bypass", ...more },
  { name: "reports", match: { paths: ["/reports"] }, origin: "site", ...more },
  {
    name: "office",
    match: { paths: ["/office"] },
    origin: "site",
    actions: { access: { allow: { addresses: ["192.0.2.77"] } } },
  },
  { name: "sale", match: { paths: ["/sale"] }, origin: "site", actions: { waitingRoom: { visitorsPerMinute: 100 } } },
];
const site = useSite({ regions: { weur: { shards: 1 } }, routes: routesWith({}) });

async function atNewIsolate(path) {
  await site.platform.newEdges();
  return site.platform.fetch(path);
}

beforeAll(async () => {
  const { platform } = site;
  const origins = { site: { url: "https://origin.example.com", place: "weur" } };
  const paths = ["/admin", "/reports"].map((from) => ({ from, to: "/moved" }));
  const routes = [...routesWith({ actions: { redirect: { paths } } }), { name: "all", origin: "site" }];
  const applied = await platform.api("/v1/config/versions", { origins, routes, canary: "none" });
  expect(applied.status).toBeLessThan(300);
});

test("a data centre learns of the version, and then the objects fail", async () => {
  await expect.poll(async () => (await atNewIsolate("/admin")).status).toBe(302);
  await site.platform.set({ unreachable: ["weur"] });
  // The record is written in the background.
  await expect.poll(async () => (await atNewIsolate("/reports")).status).toBe(302);
});

test.each([
  ["/admin", 302],
  ["/reports", 302],
  ["/office", 403],
  ["/sale", 503],
])("%s still gets %i, without a request to the origin", async (path, status) => {
  const requests = site.serve(path, (_, response) => response.end("closed"));
  expect([(await atNewIsolate(path)).status, requests]).toEqual([status, []]);
});

test("an open page comes from the origin each time, and is counted once the objects are back", async () => {
  const { platform } = site;
  const requests = site.serve("/page", (_, response) => response.writeHead(200, CACHEABLE).end("open"));
  const headers = { "cache-status": "meridian-edge;fwd=bypass;fwd-status=200;detail=shards-unavailable" };
  expect(await atNewIsolate("/page")).toMatchObject({ text: "open", headers });
  expect(await platform.fetch("/page")).toMatchObject({ text: "open", headers });
  expect(requests).toHaveLength(2);

  await platform.set({ unreachable: [] });
  const metrics = async () => {
    await platform.fetch("/missing");
    return (await platform.api("/metrics")).text;
  };
  await expect.poll(metrics, { interval: 500 }).toMatch(/meridian_fallbacks_total\{.*shards-unavailable.*\} 2/);
});
