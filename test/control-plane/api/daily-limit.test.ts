// A daily limit of Durable Objects fails only the calls that have nothing else to report. The account's spending
// limit is named too.

import { expect, test } from "vitest";
import { Deployment } from "./deployment.ts";

const stopped = () => ({
  fetch: () => Promise.reject(new Error("Exceeded allowed volume of requests in Durable Objects free tier.")),
});

const NEW_VERSION = { origins: { shop: { url: "http://127.0.0.1:8799" } }, routes: [{ name: "new", origin: "shop" }] };

test("an accepted purge gets its receipt, although a limit stops its refill", async () => {
  const world = await Deployment.start({ meter: stopped });
  const { id, refill } = await (await world.purge({ everything: true, refill: 3 })).json();
  expect(id).toBe("weur.abcd12.1");
  expect(JSON.stringify(refill)).toContain("Free plan");
});

test("a URL is explained without the meters' advice", async () => {
  const world = await Deployment.start({ hub: stopped, meter: stopped });
  const explanation = { url: "https://shop.example/", route: "all" };
  world.explained = { kind: "explained", explanation } as never;
  const response = await world.request(`/v1/explain?url=${explanation.url}`, { as: "read" });
  expect(await response.json()).toEqual(explanation);
});

test("a version is accepted without the meters, although a limit stops the hubs just afterwards", async () => {
  const isWritten = (): boolean => world.hubs.get("weur")?.requests.includes("POST /versions") === true;
  const world: Deployment = await Deployment.start({
    hub: (region) => (isWritten() ? stopped() : (world.hubs.get(region) ?? expect.unreachable())),
    meter: stopped,
  });
  const response = await world.post("/v1/config/versions", NEW_VERSION, { as: "config" });
  expect([response.status, await response.json()]).toMatchObject([202, { written: expect.any(String) }]);
});

test("metrics show that the nodes are down, and the list of regions names the limit", async () => {
  const world = await Deployment.start({ hub: stopped, meter: stopped });
  const metrics = await world.request("/metrics", { as: "read" });
  expect(await metrics.text()).toContain('meridian_meter_up{region="weur"} 0');
  const regions = await world.request("/v1/regions", { as: "read" });
  expect(await regions.json()).toMatchObject({ status: 507, code: "daily-limit" });
});

test("a preview does not take stopped meters for a site without requests", async () => {
  const world = await Deployment.start({ meter: stopped });
  const response = await world.post("/v1/config/preview", NEW_VERSION, { as: "admin" });
  expect(await response.json()).toMatchObject({ status: 507, code: "daily-limit" });
});

test("a purge's dry run does not take stopped hubs for an empty cache", async () => {
  const world = await Deployment.start({ hub: stopped });
  const response = await world.purge({ everything: true, dryRun: true });
  expect(await response.json()).toMatchObject({ status: 507, code: "daily-limit" });
});

test.each(["regions/weur", "stats", "traffic", "top", "config", "diagnosis", "requests/r"])(
  "the report /v1/%s names the limit instead of being empty",
  async (path) => {
    const world = await Deployment.start({ hub: stopped, meter: stopped });
    const response = await world.request(`/v1/${path}`, { as: "admin" });
    expect(await response.json()).toMatchObject({ status: 507, code: "daily-limit" });
  },
);

test("a purge and the list of regions name the spending limit for Durable Objects", async () => {
  const capped = () => ({
    fetch: () => Promise.reject(new Error("Exceeded the account's spending cap for Durable Objects.")),
  });
  const world = await Deployment.start({ hub: capped, meter: capped });
  const detail = expect.stringContaining("spending limit for Durable Objects");
  const purge = await world.purge({ everything: true });
  expect(await purge.json()).toMatchObject({ status: 503, code: "hub-unreachable", detail });
  const regions = await world.request("/v1/regions", { as: "read" });
  expect(await regions.text()).toEqual(detail);
});
