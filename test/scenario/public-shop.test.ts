// The public shop in workerd, behind the deployed script with the example's configuration. Both origins are service
// bindings, as in a trial. The shop is part of the trial's control Worker, whose site only throws here.

import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare, type RequestInit, Response } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import example from "../../config/example.config.ts";
import { limitOfResponse } from "../../config/runtime/platform/plan-limits.ts";
import { compiledText } from "../../config/version/compiled.ts";
import { makeToken } from "../../control-plane/deploy/secrets/new-token.node.ts";
import { COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { MAX_FORM_BYTES } from "../../origin/example/storefront.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { bundleOnce } from "../fixtures/bundle-once.node.ts";

const { token, record } = makeToken({ name: "test", scopes: ["admin"] });

const workerOf = async (name: string, entry: URL) => ({
  name,
  modules: [{ type: "ESModule" as const, path: "worker.js", contents: await bundleOnce(fileURLToPath(entry)) }],
  compatibilityDate: COMPATIBILITY.date,
  compatibilityFlags: [...COMPATIBILITY.flags],
  outboundService: () => new Response("no network", { status: 502 }),
});

const THROWING = "export default { async fetch(request) { throw new Error(await request.text()); } }";

let miniflare: Miniflare;
beforeAll(async () => {
  const binding = { name: "shop", entrypoint: "ExampleShop" };
  const object = (className: string) => ({ className, useSQLite: true });
  const cdn = {
    ...(await workerOf("cdn", new URL("../platform/fixture/no-timeouts.worker.ts", import.meta.url))),
    bindings: {
      MERIDIAN_CONFIG: compiledText({ ...example, controlHost: "control.test" }),
      CLUSTER_KEY: "x".repeat(43),
      API_TOKENS: JSON.stringify([record]),
    },
    serviceBindings: { ORIGIN_SHOP: binding, ORIGIN_SHOP_COPY: binding },
    durableObjects: { HUB: object("Hub"), SHARD: object("Shard"), METER: object("Meter") },
  };
  const shop = {
    ...(await workerOf("shop", new URL("../../edge/trial/control.worker.ts", import.meta.url))),
    routes: ["trial-control.test/*"],
    serviceBindings: { MERIDIAN: "throwing" },
  };
  const throwing = { name: "throwing", modules: true, script: THROWING, compatibilityDate: COMPATIBILITY.date };
  miniflare = new Miniflare(
    convertV4MiniflareOptions({ cf: false, host: "127.0.0.1", port: 0, workers: [cdn, shop, throwing] }),
  );
  await miniflare.ready;
});
afterAll(() => miniflare?.dispose());

async function visit(target: string, init: RequestInit = {}) {
  const response = await miniflare.dispatchFetch(new URL(target, "https://shop.test"), init);
  const { status, headers } = response;
  const text = await response.text();
  return {
    status,
    headers,
    text,
    cache: headers.get("cache-status"),
    renderedAt: Date.parse(/<time>(.*?)</.exec(text)?.[1] ?? ""),
  };
}

const post = (target: string, body: string) => visit(target, { method: "POST", body, redirect: "manual" });

test.each([
  ["/", { urls: ["https://shop.test/"] }],
  ["/products/7", { tags: ["product-7"] }],
  ["/products/8", { tags: ["product-8"], soft: true }],
])("browsers share %s, and see a later time after the purge %j", async (path, scopes) => {
  await expect.poll(async () => (await visit(path, { headers: navigationHeaders(1) })).cache).toContain("hit");
  const before = await visit(path, { headers: navigationHeaders(2) });
  expect([before.cache, before.headers.get("cache-control")]).toEqual([
    expect.stringContaining("hit"),
    expect.stringContaining("max-age=0"),
  ]);
  const reload = { ...navigationHeaders(2), "cache-control": "max-age=0" };
  expect((await visit(path, { headers: reload })).text).toBe(before.text);

  const purge = await visit("https://control.test/v1/purges", {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ ...scopes, wait: "complete", timeoutSeconds: 20 }),
  });
  expect(JSON.parse(purge.text)).toMatchObject({ state: "complete" });
  const headers = { ...reload, "if-none-match": before.headers.get("etag") ?? '"none"' };
  await expect.poll(async () => (await visit(path, { headers })).renderedAt).toBeGreaterThan(before.renderedAt);
});

test("every link, picture, form and listed request leads to a page", async () => {
  const targets = new Set(["/"]);
  for (const target of targets) {
    const { status, text, headers } = await visit(target, { redirect: "manual" });
    expect(status, target).toBeLessThan(400);
    targets.add(headers.get("location") ?? "/");
    for (const [, link = ""] of text.matchAll(/(?:(?:href|src|action)="|<code>[A-Z|]+ |<loc>)([^"<]+)/g))
      targets.add(link);
  }
  expect([...targets]).toEqual(
    expect.arrayContaining(["/images/24.svg", "/eu/records/42", "https://shop.test/products/24"]),
  );
});

test.each([
  "GET /slow",
  "GET /stream",
  "GET /fail",
  "GET /fail?how=reset",
  "GET /flaky",
  "GET /files/large.bin",
  "GET /images/7.png",
  "GET /echo",
  "GET /ws",
  "GET /admin/requests",
  "POST /admin/products/7",
  "POST /admin/down",
])("%s is not public", async (line) => {
  const [method, target = ""] = line.split(" ");
  expect((await visit(target, { method })).status).toBe(404);
});

test.each([
  ["/cart", "product=3", "Products in it: 3.", "Path=/cart"],
  ["/cart", "product=a%0Ab", "Products in it: none.", "Path=/cart"],
  ["/account/login", "name=Ann", "Hello, Ann", "Path=/account"],
])("the form %s takes %s, and sets a cookie that browsers send to no shared page", async (path, form, words, scope) => {
  const { headers } = await post(path, form);
  const [cookie = "", ...attributes] = headers.get("set-cookie")?.split("; ") ?? [];
  expect(attributes).toContain(scope);
  expect((await visit(headers.get("location") ?? "", { headers: { cookie } })).text).toContain(words);
});

test("a form is read only up to its limit", async () => {
  expect((await post("/cart", "x".repeat(MAX_FORM_BYTES))).status).toBe(303);
  expect((await post("/cart", "x".repeat(MAX_FORM_BYTES + 1))).status).toBe(413);
});

test.each([
  ["Worker exceeded CPU time limit.", 503, "processor-time"],
  ["Worker exceeded memory limit.", 503, "processor-time"],
  ["Network connection lost.", 500, undefined],
])("if the site throws %j, the control Worker responds with %i", async (message, expected, limit) => {
  const { status, text } = await post("https://trial-control.test/v1/purges", message);
  expect([status, limitOfResponse({ status, body: text })]).toEqual([expected, limit]);
});
