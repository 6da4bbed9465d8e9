// The official clients of Cloudflare and Fastly purge a CDN of two regions. Only their base URL and token are
// Meridian's. Each kind of purge is checked by the next response in the other region, and by the receipt.

import Cloudflare from "cloudflare";
import Fastly from "fastly";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { cacheStatusOf, HIT, opaqueTagOf, type Running, startCdn } from "../fixtures/cluster.node.ts";

let cdn: Running;
let cloudflare: Cloudflare;
let fastly: InstanceType<typeof Fastly.PurgeApi>;
beforeAll(async () => {
  cdn = await startCdn({ regions: ["weur", "enam"] });
  const { control, token } = cdn.cluster;
  cloudflare = new Cloudflare({ baseURL: `${control}/client/v4`, apiToken: token, maxRetries: 0 });
  fastly = new Fastly.PurgeApi(fastlyClient(token));
});
afterAll(() => cdn?.end());

/**
 * Fastly's client has a fixed base URL, so a plugin changes it. The plugin also requests that purges are waited for, as
 * a user may.
 */
function fastlyClient(token: string): InstanceType<typeof Fastly.ApiClient> {
  const client = new Fastly.ApiClient();
  client.plugins = [
    (request) => {
      request.url = request.url.replace("https://api.fastly.com", cdn.cluster.control);
      request.set("meridian-wait", "applied");
    },
  ];
  client.authenticate(token);
  return client;
}

const APPLIED = { headers: { "meridian-wait": "applied" } };
const site = (): string => new URL(cdn.cluster.frontDoor).host;

/** Stores a page for each case in a region, and then changes it at the origin. Returns the first version's ETag. */
async function storedThenChanged(product: number): Promise<string> {
  const first = await cdn.prime(`/products/${product}`, "US");
  await cdn.request(`${cdn.cluster.origin?.url}/admin/products/${product}`, { method: "POST" });
  const hit = await cdn.visit(`/products/${product}`, "US");
  expect([HIT.test(cacheStatusOf(hit)), opaqueTagOf(hit)]).toEqual([true, opaqueTagOf(first)]);
  return opaqueTagOf(first);
}

/** The receipt of a purge by one of the clients, from Meridian's own API. */
async function receiptOf(id: string | undefined): Promise<{ readonly state: string; readonly soft: boolean }> {
  const { status, json } = await cdn.api(`/v1/purges/${id}`);
  expect(status).toBe(200);
  return json as { state: string; soft: boolean };
}

describe("the client `cloudflare`", () => {
  test.each([
    ["files", 1, () => ({ files: [`http://${site()}/products/1`] })],
    [
      "files with headers",
      2,
      () => ({ files: [{ url: `http://${site()}/products/2`, headers: { "CF-IPCountry": "US" } }] }),
    ],
    ["tags", 3, () => ({ tags: ["product-3"] })],
    ["prefixes", 4, () => ({ prefixes: [`${site()}/products/4`] })],
    ["hosts", 5, () => ({ hosts: ["127.0.0.1"] })],
    ["everything", 6, () => ({ purge_everything: true })],
  ])("purges %s", async (_what, product, scopes) => {
    const before = await storedThenChanged(product);
    const purged = await cloudflare.cache.purge({ zone_id: "any", ...scopes() }, APPLIED);
    expect(opaqueTagOf(await cdn.visit(`/products/${product}`, "US"))).not.toBe(before);
    expect(await receiptOf(purged?.id)).toMatchObject({ state: "complete", soft: false, by: "admin" });
  });

  test("without waiting has a receipt that becomes applied", async () => {
    const purged = await cloudflare.cache.purge({ zone_id: "any", tags: ["product-7"] });
    await expect.poll(async () => (await receiptOf(purged?.id)).state).toBe("complete");
  });

  test("soft-purges stored responses", async () => {
    const invalidated = await cloudflare.cache.invalidate({ zone_id: "any", tags: ["product-8"] }, APPLIED);
    expect(await receiptOf(invalidated?.id)).toMatchObject({ soft: true });
  });

  test("gets errors in Cloudflare's form", async () => {
    const stranger = new Cloudflare({ baseURL: `${cdn.cluster.control}/client/v4`, apiToken: "nobody", maxRetries: 0 });
    const unknown = await stranger.cache.purge({ zone_id: "any", tags: ["a"] }).catch((error: unknown) => error);
    expect(unknown).toBeInstanceOf(Cloudflare.AuthenticationError);
    expect((unknown as { errors: unknown[] }).errors).toMatchObject([{ code: 10000 }]);
    const empty = await cloudflare.cache.purge({ zone_id: "any", tags: [] }).catch((error: unknown) => error);
    expect(empty).toBeInstanceOf(Cloudflare.BadRequestError);
    expect((empty as { errors: unknown[] }).errors).toMatchObject([{ code: 1012 }]);
  });
});

describe("the client `fastly`", () => {
  test.each([
    ["a key", 11, () => fastly.purgeTag({ service_id: "any", surrogate_key: "product-11" })],
    ["a URL", 12, () => fastly.purgeSingleUrl({ cached_url: `${site()}/products/12` })],
    ["a URL with its scheme", 13, () => fastly.purgeSingleUrl({ cached_url: `http://${site()}/products/13` })],
  ])("purges %s", async (_what, product, purge) => {
    const before = await storedThenChanged(product);
    const { status, id } = await purge();
    expect(status).toBe("ok");
    expect(opaqueTagOf(await cdn.visit(`/products/${product}`, "US"))).not.toBe(before);
    expect(await receiptOf(id)).toMatchObject({ state: "complete", soft: false });
  });

  test.each([
    ["in a body", 14, { purge_response: { surrogate_keys: ["product-14", "other"] } }],
    ["in a header", 15, { surrogate_key: "product-15 other" }],
  ])("purges several keys %s", async (_where, product, keys) => {
    const before = await storedThenChanged(product);
    const ids = await fastly.bulkPurgeTag({ service_id: "any", ...keys });
    expect(Object.keys(ids)).toEqual([`product-${product}`, "other"]);
    expect(opaqueTagOf(await cdn.visit(`/products/${product}`, "US"))).not.toBe(before);
    expect(await receiptOf(ids.other)).toMatchObject({ state: "complete" });
  });

  test("purges all of a service", async () => {
    const before = await storedThenChanged(16);
    expect((await fastly.purgeAll({ service_id: "any" })).status).toBe("ok");
    expect(opaqueTagOf(await cdn.visit("/products/16", "US"))).not.toBe(before);
  });

  test("soft-purges on request", async () => {
    const { id } = await fastly.purgeTag({ service_id: "any", surrogate_key: "product-17", fastly_soft_purge: 1 });
    expect(await receiptOf(id)).toMatchObject({ soft: true });
  });

  test("gets Fastly's error for an unknown token", async () => {
    const stranger = new Fastly.PurgeApi(fastlyClient("nobody"));
    const refused = await stranger.purgeAll({ service_id: "any" }).catch((error: unknown) => error);
    expect(refused).toMatchObject({ status: 401, body: { code: "token-unknown" } });
  });
});

test("a URL is purged with the method PURGE", async () => {
  const before = await storedThenChanged(18);
  const { control, token } = cdn.cluster;
  const headers = { "fastly-key": token, "meridian-wait": "applied" };
  const response = await cdn.request(`${control}/purge/${site()}/products/18`, { method: "PURGE" as "POST", headers });
  expect([response.status, JSON.parse(response.text).status]).toEqual([200, "ok"]);
  expect(opaqueTagOf(await cdn.visit("/products/18", "US"))).not.toBe(before);
  expect((await cdn.visit("/products/18", "US", { method: "PURGE" as "POST" })).status).toBe(405);
});
