// What a limited token gets from every route of the control API. A new route fails here until it has a row. The shop's
// token has every scope, and must learn nothing about the bank, which shares the deployment.

import { describe, expect, test } from "vitest";
import { sha256 } from "../../../config/runtime/digest.worker.ts";
import { EXAMPLES } from "../../../control-plane/api/examples.ts";
import type { TrafficResponse } from "../../../control-plane/api/observe/traffic.ts";
import { HISTORY_NAMES } from "../../../control-plane/meter/history.ts";
import { Deployment, TOKENS } from "./deployment.ts";

const [SHOP, BANK] = ["https://shop.example/own/a", "https://bank.example/a"];
const BANKS_PURGE = "weur.abcd12.1";

/** `filtered`: only the owner's response names the bank. `common`: nobody's does. A status: the shop is refused. */
type Row = readonly [gets: "filtered" | "common" | 401 | 403 | 404, sent?: { path?: string; body?: object }];

const cloudflare = { body: { files: [BANK] } };
const TABLE: Readonly<Record<string, Row>> = {
  // It comes first, because the refusals below repeat what the shop has requested.
  "GET /v1/audit": ["filtered"],
  "POST /v1/purges": [403, { body: { urls: [BANK], dryRun: true } }],
  "GET /v1/purges": ["filtered"],
  "GET /v1/purges/{id}": [404, { path: `/v1/purges/${BANKS_PURGE}` }],
  "POST /v1/refills": [404, { body: { purges: [BANKS_PURGE], refill: 1 } }],
  "POST /v1/prefetch": [403, { body: { urls: [BANK] } }],
  "POST /v1/webhooks/{secret}": [401],
  "GET /v1/tokens": ["filtered"],
  "POST /v1/tokens": [403, { body: { name: "more", scopes: ["read"] } }],
  "POST /v1/tokens/{name}/rotate": [403, { path: "/v1/tokens/bank/rotate" }],
  "POST /v1/tokens/{name}/revoke": [403, { path: "/v1/tokens/bank/revoke" }],
  "GET /v1/regions": ["filtered"],
  "GET /v1/regions/{id}": ["common"],
  "POST /v1/regions/{id}/drain": [403],
  "POST /v1/regions/{id}/undrain": [403],
  "POST /v1/regions/{id}/shards": [403, { body: { shards: 2 } }],
  "GET /v1/config": [403],
  "GET /v1/config/versions/{id}": [403, { path: "/v1/config/versions/0" }],
  "POST /v1/config/versions": [403],
  "POST /v1/config/preview": [403],
  "POST /v1/config/rollback": [403],
  "GET /v1/stats": [403],
  "GET /metrics": [403],
  "GET /v1/traffic": ["filtered"],
  "GET /v1/top": ["filtered"],
  "GET /v1/explain": [403, { path: `/v1/explain?url=${BANK}` }],
  "GET /v1/requests": [403, { path: "/v1/requests?host=bank.example" }],
  "GET /v1/requests/{id}": [404, { path: "/v1/requests/r" }],
  "GET /v1/tail": [403, { path: "/v1/tail?host=bank.example" }],
  "GET /v1/diagnosis": [403],
  "GET /v1/diagnosis/clock": [403],
  "POST /v1/diagnosis/probes": [403],
  "POST /v1/diagnosis/origins": [403],
  "GET /v1/health": ["common"],
  "GET /v1/keys": ["common"],
  "GET /v1/openapi.json": ["common"],
  "GET /reference": ["common"],
  "GET /": ["common"],
  "GET /client/v4/zones": ["common"],
  "GET /client/v4/zones/": ["common"],
  "POST /client/v4/zones/{zone}/purge_cache": [403, cloudflare],
  "DELETE /client/v4/zones/{zone}/purge_cache": [403, cloudflare],
  "POST /client/v4/zones/{zone}/invalidate_cache": [403, cloudflare],
  "GET /service/{service}": ["common"],
  "POST /service/{service}/purge_all": [403],
  "POST /service/{service}/purge/{key}{.+}": [403, { path: "/service/s/purge/bank" }],
  "POST /service/{service}/purge": [403, { body: { surrogate_keys: ["bank"] } }],
  "POST /purge/*": [403, { path: "/purge/bank.example/a" }],
  "PURGE /purge/*": [403, { path: "/purge/bank.example/a" }],
};

function call(world: Deployment, as: "shop" | "admin", route: string, sent: Row[1] = {}): Promise<Response> {
  const [method = "", pattern = ""] = route.split(" ");
  const { path = pattern.replace(/\{.*\}/, "weur"), body = {} } = sent;
  const headers = { "content-type": "application/json" };
  return world.request(path, { as, method, headers, ...(method !== "GET" && { body: JSON.stringify(body) }) });
}

function explaining(world: Deployment, url: string): void {
  world.explained = { kind: "explained", explanation: { ...EXAMPLES.explanation, url } } as never;
}

/** The bank fails, and has more busy URLs than the table has rows. The shop has eleven requests. */
async function shared(limits: object): Promise<Deployment> {
  const world = await Deployment.start({
    tokens: [
      { name: "owner", sha256: await sha256(TOKENS.admin), scopes: ["admin"] },
      { name: "shop", sha256: await sha256(TOKENS.shop), scopes: ["admin"], ...limits },
    ],
  });
  await world.purge({ urls: [BANK] }, "admin");
  await call(world, "admin", "POST /v1/tokens", {
    body: { name: "bank", scopes: ["purge"], hosts: ["bank.example"], expiresInSeconds: 864_000 },
  });
  const latest = { at: world.time, status: 200, content: "page" } as const;
  const own = { requests: 11, causes: { new: 1 }, before: 0, latest };
  const failing = { ...own, requests: 50, failedInRow: 50, latest: { ...latest, status: 502 } };
  const busy = Object.fromEntries(Array.from({ length: HISTORY_NAMES.paths }, (_, at) => [`${BANK}/${at}`, failing]));
  const paths = { ...busy, [SHOP]: own, "https://blog.example/": { ...own, requests: 99 } };
  const lists = { paths, failures: { [BANK]: failing }, urls: { [BANK]: failing }, hosts: { "bank.example": failing } };
  const counters = {
    "meridian_requests_total|origin|bypass|5xx|bank": 15_000,
    "meridian_route_fetches_total|bank|no": 15_000,
  };
  world.measure("weur", { counters }, lists);
  const response = { method: "GET", url: BANK, route: "bank", status: 200, outcome: "miss", by: "origin" };
  world.meter("weur").traced = [
    { ...response, requestId: "r", at: world.time, tier: "shard", cacheStatus: [], timings: {} },
  ];
  explaining(world, BANK);
  return world;
}

const HOST = { hosts: ["shop.example"] };
const FOLDER = { prefixes: ["https://shop.example/own"] };

test("the table has every route", async () => {
  expect(Object.keys(TABLE).sort()).toEqual((await Deployment.start()).mounted.toSorted());
});

describe.each([HOST, FOLDER, { tags: ["shop-*"] }])("a token limited to %j", (limits) => {
  test("learns nothing about another site from any route", async () => {
    const world = await shared(limits);
    for (const [route, [gets, sent]] of Object.entries(TABLE)) {
      const response = await call(world, "shop", route, sent);
      expect.soft(response.status, route).toBe(typeof gets === "number" ? gets : 200);
      expect.soft(await response.text(), route).not.toMatch(/bank/);
      if (gets !== "filtered" && gets !== 404) continue;
      const owners = await call(world, "admin", route, sent);
      expect.soft(owners.status, route).toBe(200);
      if (gets === "filtered") expect.soft(await owners.text(), route).toMatch(/bank/);
    }
  });
});

test.each([HOST, FOLDER])("the traffic of %j is its own, also beside a busy site that fails", async (limits) => {
  const world = await shared(limits);
  const traffic = async (as: "shop" | "admin") =>
    (await (await call(world, as, "GET /v1/traffic")).json()) as TrafficResponse;
  const own = await traffic("shop");
  expect(own).toMatchObject({ total: { requests: 11, hits: 10, errors: 0 }, series: [], purges: [] });
  expect([own.fault, own.countries, own.routeCosts]).toEqual([undefined, undefined, undefined]);
  expect((await traffic("admin")).routeCosts).toMatchObject([{ route: "bank", fetches: 15_000 }]);
  expect((await traffic("admin")).fault?.title).toBe("Most requests fail on bank.example");
});

test.each([
  ["/own/a", 200],
  ["/own/a%2Fb//c", 200],
  ["/other", 403],
  ["/other/..%2Fown/a", 403],
  ["//own/a", 403],
])("a folder's token that explains %s gets %i", async (path, status) => {
  const [world, url] = [await shared(FOLDER), `https://shop.example${path}`];
  explaining(world, url);
  expect((await world.request(`/v1/explain?url=${encodeURIComponent(url)}`, { as: "shop" })).status).toBe(status);
});

test("a limited token's pages of receipts are not filled by other sites' purges", async () => {
  const world = await shared(HOST);
  for (const url of [SHOP, BANK, SHOP, BANK]) await world.purge({ urls: [url] }, "admin");
  const page = async (more: string) =>
    (await (await world.request(`/v1/purges?limit=1${more}`, { as: "shop" })).json()) as { cursor?: string };
  const first = await page("");
  expect(first).toMatchObject({ purges: [{ id: "weur.abcd12.4" }] });
  expect(await page(`&cursor=${first.cursor}`)).toEqual({ purges: [expect.objectContaining({ id: "weur.abcd12.2" })] });
});
