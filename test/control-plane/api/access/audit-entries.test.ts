// What the API adds to the audit log, and that nothing which changes something escapes it.

import { expect, test } from "vitest";
import { REFUSAL_BURST } from "../../../../control-plane/api/app.worker.ts";
import { type ApiRequest, Deployment } from "../deployment.ts";

interface Entry {
  readonly by?: string;
  readonly client?: string;
  readonly action: string;
  readonly outcome: string;
  readonly count: number;
}

async function entries(world: Deployment, who: ApiRequest = { as: "audit" }): Promise<readonly Entry[]> {
  await Promise.all(world.background);
  const response = await world.request("/v1/audit", who);
  return ((await response.json()) as { readonly entries: readonly Entry[] }).entries;
}

test("a command carries its requester's name and the address that the platform reports", async () => {
  const world = await Deployment.start({ localMode: false });
  const headers = { "cf-connecting-ip": "203.0.113.7" };
  await world.post("/v1/purges", { tags: ["a"] }, { headers, as: "purge" });
  expect(world.hub("weur").commands).toMatchObject([{ by: "purge", client: "203.0.113.7" }]);
  await world.post("/v1/tokens", { name: "ci", scopes: ["read"] }, { headers, as: "admin" });
  expect(await entries(world)).toMatchObject([{ by: "admin", client: "203.0.113.7", action: "token" }]);
});

test("a local client cannot invent its address", async () => {
  const world = await Deployment.start();
  const headers = { "cf-connecting-ip": "203.0.113.7" };
  await world.post("/v1/purges", { tags: ["a"] }, { headers, as: "purge" });
  expect(world.hub("weur").commands[0]).not.toHaveProperty("client");
});

test("refused requests are logged with their token's name, if it is valid, and without their query", async () => {
  const world = await Deployment.start();
  await world.request("/v1/stats?key=s3cret", { as: "purge" });
  await world.request("/v1/stats", { bearer: "guess-guess-guess" });
  await world.request("/v1/stats");
  await world.post("/client/v4/zones/z/purge_cache", { tags: ["a"] }, { as: "read" });
  expect(await entries(world)).toEqual([
    expect.objectContaining({ by: "read", action: "POST /client/v4/zones/z/purge_cache", outcome: "403" }),
    expect.not.objectContaining({ by: expect.anything() }),
    expect.objectContaining({ by: "purge", action: "GET /v1/stats", outcome: "scope-missing" }),
  ]);
});

test("nobody can forge an entry: a refused request's path is one line without control characters", async () => {
  const world = await Deployment.start();
  await world.request("/v1/purges/a%0A2026-12-01%20admin%1B%5B8m%E2%80%AE", { bearer: "guess-guess-guess" });
  expect(await entries(world)).toMatchObject([{ action: "GET /v1/purges/a%0A2026-12-01%20admin%1B%5B8m%E2%80%AE" }]);
});

test("a flood of refused requests costs few entries and few requests to hubs", async () => {
  const world = await Deployment.start();
  for (let count = 0; count < 200; count++) await world.request("/v1/stats", { bearer: `guess-${count}` });
  expect(await entries(world)).toHaveLength(REFUSAL_BURST);
  expect(world.hub("weur").requests.filter((path) => path === "POST /requests")).toHaveLength(REFUSAL_BURST);
});

test("a prefetch that cannot be logged does not begin", async () => {
  const world = await Deployment.start();
  const prefetchUrl = () => world.post("/v1/prefetch", { urls: ["https://a.example/"] }, { as: "prefetch" });
  await (await prefetchUrl()).text();
  expect(await entries(world)).toMatchObject([{ by: "prefetch", action: "prefetch", outcome: "started" }]);
  const before = world.prefetched.length;
  for (const hub of world.hubs.values()) hub.mood = "down";
  expect((await prefetchUrl()).status).toBe(503);
  expect([before > 0, world.prefetched.length - before]).toEqual([true, 0]);
});

test("a limited token sees only its own entries", async () => {
  const world = await Deployment.start();
  const limited = { name: "shopper", scopes: ["audit"], hosts: ["shop.example"] };
  const response = await world.post("/v1/tokens", limited, { as: "admin" });
  const { secret } = (await response.json()) as { readonly secret: string };
  await world.request("/v1/stats", { bearer: secret });
  expect(await entries(world, { bearer: secret })).toMatchObject([{ by: "shopper", outcome: "scope-missing" }]);
  expect(await entries(world)).toHaveLength(2);
});

test("a refused purge's entry says what was tried, without queries", async () => {
  const world = await Deployment.start();
  await world.post("/v1/purges", { everything: true }, { as: "read" });
  await world.post("/v1/purges", { urls: ["https://a.example/b?key=s3cret"] }, { as: "read" });
  await world.post("/v1/purges", { tags: ["a"] }, { bearer: "guess-guess-guess" });
  expect(await entries(world)).toMatchObject([
    { action: "POST /v1/purges", about: [] },
    { by: "read", outcome: "scope-missing", about: ["https://a.example/b?..."], of: 1 },
    { by: "read", outcome: "scope-missing", about: [expect.stringContaining("everything")] },
  ]);
});

test("refused purges are not counted on the entry of a refused read", async () => {
  const world = await Deployment.start();
  for (let count = 0; count < 50; count++) await world.post("/v1/purges", { tags: ["a"] }, { as: "read" });
  await world.request("/v1/audit", { as: "read" });
  expect((await entries(world))[0]).toMatchObject({ action: "GET /v1/audit", count: 1 });
});
