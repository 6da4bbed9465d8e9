// The control API, a hub and a meter in workerd. This covers what fakes cannot show: whether the API persists between
// requests, whether counts are written, and what remains after the process has ended.

import { createHash } from "node:crypto";
import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Counters } from "../../config/runtime/metrics/counters.ts";
import { compiledText } from "../../config/version/compiled.ts";
import { API_REQUEST_BURST } from "../../control-plane/api/access/admission.worker.ts";
import { receiptSigner } from "../../control-plane/api/purges/receipt-signer.worker.ts";
import { bundleWorker, COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { checkSignature } from "../../control-plane/operations/receipt-signature.node.ts";
import { temporaryFolder } from "../fixtures/scoped.node.ts";

const TOKEN = "scenario-admin-token";
const folder = temporaryFolder();
const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
let script = "";
let miniflare: Miniflare;

const config = {
  origins: { shop: { url: "http://127.0.0.1:8799" } },
  regions: { weur: { shards: 2 } },
  routes: [{ name: "all", origin: "shop" }],
};

function start(): Miniflare {
  const object = (className: string) => ({ className, useSQLite: true });
  return new Miniflare(
    convertV4MiniflareOptions({
      modules: [{ type: "ESModule", path: "worker.js", contents: script }],
      compatibilityDate: COMPATIBILITY.date,
      compatibilityFlags: [...COMPATIBILITY.flags],
      durableObjects: { HUB: object("Hub"), METER: object("Meter"), SHARD: object("Shard") },
      resourcePersistencePath: folder,
      bindings: {
        CLUSTER_KEY: "k".repeat(43),
        MERIDIAN_CONFIG: compiledText(config),
        MERIDIAN_REGION: "weur",
        API_TOKENS: JSON.stringify([
          { name: "admin", sha256: createHash("sha256").update(TOKEN).digest("hex"), scopes: ["admin"] },
          { name: "busy", sha256: createHash("sha256").update("busy").digest("hex"), scopes: ["read"] },
        ]),
      },
      cf: false,
    }),
  );
}

const call = (path: string, init: { method?: string; body?: string; headers?: Record<string, string> } = {}) =>
  miniflare.dispatchFetch(`http://control.test${path}`, { headers, ...init });
// biome-ignore lint/suspicious/noExplicitAny: answers are checked against their schemas in the API's own tests.
const json = async (path: string, init?: Parameters<typeof call>[1]): Promise<any> => (await call(path, init)).json();
const purge = (body: object) => json("/v1/purges", { method: "POST", body: JSON.stringify(body) });
const push = async (counters: Counters) => {
  const body = JSON.stringify(counters.takeDeltas());
  return (await call("/test/meter/add", { method: "POST", body })).json();
};
const HIT = { tier: "edge", outcome: "hit", status: "2xx", route: "all" } as const;

beforeAll(async () => {
  script = await bundleWorker(fileURLToPath(new URL("./control-plane/entry.worker.ts", import.meta.url)));
  miniflare = start();
});
afterAll(() => miniflare?.dispose());

describe("the control API in workerd", () => {
  test("is healthy, and serves its page with a policy of its own", async () => {
    expect(await json("/v1/health", { headers: {} })).toEqual({ status: "ok", region: "weur", mode: "local" });
    const page = await call("/", { headers: {} });
    expect(page.headers.get("content-security-policy")).toMatch(/script-src 'sha256-[\w+/]{43}='/);
    expect(await page.text()).toContain("<title>Meridian</title>");
  });

  test("accepts a purge, and reports on it later", async () => {
    const receipt = await purge({ tags: ["product-7"], wait: "applied", reason: "test" });
    expect(receipt).toMatchObject({ state: "complete", by: "admin", reason: "test", hub: "weur", missing: [] });
    expect(await json(`/v1/purges/${receipt.id}`)).toMatchObject({ id: receipt.id, state: "complete" });
    expect((await json("/v1/purges")).purges.map(({ id }: { id: string }) => id)).toContain(receipt.id);
  });

  test("responds to a wait for complete once every earlier lease has expired, without using the whole time limit", async () => {
    const response = await call("/v1/purges", { method: "POST", body: '{"tags":["a"],"wait":"complete"}' });
    expect(response.status).toBe(200);
    expect(await response.json()).toMatchObject({ state: "complete", completeAt: expect.any(String) });
  });

  test("signs receipts with the key that it publishes, as Node derives it from the same secret", async () => {
    const receipt = await purge({ tags: ["signed"] });
    const keys = await json("/v1/keys", { headers: {} });
    expect(keys).toEqual(await receiptSigner("k".repeat(43)).keys());
    expect(checkSignature(receipt, keys)).toMatchObject({ kind: "signed" });
    expect(checkSignature({ ...receipt, by: "somebody" }, keys)).toMatchObject({ code: "forged" });
  });

  test("counts what a purge would hit over the shards that the hub serves", async () => {
    for (const shard of [0, 1]) {
      const body = JSON.stringify({ v: 1, shard, isolate: `isolate-${shard}`, vector: {} });
      expect((await call("/test/hub/sync", { method: "POST", body })).status).toBe(200);
    }
    expect(await purge({ everything: true, dryRun: true })).toMatchObject({ entries: 6, bytes: 600, missing: [] });
  });

  test("pages through purges with the hub's cursors", async () => {
    for (const tag of ["p1", "p2", "p3"]) await purge({ tags: [tag] });
    const first = await json("/v1/purges?limit=2");
    const second = await json(`/v1/purges?limit=2&cursor=${encodeURIComponent(first.cursor)}`);
    const tags = [...first.purges, ...second.purges].flatMap(
      ({ scopes }: { scopes: { tags: string[] } }) => scopes.tags,
    );
    expect(tags.slice(0, 3)).toEqual(["p3", "p2", "p1"]);
  });

  test("drains a region and undrains it", async () => {
    expect(await json("/v1/regions/weur/drain", { method: "POST" })).toMatchObject({ drained: true });
    expect((await json("/v1/regions")).regions[0]).toMatchObject({ status: "up", drained: true });
    expect(await json("/v1/regions/weur/undrain", { method: "POST" })).toMatchObject({ drained: false });
  });

  test("remembers between requests how often a token was used, because it is built only once", async () => {
    const statuses = await Promise.all(
      Array.from({ length: API_REQUEST_BURST + 100 }, async () => {
        const response = await call("/v1/purges/none", { headers: { authorization: "Bearer busy" } });
        await response.arrayBuffer();
        return response.status;
      }),
    );
    const count = (wanted: number) => statuses.filter((status) => status === wanted).length;
    expect([count(404), count(429)]).toEqual([API_REQUEST_BURST, 100]);
  });
});

test("a meter counts each push once, and keeps its counts after its process ends", async () => {
  const counters = new Counters("isolate-of-the-test", "weur");
  counters.count("meridian_requests_total", HIT, 5);
  expect(await push(counters)).toEqual({ v: 1, sequence: 1 });
  expect(await push(counters)).toEqual({ v: 1, sequence: 1 });
  const line = /^meridian_requests_total\{.*\} (\d+)$/m;
  const shown = async () => line.exec(await (await call("/metrics")).text())?.[1];
  expect(await shown()).toBe("5");
  // The counts were read once, so they are written: no reported count may be lost, even if no alarm has fired yet.
  await miniflare.dispose();
  miniflare = start();
  expect(await shown()).toBe("5");
  expect(await push(counters)).toEqual({ v: 1, sequence: 1 });
  counters.acknowledge(1);
  counters.count("meridian_requests_total", HIT, 2);
  await push(counters);
  expect(await shown()).toBe("7");
  expect((await json("/v1/stats")).regions[0]).toMatchObject({ requests: 7, hitRatio: 1 });
  expect(await (await call("/metrics")).text()).toMatch(
    /meridian_purge_scopes_total\{.*severity="hard",scope="tag"\} \d/,
  );
});

test("a meter refuses an invalid push", async () => {
  const refused = await call("/test/meter/add", { method: "POST", body: "{}" });
  expect(refused.status).toBe(400);
  expect((await call("/test/meter/nothing", { method: "POST", body: "{}" })).status).toBe(404);
});
