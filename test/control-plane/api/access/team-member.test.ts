// Cloudflare Access in front of the control API, with signed tokens: who gets which scopes, and whose session another
// site cannot use.

import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from "jose";
import { beforeAll, expect, test } from "vitest";
import { TokenChecker } from "../../../../config/runtime/http/json-web-token.worker.ts";
import { validConfig } from "../../../config/schema/valid-config.ts";
import { Deployment, TOKENS } from "../deployment.ts";

const TEAM = "https://ops.cloudflareaccess.com";
const config = validConfig({
  origins: { shop: { url: "http://127.0.0.1:8799" } },
  regions: { enam: {}, weur: {}, apac: {} },
  routes: [{ name: "all", origin: "shop" }],
  controlAccess: {
    team: "ops.cloudflareaccess.com",
    audience: "the control API",
    grants: [
      { who: "Ann@shop.example", scopes: ["admin"] },
      { who: "*@shop.example", scopes: ["read"] },
      { who: "ci.access", scopes: ["purge"] },
    ],
  },
});

let keys: Awaited<ReturnType<typeof generateKeyPair>>;
beforeAll(async () => {
  keys = await generateKeyPair("RS256", { extractable: true });
});

async function start(): Promise<Deployment> {
  const requests: string[] = [];
  const checker = new TokenChecker(
    async (url) => {
      requests.push(url);
      expect(url).toBe(`${TEAM}/cdn-cgi/access/certs`);
      return { keys: [{ ...(await exportJWK(keys.publicKey)), kid: "1", alg: "RS256" }] };
    },
    () => Date.parse("2026-11-20T10:15:00Z"),
  );
  return Deployment.start({ config, checkToken: (token, issuer) => checker.check(token, issuer) });
}

const assertion = (claims: JWTPayload): Promise<string> =>
  new SignJWT({ iss: TEAM, aud: ["the control API"], exp: Date.parse("2026-11-20T10:16:00Z") / 1000, ...claims })
    .setProtectedHeader({ alg: "RS256", kid: "1" })
    .sign(keys.privateKey);

async function callAs(world: Deployment, claims: JWTPayload, path = "/v1/top", init: RequestInit = {}) {
  const headers = { ...init.headers, "cf-access-jwt-assertion": await assertion(claims) };
  const response = await world.request(path, { ...init, headers });
  const body = response.headers.get("content-type")?.includes("json") ? await response.json() : {};
  return { status: response.status, code: (body as { readonly code?: string }).code };
}

test.each<[string, JWTPayload, number]>([
  ["a person with a grant", { email: "ann@shop.example" }, 200],
  ["a colleague, by the domain", { email: "Bob@Shop.example" }, 200],
  ["a person whose address looks like two entries of the audit log", { email: "a\nb@shop.example" }, 401],
  ["a service token whose grant has another scope", { common_name: "ci.access", email: "" }, 403],
  ["a stranger whom Access lets in", { email: "eve@shop.example.evil.example" }, 403],
  ["a domain that ends alike", { email: "eve@evilshop.example" }, 403],
  ["nobody", {}, 401],
  ["an application of the same team", { email: "ann@shop.example", aud: ["another"] }, 401],
  ["another team", { email: "ann@shop.example", iss: "https://evil.cloudflareaccess.com" }, 401],
  ["a session that is over", { email: "ann@shop.example", exp: Date.parse("2026-11-20T10:14:00Z") / 1000 }, 401],
])("%s reads with status %#", async (_, claims, status) => {
  expect((await callAs(await start(), claims)).status).toBe(status);
});

test.each<[string, JWTPayload, string, number]>([
  ["has no grant", { common_name: "other.access" }, TOKENS.admin, 200],
  ["has a grant for another scope", { common_name: "ci.access" }, TOKENS.admin, 200],
  ["has a grant, and the bearer token is unknown", { email: "ann@shop.example" }, "unknown", 401],
])("a bearer token decides alone if the caller whom Access names %s", async (_, claims, token, status) => {
  const headers = { authorization: `Bearer ${token}` };
  expect((await callAs(await start(), claims, "/v1/top", { headers })).status).toBe(status);
});

test("the audit log and receipts name the person in a form that no token's name can have", async () => {
  const world = await start();
  const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"tags":["a"]}' };
  expect((await callAs(world, { email: "Ann@shop.example" }, "/v1/purges", init)).status).toBe(200);
  expect(world.hub("weur").commands).toMatchObject([{ by: "access:ann@shop.example" }]);
});

test("a page of another site cannot change anything with a person's session", async () => {
  const world = await start();
  const drain = (headers: Record<string, string>) =>
    callAs(world, { email: "ann@shop.example" }, "/v1/regions/weur/drain", { method: "POST", headers });
  for (const [name, value] of [
    ["sec-fetch-site", "cross-site"],
    ["sec-fetch-site", "same-site"],
    ["origin", "https://evil.example"],
    ["origin", "null"],
  ] as const) {
    expect(await drain({ [name]: value })).toEqual({ status: 403, code: "cross-site" });
  }
  expect((await drain({ "sec-fetch-site": "same-origin", origin: "http://control.test" })).status).toBe(200);
  expect((await drain({})).status).toBe(200);
});

test("while the keys cannot be fetched, the response calls for a retry and not for another token", async () => {
  const world = await Deployment.start({ config, checkToken: async () => ({ kind: "no-keys" }) });
  const { status, headers } = await world.request("/v1/top", { headers: { "cf-access-jwt-assertion": "a.b.c" } });
  expect([status, headers.get("retry-after"), headers.get("www-authenticate")]).toEqual([503, "1", null]);
});

test("without its configuration, an assertion is worth nothing", async () => {
  const world = await Deployment.start();
  expect(await callAs(world, { email: "ann@shop.example" })).toEqual({ status: 401, code: "token-missing" });
});
