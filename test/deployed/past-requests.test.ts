// `GET /v1/requests` and `explain ID` on the deployed script: what the regions' meters store, for how long, and what a
// search says about its own gaps.

import { StatementSync } from "node:sqlite";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { RequestSample } from "../../config/runtime/metrics/past-requests.ts";
import { page, WholeSite, WORLDS } from "./whole-site.node.ts";

const [MINUTE, DAY] = [60_000, 86_400_000];

const shop = ({ url }) =>
  url.includes("/checkout") ? page("failed", { "cache-control": "no-store" }, 500) : page("tea", { etag: '"1"' });

const search = async (site, query = "") => JSON.parse(await site.text(`/v1/requests?${query}`));
const idOf = ({ headers }) => headers.get("meridian-request-id");

describe.each(WORLDS)("with %s isolates", (world) => {
  test("every request of a quiet site is stored, hits too, and says which copy it got", async () => {
    const site = await WholeSite.start({ world, respond: shop });
    const visits = await site.steadily(12, 700, () => site.visit("/tea", { from: "FRA" }));
    await site.pass(MINUTE);
    const found = await search(site, "path=/tea");
    expect(found).toMatchObject({ isSampled: false, hasMore: false, missing: [], stopped: [] });
    expect(found.requests.map(({ requestId }) => requestId)).toEqual(visits.map(idOf).toReversed());
    expect(found.requests[0]).toMatchObject({ outcome: "hit", region: "weur", etag: '"1"', weight: 1 });
    expect(Date.parse(found.requests[0].fetchedAt)).toBeLessThan(Date.parse(found.requests[0].at));
  });
});

test("an error is explained after six days and a deployment, and is deleted after eight without traffic", async () => {
  const site = await WholeSite.start({ world: "new", respond: shop });
  const id = idOf(await site.get("/checkout", { from: "FRA" }));
  await site.pass(6 * DAY);
  site.deploy();
  expect(await site.text(`/v1/requests/${id}`)).toContain("/checkout");
  expect(site.platform.pastRequestsIn("weur")).toContain(id);
  await site.pass(2 * DAY + 2 * MINUTE);
  expect(site.platform.pastRequestsIn("weur")).not.toContain(id);
  await expect(site.text(`/v1/requests/${id}`)).rejects.toThrow(/404.*Workers Logs/);
});

test("a crawler's flood is a marked sample, and displaces no error", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  const crawler = { headers: { "user-agent": "Crawler/1", "cf-connecting-ip": "203.0.113.9" } };
  await site.steadily(600, 20, (index) => (index === 300 ? site.visit("/checkout") : site.visit("/tea", crawler)));
  await site.pass(MINUTE);
  const { groups, isSampled } = await search(site, "path=/tea&groupBy=client,agent");
  expect([isSampled, groups.map(({ values }) => values)]).toEqual([
    true,
    [{ client: "203.0.113.0/24", agent: "Crawler/1" }],
  ]);
  expect(groups[0].stored).toBeLessThan(200);
  expect(Math.abs(groups[0].requests - 599)).toBeLessThan(300);
  const errors = await search(site, "status=5xx&groupBy=path");
  expect(errors).toMatchObject({ isSampled: false, groups: [{ values: { path: "/checkout" }, requests: 1 }] });
});

test("a scanner's flood hides no visitor, and no failure", async () => {
  const respond = (request) => (request.url.includes("/wp/") ? page("none", {}, 404) : shop(request));
  const site = await WholeSite.start({ world: "one", respond });
  const pathOf = (index) => ["/tea", "/checkout"][index % 40] ?? `/wp/${index}.php`;
  await site.steadily(1_200, 50, (index) => site.visit(pathOf(index)));
  for (const path of ["/tea", "/checkout"])
    expect((await search(site, `path=${path}`)).requests.length, path).toBeGreaterThan(24);
});

test.each([
  ["stale-while-revalidate", "expired, and being refreshed in the background"],
  ["stale-if-error", "the origin responded with 500"],
])("under %s, a stale response says why, and the origin's failure has a row", async (directive, cause) => {
  let status = 200;
  const respond = () => page("<!doctype html>", { "cache-control": `max-age=60, ${directive}=3600` }, status);
  const site = await WholeSite.start({ world: "one", respond });
  await site.steadily(3, 1_000, () => site.visit("/price?size=2"));
  await site.pass(2 * MINUTE);
  status = 500;
  const stale = await site.get("/price?size=2");
  await site.pass(MINUTE);
  expect((await search(site, `id=${idOf(stale)}`)).requests).toMatchObject([{ status: 200, outcome: "stale", cause }]);
  const { requests } = await search(site, "status=5xx&path=/price");
  expect(requests).toMatchObject([{ status: 500, outcome: "refresh", host: "www.site.test", path: "/price?size=2" }]);
});

test("a filter with a part that is not stored finds its request, and says what else it matches", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  const order = "/checkout/3f2b8c1e-9a7d-4e21-b6c3-1d2e3f4a5b6c";
  for (const path of ["/checkout?step=pay", order]) await site.get(path);
  await site.pass(MINUTE);
  for (const [path, stored] of [
    ["/checkout?step=pay", "/checkout?…"],
    ["/checkout?…", "/checkout?…"],
    [order, "/checkout/…"],
    ["/checkout/…", "/checkout/…"],
  ]) {
    const found = await search(site, new URLSearchParams({ path }));
    expect(found, path).toMatchObject({ requests: [{ path: stored }], searchedPath: stored });
  }
  expect(await search(site, "path=/checkout")).not.toHaveProperty("searchedPath");
});

test("the slowest URLs come first on request", async () => {
  const respond = async ({ url }, site) => {
    if (url.includes("/search")) await site.wait(1_500);
    return page("own", { "cache-control": "private" });
  };
  const site = await WholeSite.start({ world: "one", respond });
  for (const path of ["/tea", "/search", "/tea"]) await site.get(path);
  await site.pass(MINUTE);
  const [slowest] = (await search(site, "groupBy=path&order=slowest")).groups;
  expect(slowest.values).toEqual({ path: "/search" });
  expect(slowest.meanMillis).toBeGreaterThanOrEqual(1_500);
});

test("a silent region is named, by a search and by the look-up of an id", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  const id = idOf(await site.get("/tea", { from: "FRA" }));
  await site.pass(DAY / 2);
  site.silent.add("weur");
  expect(await search(site, "path=/tea")).toMatchObject({ requests: [], missing: ["weur"] });
  await expect(site.text(`/v1/requests?id=${id}`)).resolves.toContain('"missing":["weur"]');
  await expect(site.text(`/v1/requests/${"0".repeat(32)}`)).rejects.toThrow("weur did not respond");
});

test("a later residency deletes the requests of the regions that it excludes", async () => {
  const site = await WholeSite.start({ world: "new", respond: shop });
  for (const from of ["IAD", "FRA"]) await site.get("/eu/patients", { from });
  await site.pass(MINUTE);
  expect((await search(site, "path=/eu/")).requests.map(({ region }) => region)).toEqual(["weur", "enam"]);
  const { config } = site.platform.parts;
  const resident = { name: "eu", match: { paths: ["/eu/*"] }, origin: "site", residency: ["weur"] };
  site.platform.deploy({ ...config, routes: [resident, ...config.routes] });
  expect((await search(site, "path=/eu/")).requests.map(({ region }) => region)).toEqual(["weur"]);
});

test("a meter that cannot write requests says so, and loses no counts", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  const { run } = StatementSync.prototype;
  const refusing = vi.spyOn(StatementSync.prototype, "run").mockImplementation(function (...values) {
    if (this.sourceSQL.includes("INTO requests")) throw new Error("the disk is full");
    return run.apply(this, values);
  });
  onTestFinished(() => refusing.mockRestore());
  await site.steadily(5, 700, () => site.visit("/checkout"));
  await site.pass(MINUTE);
  expect(await search(site, "path=/checkout")).toMatchObject({ requests: [], unstored: [{ region: "enam" }] });
  expect(site.platform.storedIn("meter:enam")).toContain('|5xx|all":5');
  refusing.mockRestore();
  await site.get("/checkout");
  await site.pass(MINUTE);
  expect(await search(site)).not.toHaveProperty("unstored");
});

test("a search beside another does not take the pending write for a full disk", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  await site.get("/checkout");
  // The meter has got the request by then, but its alarm is still to come.
  await site.pass(22_500);
  expect(site.platform.pastRequestsIn("enam")).not.toContain("/checkout");
  // The first search stores the request. A commit takes 10 ms, so several others arrive meanwhile.
  const searches = Array.from({ length: 8 }, async (_, index) => {
    await site.wait(index * 4);
    return (await site.beginControl("/v1/requests?path=/checkout")).json();
  });
  for (const found of await site.until(Promise.all(searches))) {
    expect(found.requests).toHaveLength(1);
    expect(found).not.toHaveProperty("unstored");
  }
});

test("a token that may only read explains an id, but cannot search", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  const id = idOf(await site.get("/checkout"));
  const { secret } = JSON.parse(await site.text("/v1/tokens", { name: "watcher", scopes: ["read"] }));
  await site.pass(MINUTE);
  const headers = { authorization: `Bearer ${secret}` };
  const statusOf = async (path) =>
    (await site.sendToControl(new Request(`https://control.site.test${path}`, { headers }))).status;
  expect([await statusOf(`/v1/requests/${id}`), await statusOf("/v1/requests")]).toEqual([200, 403]);
});

test("a limited token finds only its own hosts' requests", async () => {
  const site = await WholeSite.start({ world: "one", respond: shop });
  for (const host of ["www.site.test", "other.site.test"]) await site.get(`https://${host}/tea`);
  const grant = { name: "team", scopes: ["read", "audit"], hosts: ["other.site.test"] };
  const { secret } = JSON.parse(await site.text("/v1/tokens", grant));
  await site.pass(MINUTE);
  const headers = { authorization: `Bearer ${secret}` };
  const response = await site.sendToControl(new Request("https://control.site.test/v1/requests", { headers }));
  expect((await site.until(response.json())).requests.map(({ host }) => host)).toEqual(["other.site.test"]);
});

test.each([
  ["since=2027-02-30T10:00:00Z", "since"],
  ["since=2027-01-05T14:05:00", "zone"],
  ["groupBy=colour", "groupBy"],
  ["region=oc", "region"],
  ["groupBy=minute,path,minute", "nothing twice"],
  ["since=2027-01-05T14:05:00Z&until=2027-01-05T14:00:00Z", "before until"],
])("%s is refused by name", async (query, name) => {
  const site = await WholeSite.start({ world: "one" });
  await expect(search(site, query)).rejects.toThrow(new RegExp(`got a 400.*${name}`));
});

test("a flood of failed refreshes displaces no visitor's error", () => {
  const sample = new RequestSample();
  const row = (outcome) => ({ at: 0, status: 500, outcome, weight: 1, requestId: "f".repeat(32) });
  for (let index = 0; index < 1_500; index += 1) sample.add(row(index % 50 === 0 ? "miss" : "refresh"));
  expect(sample.take().filter(({ outcome }) => outcome === "miss")).toHaveLength(30);
});
