// A webhook's address purges one fixed scope, can do nothing else, and leaves its secret nowhere.

import { expect, test } from "vitest";
import { addMillis, millis } from "../../../config/runtime/units.ts";
import { API_REQUEST_BURST } from "../../../control-plane/api/access/admission.worker.ts";
import { findingsOf } from "../../../control-plane/api/observe/findings.ts";
import { checkExpiry } from "../../../control-plane/doctor/cdn-checks.ts";
import { Deployment, TOKENS } from "./deployment.ts";

const DAY_SECONDS = 86_400;
const CMS = { name: "cms", scopes: ["webhook"], hosts: ["shop.example"] };

const post = (world: Deployment, path: string, body: object, as: keyof typeof TOKENS = "admin") =>
  world.post(path, body, { as });

async function withWebhook(settings = {}) {
  const world = await Deployment.start();
  const { secret } = await (await post(world, "/v1/tokens", { ...CMS, ...settings })).json();
  const call = (init = {}) => world.request(`/v1/webhooks/${secret}`, { method: "POST", ...init });
  const purges = () => [...world.hubs.values()].flatMap(({ commands }) => commands);
  return { world, secret, call, purges };
}

test.each([
  [{}],
  [{ body: '{"everything":true}', headers: { "content-type": "application/json" } }],
  [{ body: "a=%FF", headers: { "content-type": "application/x-www-form-urlencoded", authorization: "Basic x" } }],
  [{ body: "x".repeat(3_000_000) }],
])("a POST purges the webhook's limits in its name, whatever it has: case %#", async (init) => {
  const { call, purges } = await withWebhook({ tags: ["news"] });
  expect((await call(init)).status).toBe(200);
  const scopes = [
    { kind: "host", host: "shop.example" },
    { kind: "tag", tag: "news" },
  ];
  expect(purges()).toMatchObject([{ by: "cms", scopes, isAnnounced: true, isRepeated: true }]);
});

test.each(["GET", "HEAD"])("a %s purges nothing, and its response lacks the secret", async (method) => {
  const { call, purges, secret } = await withWebhook();
  const response = await call({ method });
  expect([response.status, purges()]).toEqual([405, []]);
  expect(await response.text()).not.toContain(secret);
});

test("its secret is no token for other routes, and no other token is an address", async () => {
  const { world, secret, purges } = await withWebhook();
  const body = JSON.stringify({ hosts: ["shop.example"] });
  expect((await world.request("/v1/purges", { bearer: secret, method: "POST", body })).status).toBe(403);
  expect((await world.request("/v1/purges", { bearer: secret })).status).toBe(403);
  for (const other of [TOKENS.admin, TOKENS.shop])
    expect((await world.request(`/v1/webhooks/${other}`, { method: "POST" })).status).toBe(403);
  expect(purges()).toEqual([]);
});

test("a revoked one is refused, and the audit log has that without its secret", async () => {
  const { world, secret, call } = await withWebhook();
  await post(world, "/v1/tokens/cms/revoke", {});
  expect((await call()).status).toBe(401);
  await Promise.all(world.background);
  const audit = await (await world.request("/v1/audit", { as: "admin" })).text();
  expect(audit).toContain("POST /v1/webhooks/SECRET");
  expect(audit).not.toContain(secret);
});

test("an import of more articles than a token's burst is not refused", async () => {
  const { call } = await withWebhook();
  const statuses = new Set<number>();
  for (let count = 0; count < 2 * API_REQUEST_BURST; count++) statuses.add((await call()).status);
  expect([...statuses]).toEqual([200]);
});

test("if no hub takes the purge, the CMS is told", async () => {
  const world = await Deployment.start();
  for (const hub of world.hubs.values()) hub.mood = "down";
  expect((await world.request(`/v1/webhooks/${TOKENS.webhook}`, { method: "POST" })).status).toBe(503);
});

test.each([
  [{ hosts: undefined }, "needs the hosts"],
  [{ scopes: ["webhook", "read"] }, "no other scope"],
  [{ tags: ["news-*"] }, "whole tags"],
])("one with %j is not created", async (settings, error) => {
  const response = await post(await Deployment.start(), "/v1/tokens", { ...CMS, ...settings });
  expect([response.status, await response.text()]).toEqual([422, expect.stringContaining(error)]);
});

test("only a token that may purge creates one", async () => {
  expect((await post(await Deployment.start(), "/v1/tokens", CMS, "tokens")).status).toBe(403);
});

test("its expiry is a finding for the last 30 days", async () => {
  const { world } = await withWebhook({ expiresInSeconds: 31 * DAY_SECONDS });
  const regions = async () => (await world.request("/v1/regions", { as: "read" })).json();
  expect(findingsOf(await regions())).toEqual([]);
  world.time = addMillis(world.time, millis(2 * DAY_SECONDS * 1000));
  const later = await regions();
  expect(findingsOf(later)).toMatchObject([{ kind: "expiring", name: "cms" }]);
  expect(checkExpiry(later)).toMatchObject([{ severity: "warning" }]);
});

const inDays = (world: Deployment, days: number): string =>
  new Date(world.time + days * DAY_SECONDS * 1000).toISOString();

test.each([
  [["purge"], 10, 0, "token cms"],
  [["admin"], 10, 0, "token cms"],
  [["purge"], 2, 0, "token cms"],
  [["webhook"], 10, 0, "webhook cms"],
  [["read", "prefetch"], 10, 0, undefined],
  [["purge"], 31, 0, undefined],
  [["purge"], 1, 0, undefined],
  [["webhook"], 0.25, 0, undefined],
  [["purge"], 10, 9.75, undefined],
])("a token for %j that ends in %d days and begins in %d warns of: %s", async (scopes, ends, begins, named) => {
  const world = await Deployment.start();
  const times = { validFrom: inDays(world, begins), expiresInSeconds: ends * DAY_SECONDS };
  expect((await post(world, "/v1/tokens", { ...CMS, scopes, ...times })).status).toBe(201);
  const list = await (await world.request("/v1/regions", { as: "read" })).json();
  const expected = named === undefined ? [] : [`the ${named} expires on ${inDays(world, ends).slice(0, 10)}`];
  expect(checkExpiry(list).map(({ detail }) => detail)).toEqual(expected);
  expect(findingsOf(list)).toHaveLength(expected.length);
});

test("a client's token is warned of its own expiry, also in its last hour, and of no wider token's", async () => {
  const { world, secret } = await withWebhook({ scopes: ["purge", "read"], expiresInSeconds: 10 * DAY_SECONDS });
  await post(world, "/v1/tokens", { name: "agency", scopes: ["purge"], expiresInSeconds: 10 * DAY_SECONDS });
  world.time = addMillis(world.time, millis((10 * DAY_SECONDS - 3_600) * 1000));
  const list = await (await world.request("/v1/regions", { bearer: secret })).json();
  expect(findingsOf(list)).toMatchObject([{ kind: "expiring", name: "cms" }]);
});
