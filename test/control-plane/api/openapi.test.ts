// The OpenAPI document is true: each documented route responds, each response has a documented status and type, and its
// body fits the documented schema, read from the document itself. And what is mounted is documented: no other path
// responds.

import { beforeAll, describe, expect, test } from "vitest";
import * as z from "zod";
import type { TracedResponse } from "../../../config/runtime/metrics/traced-response.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { CODES } from "../../../control-plane/api/problems.ts";
import { Deployment, TOKENS } from "./deployment.ts";

interface Operation {
  readonly operationId?: string;
  readonly summary: string;
  readonly security: readonly object[];
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly required?: boolean }[];
  readonly requestBody?: { readonly content: Record<string, { readonly schema: object }> };
  readonly responses: Record<string, { readonly content: Record<string, { readonly schema: object }> }>;
}
interface Document {
  readonly openapi: string;
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components: { readonly schemas: Record<string, { readonly example?: unknown }> };
}

let document: Document;
beforeAll(async () => {
  document = (await (await (await Deployment.start()).request("/v1/openapi.json")).json()) as Document;
});

/** A schema of the document as a validator, with references to components resolved. */
function checker(schema: object): z.ZodType {
  const text = JSON.stringify({ ...schema, $defs: document.components.schemas });
  return z.fromJSONSchema(JSON.parse(text.replaceAll("#/components/schemas/", "#/$defs/")));
}

interface Case {
  readonly method: "get" | "post";
  /** The path as documented, and as requested. */
  readonly path: string;
  readonly target: string;
  readonly status: number;
  readonly as?: keyof typeof TOKENS;
  readonly body?: unknown;
  readonly before?: (world: Deployment) => unknown;
}

/** A call of a documented path. The request goes to `target`, which fills in parameters or adds a query. */
const get = (path: string, target = path) => ({ method: "get", path, target }) as const;
const post = (path: string, target = path) => ({ method: "post", path, target }) as const;

const purge = { ...post("/v1/purges"), as: "purge" } as const;
const prefetch = { ...post("/v1/prefetch"), as: "prefetch" } as const;
const refill = { ...post("/v1/refills"), as: "purge" } as const;
const probes = post("/v1/diagnosis/probes");
const originTimes = post("/v1/diagnosis/origins");
const shards = { ...post("/v1/regions/{id}/shards", "/v1/regions/weur/shards"), as: "regions" } as const;
const tokens = { ...post("/v1/tokens"), as: "admin" } as const;
const newToken = { name: "ci", scopes: ["purge"] };
const hasToken = (world: Deployment) => world.post("/v1/tokens", newToken, { as: "admin" });
const ofToken = (action: string) =>
  ({ ...post(`/v1/tokens/{name}/${action}`, `/v1/tokens/ci/${action}`), as: "admin" }) as const;
const apply = { ...post("/v1/config/versions"), as: "config" } as const;
const preview = { ...post("/v1/config/preview"), as: "config" } as const;
const rollback = { ...post("/v1/config/rollback"), as: "config" } as const;
const explain = { ...get("/v1/explain", "/v1/explain?url=https://a.example/"), as: "read" } as const;
const noHub = (world: Deployment) => [...world.hubs.values()].map((hub) => (hub.mood = "down"));
const apacDown = (world: Deployment) => (world.hub("apac").mood = "down");
const hasPurge = (world: Deployment) => world.purge({ tags: ["a"] });
const explanation = {
  url: "https://a.example/",
  method: "GET",
  route: "all",
  mode: "bypass" as const,
  client: { coordinates: { latitude: 1, longitude: 2 }, source: "region" },
  regions: [],
  origin: { name: "shop", url: "https://origin.example" },
  rules: { ttl: {}, key: {}, whenCutOff: "serve" as const },
};

const TRACED: TracedResponse = {
  requestId: "one",
  at: epochMillis(0),
  tier: "shard",
  method: "GET",
  url: "https://a.example/",
  route: "all",
  status: 200,
  outcome: "miss",
  by: "origin",
  cause: "private",
  cacheStatus: ["meridian-shard;fwd=uri-miss;detail=private"],
  timings: { shard: millis(3) },
  ageSeconds: 0,
};

const CASES: readonly Case[] = [
  { ...purge, status: 200, body: { tags: ["a"], reason: "r" } },
  { ...post("/v1/webhooks/{secret}", `/v1/webhooks/${TOKENS.webhook}`), status: 200 },
  { ...post("/v1/webhooks/{secret}", "/v1/webhooks/guessed"), status: 401 },
  { ...purge, status: 200, body: { everything: true, dryRun: true }, before: apacDown },
  { ...purge, status: 202, body: { tags: ["a"], wait: "applied" } },
  {
    ...purge,
    status: 202,
    body: { tags: ["a"], wait: "complete" },
    before: (world) => (world.hub("weur").state = "applied"),
  },
  { ...purge, status: 400, target: "/v1/purges?via=x", body: {} },
  { ...purge, status: 401, as: undefined, body: {} },
  { ...purge, status: 403, as: "read", body: {} },
  { ...purge, status: 409, body: { tags: ["a"] }, before: (world) => (world.hub("weur").mood = "conflict") },
  { ...purge, status: 413, body: { tags: new Array(5001).fill("a") } },
  { ...purge, status: 415 },
  { ...purge, status: 422, body: { tags: ["a b"] } },
  { ...purge, status: 503, body: { tags: ["a"] }, before: noHub },
  { ...prefetch, status: 200, body: { urls: ["https://a.example/"] } },
  { ...refill, status: 200, body: { purges: ["weur.abcd12.1"], refill: 9 }, before: hasPurge },
  { ...refill, status: 404, body: { purges: ["weur.abcd12.9"], refill: 9 } },
  { ...refill, status: 422, body: { purges: [], refill: 9 } },
  { ...prefetch, status: 415 },
  { ...prefetch, status: 403, as: "shop", body: { urls: ["https://a.example/"] } },
  { ...prefetch, status: 422, body: {} },
  { ...get("/v1/purges"), as: "read", status: 200, before: hasPurge },
  { ...get("/v1/purges", "/v1/purges?limit=x"), as: "read", status: 400 },
  { ...get("/v1/purges"), as: "read", status: 503, before: noHub },
  {
    ...get("/v1/purges/{id}", "/v1/purges/weur.abcd12.1"),
    as: "read",
    status: 200,
    before: (world) => world.purge({ urls: ["https://a.example/"] }),
  },
  { ...get("/v1/purges/{id}", "/v1/purges/x"), as: "read", status: 404 },
  { ...get("/v1/purges/{id}", "/v1/purges/weur.abcd12.1"), as: "read", status: 503, before: noHub },
  { ...get("/v1/regions"), as: "read", status: 200, before: apacDown },
  { ...get("/v1/regions/{id}", "/v1/regions/weur"), as: "read", status: 200 },
  { ...get("/v1/regions/{id}", "/v1/regions/me"), as: "read", status: 404 },
  { ...post("/v1/regions/{id}/drain", "/v1/regions/weur/drain"), as: "regions", status: 200 },
  { ...post("/v1/regions/{id}/drain", "/v1/regions/weur/drain"), as: "regions", status: 503, before: noHub },
  { ...post("/v1/regions/{id}/undrain", "/v1/regions/weur/undrain"), as: "admin", status: 200 },
  { ...shards, status: 200, body: { shards: [1, 2] } },
  { ...shards, status: 415 },
  { ...shards, status: 422, body: { shards: 0 } },
  { ...tokens, method: "get", status: 200, before: hasToken },
  { ...tokens, status: 201, body: newToken },
  { ...tokens, status: 403, as: "tokens", body: newToken },
  { ...tokens, status: 422, body: { ...newToken, expiresInSeconds: 1 } },
  { ...tokens, status: 503, body: newToken, before: (world) => (world.registry.mood = "cut-off") },
  { ...ofToken("rotate"), status: 200, body: { overlapSeconds: 60 }, before: hasToken },
  { ...ofToken("rotate"), status: 404, body: {} },
  { ...ofToken("revoke"), status: 200, before: hasToken },
  { ...ofToken("revoke"), status: 404 },
  { ...get("/v1/audit"), as: "audit", status: 200, before: hasToken },
  { ...get("/v1/audit", "/v1/audit?since=now"), as: "audit", status: 400 },
  { ...get("/v1/audit"), as: "read", status: 403 },
  { ...get("/v1/stats"), as: "read", status: 200, before: (world) => (world.meter("apac").reachable = false) },
  { ...explain, status: 200, before: (world) => (world.explained = { kind: "explained", explanation }) },
  { ...explain, status: 400 },
  { ...explain, status: 500, before: (world) => (world.explained = new Error("no")) },
  { ...get("/v1/keys"), status: 200 },
  { ...get("/v1/health"), status: 200 },
  { ...get("/v1/diagnosis"), as: "admin", status: 200, before: apacDown },
  { ...get("/v1/diagnosis"), as: "read", status: 403 },
  { ...get("/v1/diagnosis/clock"), as: "admin", status: 200 },
  { ...originTimes, as: "admin", status: 200 },
  { ...originTimes, as: "read", status: 403 },
  { ...probes, as: "admin", body: { urls: [] }, status: 200 },
  { ...probes, as: "read", body: { urls: [] }, status: 403 },
  { ...get("/v1/traffic", "/v1/traffic?hours=1"), as: "read", status: 200 },
  { ...get("/v1/traffic", "/v1/traffic?hours=2"), as: "read", status: 400 },
  {
    ...get("/v1/top"),
    as: "read",
    status: 200,
    before: (world) =>
      world.measure("weur", {}, { missed: { "https://a.example/": { requests: 3, causes: { new: 3 }, before: 0 } } }),
  },
  {
    ...get("/v1/requests/{id}", "/v1/requests/one"),
    as: "read",
    status: 200,
    before: (world) => (world.meter("apac").traced = [TRACED]),
  },
  { ...get("/v1/requests/{id}", "/v1/requests/two"), as: "read", status: 404 },
  { ...get("/v1/requests"), as: "admin", status: 200 },
  { ...get("/v1/requests", "/v1/requests?groupBy=colour"), as: "admin", status: 400 },
  { ...get("/v1/tail"), as: "read", status: 200 },
  { ...get("/v1/tail", "/v1/tail?status=6xx"), as: "read", status: 400 },
  { ...get("/metrics"), as: "read", status: 200 },
  { ...get("/v1/openapi.json"), status: 200 },
  { ...get("/reference"), status: 200 },
  { ...get("/"), status: 200 },
];

const SETTINGS = { origins: { shop: { url: "https://b.example" } }, routes: [{ name: "all", origin: "shop" }] };
const applied = (world: Deployment) => world.request(apply.target, request({ ...apply, body: SETTINGS, status: 202 }));
const ROLLOUT_CASES: readonly Case[] = [
  { ...get("/v1/config"), as: "read", status: 200 },
  { ...get("/v1/config"), as: "purge", status: 403 },
  { ...get("/v1/config/versions/{id}", "/v1/config/versions/0"), as: "read", status: 200 },
  { ...get("/v1/config/versions/{id}", "/v1/config/versions/x"), as: "read", status: 404 },
  { ...apply, status: 202, body: { ...SETTINGS, canary: "weur" } },
  { ...apply, status: 403, as: "read", body: SETTINGS },
  { ...apply, status: 409, body: SETTINGS, before: applied },
  { ...apply, status: 422, body: { ...SETTINGS, routes: [] } },
  { ...preview, status: 200, body: { ...SETTINGS, urls: ["https://a.example/"] } },
  { ...preview, status: 422, body: { ...SETTINGS, regions: {} } },
  { ...rollback, status: 202, body: { to: "0" } },
  { ...rollback, status: 404, body: { to: "weur.abcdef.1" } },
];

const request = ({ method, as, body }: Case): RequestInit & { as?: keyof typeof TOKENS } => ({
  method: method.toUpperCase(),
  ...(as === undefined ? {} : { as }),
  ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
});

test.each([...CASES, ...ROLLOUT_CASES])("$method $target as $as gives $status as documented", async (one) => {
  const world = await Deployment.start();
  await one.before?.(world);
  const response = await world.request(one.target, request(one));
  expect(response.status).toBe(one.status);
  const documented = document.paths[one.path]?.[one.method]?.responses[one.status];
  const type = (response.headers.get("content-type") ?? "").split(";")[0] as string;
  const schema = documented?.content[type]?.schema;
  if (schema === undefined) throw new Error(`${one.path} does not document ${one.status} as ${type}`);
  const body = type.endsWith("json") ? await response.json() : await response.text();
  expect(checker(schema).safeParse(body).error?.message).toBeUndefined();
});

test("every documented route responds above with every success it documents", () => {
  const documented = Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, { responses }]) =>
      Object.keys(responses)
        .filter((status) => status.startsWith("2"))
        .map((status) => `${method} ${path} ${status}`),
    ),
  );
  const tried = new Set([...CASES, ...ROLLOUT_CASES].map(({ method, path, status }) => `${method} ${path} ${status}`));
  expect(documented.length).toBeGreaterThanOrEqual(13);
  expect(documented.filter((one) => !tried.has(one))).toEqual([]);
});

test("the document's schemas reject a wrong response", () => {
  const schema = document.paths["/v1/regions"]?.get?.responses[200]?.content["application/json"]?.schema as object;
  expect(checker(schema).safeParse({ answeredBy: "weur", regions: [] }).success).toBe(true);
  expect(checker(schema).safeParse({ answeredBy: "atlantis", regions: [] }).success).toBe(false);
  expect(checker(schema).safeParse({ answeredBy: "weur" }).success).toBe(false);
  expect(checker(schema).safeParse({ answeredBy: "weur", regions: [], more: 1 }).success).toBe(false);
});

describe("the document", () => {
  test("is OpenAPI 3.1 and has exactly the routes of the interface", () => {
    expect(document.openapi).toBe("3.1.0");
    const routes = Object.entries(document.paths).flatMap(([path, operations]) =>
      Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`),
    );
    expect(routes.sort()).toEqual([
      "GET /",
      "GET /metrics",
      "GET /reference",
      "GET /v1/audit",
      "GET /v1/config",
      "GET /v1/config/versions/{id}",
      "GET /v1/diagnosis",
      "GET /v1/diagnosis/clock",
      "GET /v1/explain",
      "GET /v1/health",
      "GET /v1/keys",
      "GET /v1/openapi.json",
      "GET /v1/purges",
      "GET /v1/purges/{id}",
      "GET /v1/regions",
      "GET /v1/regions/{id}",
      "GET /v1/requests",
      "GET /v1/requests/{id}",
      "GET /v1/stats",
      "GET /v1/tail",
      "GET /v1/tokens",
      "GET /v1/top",
      "GET /v1/traffic",
      "POST /v1/config/preview",
      "POST /v1/config/rollback",
      "POST /v1/config/versions",
      "POST /v1/diagnosis/origins",
      "POST /v1/diagnosis/probes",
      "POST /v1/prefetch",
      "POST /v1/purges",
      "POST /v1/refills",
      "POST /v1/regions/{id}/drain",
      "POST /v1/regions/{id}/shards",
      "POST /v1/regions/{id}/undrain",
      "POST /v1/tokens",
      "POST /v1/tokens/{name}/revoke",
      "POST /v1/tokens/{name}/rotate",
      "POST /v1/webhooks/{secret}",
    ]);
  });

  test("declares which routes need a token, and documents 401 only there", () => {
    for (const [path, operations] of Object.entries(document.paths)) {
      for (const operation of Object.values(operations)) {
        const open = ["/", "/reference", "/v1/health", "/v1/keys", "/v1/openapi.json"].includes(path);
        const needsHeader = !open && !path.includes("{secret}");
        expect([path, operation.security]).toEqual([path, needsHeader ? [{ token: [] }] : []]);
        expect([path, "401" in operation.responses]).toEqual([path, !open]);
        expect(operation.summary).not.toBe("");
      }
    }
  });

  test("names every error code, and its examples fit their schemas", () => {
    const text = JSON.stringify(document.paths);
    // `malformed-field` occurs only in calls of other CDNs' clients, which docs/reference/migration.md describes instead.
    const general = ["malformed-field", "not-found", "method-not-allowed"];
    expect(CODES.filter((code) => !text.includes(`\`${code}\``))).toEqual(general);
    const schemas = Object.entries(document.components.schemas);
    expect(schemas.map(([name]) => name).sort()).toEqual([
      "AuditPage",
      "ConfigState",
      "Diagnosis",
      "DryRun",
      "EdgeClock",
      "Explanation",
      "Health",
      "KeySet",
      "NewToken",
      "NewVersion",
      "OriginTimes",
      "PastRequests",
      "PrefetchLine",
      "PrefetchRequest",
      "PrefetchResult",
      "Preview",
      "PreviewRequest",
      "Probes",
      "ProbesRequest",
      "Problem",
      "PurgeRequest",
      "Receipt",
      "ReceiptPage",
      "RefillRequest",
      "Region",
      "RegionList",
      "Revocation",
      "RollbackRequest",
      "ShardsRequest",
      "Stats",
      "TailLine",
      "Token",
      "TokenRequest",
      "TokenRotation",
      "Tops",
      "TracedRequest",
      "Traffic",
      "Version",
    ]);
    for (const [name, schema] of schemas) {
      expect([name, schema.example]).not.toEqual([name, undefined]);
      expect([name, checker(schema).safeParse(schema.example).error?.message]).toEqual([name, undefined]);
    }
  });

  test("gives each operation an id of its own", () => {
    const ids = Object.values(document.paths).flatMap((path) => Object.values(path).map((one) => one.operationId));
    expect([...new Set(ids.filter(Boolean))]).toEqual(ids);
    expect(document.paths["/v1/purges"]?.post?.operationId).toBe("purge");
  });

  test("lets a generated client omit members with defaults, and tell a receipt from a dry run by its state", () => {
    const { schemas } = document.components;
    expect(JSON.stringify(schemas)).not.toContain('"default":');
    expect(schemas.PurgeRequest).toHaveProperty("properties.timeoutSeconds.description", "Default: 30");
    expect(schemas.Receipt).toHaveProperty("required", expect.arrayContaining(["id", "state"]));
    // With an optional member, `"state" in data` would not narrow the type.
    for (const member of ["id", "state"]) expect(schemas.DryRun).not.toHaveProperty(`properties.${member}`);
  });

  test("describes path parameters as required and query parameters as they are", () => {
    const parameters = document.paths["/v1/explain"]?.get?.parameters ?? [];
    expect(parameters.map(({ name, required }) => [name, required])).toEqual([
      ["url", true],
      ["from", false],
      ["method", false],
      ["fields", false],
      ["content", false],
      ["live", false],
    ]);
    expect(document.paths["/v1/regions/{id}"]?.get?.parameters).toMatchObject([
      { name: "id", in: "path", required: true },
    ]);
  });
});
