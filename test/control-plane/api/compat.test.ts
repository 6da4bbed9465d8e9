// Other CDNs' purge calls: the resulting purges, and the responses to invalid requests. test/scenario/compat.test.ts
// runs the official clients against a whole CDN.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { sha256 } from "../../../config/runtime/digest.worker.ts";
import { API_REQUEST_BURST } from "../../../control-plane/api/access/admission.worker.ts";
import { API_BODY_BYTES } from "../../../control-plane/api/body.worker.ts";
import type { Scope } from "../../../control-plane/purge/event.ts";
import { Deployment, TOKENS } from "./deployment.ts";

type As = keyof typeof TOKENS;
interface Envelope {
  readonly success: boolean;
  readonly errors: readonly { readonly code: number; readonly message: string; readonly source?: object }[];
  readonly messages: readonly { readonly message: string }[];
  readonly result: { readonly id: string; readonly state: string } | null;
}

async function cloudflare(
  world: Deployment,
  body: unknown,
  {
    as = "purge",
    headers = {},
    call = "purge_cache",
  }: { as?: As; headers?: Record<string, string>; call?: string } = {},
): Promise<{ readonly status: number; readonly payload: Envelope; readonly response: Response }> {
  const response = await world.request(`/client/v4/zones/023e105f4ecef8ad9ca31a8372d0c353/${call}`, {
    as,
    method: "POST",
    headers: { "content-type": "application/json", ...headers },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  return { status: response.status, payload: (await response.json()) as Envelope, response };
}

async function fastly(
  world: Deployment,
  path: string,
  {
    token = TOKENS.purge,
    headers = {},
    method = "POST",
    body,
  }: Partial<Record<"token" | "method" | "body", string>> & {
    headers?: Record<string, string>;
  } = {},
): Promise<{ readonly status: number; readonly payload: Record<string, string>; readonly response: Response }> {
  const response = await world.request(path, {
    method,
    headers: { ...(token === "" ? {} : { "fastly-key": token }), ...headers },
    ...(body === undefined ? {} : { body }),
  });
  return { status: response.status, payload: (await response.json()) as Record<string, string>, response };
}

const sentPurge = (world: Deployment): { scopes: readonly Scope[]; severity: string } | undefined => {
  const command = world.hub("weur").commands[0];
  return command && { scopes: command.scopes, severity: command.severity };
};
const noPurgeSent = (world: Deployment): boolean => [...world.hubs.values()].every((hub) => hub.commands.length === 0);

const tag = (text: string): Scope => ({ kind: "tag", tag: text });

describe("Cloudflare's purge_cache", () => {
  const url = (text: string): Scope => ({ kind: "url", url: text });
  const prefix = (text: string): Scope => ({ kind: "prefix", prefix: text });

  test.each<[string, object, readonly Scope[]]>([
    ["files", { files: ["https://shop.example/a?v=1"] }, [url("https://shop.example/a?v=1")]],
    [
      "files with headers, which choose one variant there and none here",
      { files: [{ url: "http://shop.example/a", headers: { "CF-Device-Type": "mobile" } }, "http://shop.example/b"] },
      [url("http://shop.example/a"), url("http://shop.example/b")],
    ],
    ["tags", { tags: ["a", "b"] }, [tag("a"), tag("b")]],
    ["prefixes, which stand for both schemes", { prefixes: ["shop.example/foo"] }, [prefix("//shop.example/foo")]],
    ["a prefix that is a host alone", { prefixes: ["shop.example"] }, [prefix("//shop.example/")]],
    [
      "a prefix that has a scheme after all",
      { prefixes: ["https://shop.example/a"] },
      [prefix("https://shop.example/a")],
    ],
    ["hosts", { hosts: ["shop.example"] }, [{ kind: "host", host: "shop.example" }]],
    ["everything", { purge_everything: true }, [{ kind: "everything" }]],
    ["lists together", { tags: ["a"], hosts: ["h.example"] }, [tag("a"), { kind: "host", host: "h.example" }]],
  ])("accepts %s", async (_what, body, scopes) => {
    const world = await Deployment.start();
    world.meter("weur").ledger.noteTags();
    const { status, payload, response } = await cloudflare(world, body);
    expect([status, payload]).toEqual([
      200,
      { success: true, errors: [], messages: [], result: { id: "weur.abcd12.1", state: "accepted" } },
    ]);
    expect(response.headers.get("location")).toBe("/v1/purges/weur.abcd12.1");
    const { scopes: got, severity } = sentPurge(world) ?? {};
    expect([severity, new Set(got)]).toEqual(["hard", new Set(scopes)]);
  });

  test("has a receipt that the control API shows too", async () => {
    const world = await Deployment.start();
    const { payload } = await cloudflare(world, { tags: ["a"] });
    const receipt = await world.request(`/v1/purges/${payload.result?.id}`, { as: "read" });
    expect(await receipt.json()).toMatchObject({ id: payload.result?.id, by: "purge", scopes: { tags: ["a"] } });
  });

  test("is soft as invalidate_cache", async () => {
    const world = await Deployment.start();
    await cloudflare(world, { tags: ["a"] }, { call: "invalidate_cache" });
    expect(sentPurge(world)?.severity).toBe("soft");
  });

  test.each<[string, unknown, number, number, object | undefined]>([
    ["no JSON", "{", 400, 6007, undefined],
    ["nothing to purge", {}, 400, 1012, undefined],
    ["nothing but a false", { purge_everything: false }, 400, 1012, undefined],
    ["an empty list", { files: [] }, 400, 1012, undefined],
    ["a text in place of a list", { files: "https://a.example/" }, 400, 400, { pointer: "/files" }],
    ["a path for a URL", { files: ["https://a.example/", "/b"] }, 400, 400, { pointer: "/files/1" }],
    [
      "a file without its URL",
      { files: [{ headers: {} }] },
      400,
      400,
      { pointer: expect.stringContaining("/files/0") },
    ],
    ["a prefix with a query", { prefixes: ["a.example/b?c"] }, 400, 400, { pointer: "/prefixes/0" }],
    ["a misspelt member", { tag: ["a"], hosts: ["a.example"] }, 400, 400, { pointer: "/tag" }],
    ["everything and more", { purge_everything: true, tags: ["a"] }, 400, 400, { pointer: "/purge_everything" }],
    ["too many scopes", { tags: new Array(LIMITS.purgeScopes + 1).fill("a") }, 413, 413, undefined],
  ])("refuses %s in its envelope, and purges nothing", async (_what, body, status, code, source) => {
    const world = await Deployment.start();
    const got = await cloudflare(world, body);
    expect([got.status, got.payload.success, got.payload.result]).toEqual([status, false, null]);
    const [first] = got.payload.errors;
    expect(first?.code).toBe(code);
    expect(first?.message).not.toBe("");
    if (code !== 1012) expect(first?.source).toEqual(source);
    expect(noPurgeSent(world)).toBe(true);
  });

  test.each<[string, As | undefined, Record<string, string>, number, number, RegExp]>([
    ["no token", undefined, {}, 401, 10000, /Bearer/],
    ["an unknown token", undefined, { authorization: "Bearer nobody" }, 401, 10000, /not one of this deployment's/],
    ["an account's key", undefined, { "x-auth-key": "k", "x-auth-email": "a@b.example" }, 401, 10000, /X-Auth-Key/],
    ["a token without the scope", "read", {}, 403, 9109, /purge/],
    ["a token of other hosts", "shop", {}, 403, 9109, /limited to/],
    ["an unknown state to wait for", "purge", { "meridian-wait": "done" }, 400, 6003, /Meridian-Wait/],
    ["a form", "purge", { "content-type": "application/x-www-form-urlencoded" }, 415, 415, /Content-Type/],
  ])("refuses %s", async (_what, as, headers, status, code, message) => {
    const world = await Deployment.start();
    const response = await world.request("/client/v4/zones/z/purge_cache", {
      ...(as === undefined ? {} : { as }),
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify({ files: ["https://other.example/"] }),
    });
    const payload = (await response.json()) as Envelope;
    expect([response.status, payload.success, payload.errors[0]?.code]).toEqual([status, false, code]);
    expect(payload.errors[0]?.message).toMatch(message);
    expect(noPurgeSent(world)).toBe(true);
  });

  test("refuses a body beyond the control API's limit", async () => {
    const world = await Deployment.start();
    const got = await cloudflare(world, { tags: ["a".repeat(API_BODY_BYTES)] });
    expect([got.status, got.payload.success]).toEqual([413, false]);
  });

  test("shares the control API's rate limit, and returns Retry-After", async () => {
    const world = await Deployment.start();
    for (let index = 0; index < API_REQUEST_BURST; index++) await world.request("/v1/purges", { as: "purge" });
    const { status, payload, response } = await cloudflare(world, { tags: ["a"] });
    expect([status, payload.errors[0]?.code, response.headers.get("retry-after")]).toEqual([429, 1134, "1"]);
  });

  test("is not a success if no hub accepts it", async () => {
    const world = await Deployment.start();
    for (const hub of world.hubs.values()) hub.mood = "down";
    const { status, payload } = await cloudflare(world, { tags: ["a"] });
    expect([status, payload.success, payload.result]).toEqual([503, false, null]);
  });

  test("waits only on request, and reports if the state is not reached", async () => {
    const world = await Deployment.start();
    const waiting = await cloudflare(world, { tags: ["a"] }, { headers: { "meridian-wait": "applied" } });
    expect(world.hub("weur").commands[0]?.wait).toBe("applied");
    expect([waiting.status, waiting.payload.result?.state]).toEqual([202, "accepted"]);
    expect(waiting.payload.messages[0]?.message).toContain("/v1/purges/weur.abcd12.1");
    world.hub("weur").state = "applied";
    world.meter("weur").ledger.noteTags();
    const reached = await cloudflare(world, { tags: ["a"] }, { headers: { "meridian-wait": "Applied" } });
    expect([reached.status, reached.payload.result?.state, reached.payload.messages]).toEqual([200, "applied", []]);
  });

  test("responds to other calls and methods in its envelope", async () => {
    const world = await Deployment.start();
    for (const [method, path, status, code] of [
      ["GET", "/client/v4/zones/z/settings", 404, 7003],
      ["POST", "/client/v4/zones/z/environments/e/purge_cache", 404, 7003],
      ["PUT", "/client/v4/zones/z/purge_cache", 405, 7001],
    ] as const) {
      const response = await world.request(path, { method, as: "admin" });
      const payload = (await response.json()) as Envelope;
      expect([path, response.status, payload.success, payload.errors[0]?.code]).toEqual([path, status, false, code]);
    }
  });
});

describe("Fastly's calls", () => {
  const json = { "content-type": "application/json" };
  const ok = { status: "ok", id: "weur.abcd12.1" };
  const idByKey = { a: ok.id, b: ok.id };

  test.each<[string, Parameters<typeof fastly>[2], readonly Scope[], object]>([
    ["/service/SU1Z/purge/product-7", {}, [tag("product-7")], ok],
    ["/service/SU1Z/purge/a%2Fb", {}, [tag("a/b")], ok],
    ["/service/SU1Z/purge/a/b:c", {}, [tag("a/b:c")], ok],
    ["/service/SU1Z/purge", { headers: json, body: '{"surrogate_keys":["a","b","a"]}' }, [tag("a"), tag("b")], idByKey],
    ["/service/SU1Z/purge", { headers: { "surrogate-key": "a  b" } }, [tag("a"), tag("b")], idByKey],
    // A POST without a body arrives like this: with zero bytes and no type.
    ["/service/SU1Z/purge", { headers: { "surrogate-key": "a b" }, body: "" }, [tag("a"), tag("b")], idByKey],
    ["/service/SU1Z/purge_all", {}, [{ kind: "everything" }], ok],
    ["/purge/shop.example/a?v=2", {}, [{ kind: "url", url: "//shop.example/a?v=2" }], ok],
    ["/purge/https://shop.example/a%20b", { method: "PURGE" }, [{ kind: "url", url: "//shop.example/a%20b" }], ok],
  ])("%s %o", async (path, options, scopes, expectedPayload) => {
    const world = await Deployment.start();
    const got = await fastly(world, path, options);
    expect([got.status, got.payload]).toEqual([200, expectedPayload]);
    expect(got.response.headers.get("location")).toBe("/v1/purges/weur.abcd12.1");
    expect(sentPurge(world)).toEqual({ scopes, severity: "hard" });
  });

  test("are soft with Fastly-Soft-Purge, except a purge of everything", async () => {
    for (const [path, severity] of [
      ["/service/s/purge/a", "soft"],
      ["/purge/shop.example/", "soft"],
      ["/service/s/purge_all", "hard"],
    ] as const) {
      const world = await Deployment.start();
      await fastly(world, path, { headers: { "fastly-soft-purge": "1" } });
      expect([path, sentPurge(world)?.severity]).toEqual([path, severity]);
    }
  });

  test.each<[string, string, Parameters<typeof fastly>[2], number, string, RegExp]>([
    ["without a token", "/service/s/purge_all", { token: "" }, 401, "token-missing", /Fastly-Key/],
    ["with an unknown token", "/service/s/purge_all", { token: "x" }, 401, "token-unknown", /token/],
    ["without the scope", "/service/s/purge_all", { token: TOKENS.read }, 403, "scope-missing", /purge/],
    ["beyond the token's hosts", "/purge/other.example/", { token: TOKENS.shop }, 403, "host-not-allowed", /limited/],
    ["with a body that is no JSON", "/service/s/purge", { headers: json, body: "{" }, 400, "malformed-body", /JSON/],
    [
      "with another body",
      "/service/s/purge",
      { headers: json, body: '{"keys":[]}' },
      400,
      "invalid-body",
      /surrogate_keys/,
    ],
    ["without a key", "/service/s/purge", {}, 400, "invalid-body", /Surrogate-Key/],
    [
      "with a body of another type",
      "/service/s/purge",
      { headers: { "surrogate-key": "a" }, body: '{"surrogate_keys":["b"]}' },
      415,
      "unsupported-media-type",
      /Content-Type/,
    ],
    [
      "with a key that cannot be",
      "/service/s/purge",
      { headers: json, body: '{"surrogate_keys":["a","b c"]}' },
      400,
      "invalid-body",
      /^surrogate key 1: /,
    ],
    ["of no URL", "/purge/", {}, 400, "invalid-body", /URL/],
    [
      "with an unknown wait",
      "/service/s/purge_all",
      { headers: { "meridian-wait": "x" } },
      400,
      "malformed-field",
      /Wait/,
    ],
    ["by another method", "/purge/shop.example/", { method: "DELETE" }, 405, "method-not-allowed", /PURGE/],
    ["of another kind", "/service/s/version", {}, 404, "not-found", /purge/],
  ])("%s are refused in its format, and purge nothing", async (_what, path, options, status, code, detail) => {
    const world = await Deployment.start();
    const got = await fastly(world, path, options);
    expect([got.status, got.payload.code]).toEqual([status, code]);
    expect(got.payload.msg).not.toBe("");
    expect(got.payload.detail).toMatch(detail);
    expect(noPurgeSent(world)).toBe(true);
  });

  test("wait on request, and are not ok before", async () => {
    const world = await Deployment.start();
    const headers = { "meridian-wait": "applied" };
    const waiting = await fastly(world, "/service/s/purge_all", { headers });
    expect([waiting.status, waiting.payload.status]).toEqual([202, "accepted"]);
    world.hub("weur").state = "applied";
    const reached = await fastly(world, "/service/s/purge_all", { headers });
    expect([reached.status, reached.payload.status]).toEqual([200, "ok"]);
  });

  test("are not ok if no hub accepts them", async () => {
    const world = await Deployment.start();
    for (const hub of world.hubs.values()) hub.mood = "down";
    const { status, payload } = await fastly(world, "/service/s/purge/a");
    expect([status, payload.code, payload.status]).toEqual([503, "hub-unreachable", undefined]);
  });
});

describe("the calls of a WordPress plugin, in its order:", () => {
  test("Fastly's client requests the service's name, and then sends keys in a header with an empty form", async () => {
    const world = await Deployment.start();
    const service = await fastly(world, "/service/s1", { method: "GET" });
    expect([service.status, service.payload]).toEqual([200, { id: "s1", name: "Meridian" }]);
    const headers = {
      "surrogate-key": "p-1",
      "fastly-soft-purge": "1",
      "content-type": "application/x-www-form-urlencoded",
    };
    expect((await fastly(world, "/service/s1/purge", { headers, body: "" })).status).toBe(200);
    expect(sentPurge(world)).toEqual({ scopes: [{ kind: "tag", tag: "p-1" }], severity: "soft" });
  });

  test("Cloudflare's looks up the zone by its name, and then sends DELETE", async () => {
    const world = await Deployment.start();
    const zones = async (query: string) => {
      const response = await world.request(`/client/v4/zones${query}`, { as: "shop" });
      return ((await response.json()) as { result: { id: string; name: string }[] }).result;
    };
    const zone = (await zones("/?name=shop.example")).find(({ name }) => name === "shop.example");
    expect(await zones("?name=shop.example&page=2")).toEqual([]);
    const response = await world.request(`/client/v4/zones/${zone?.id}/purge_cache`, {
      as: "shop",
      method: "DELETE",
      headers: { "content-type": "application/json" },
      body: '{"files":["https:\\/\\/shop.example\\/"]}',
    });
    expect([zone?.id, response.status]).toEqual([expect.stringMatching(/^[0-9a-f]{32}$/), 200]);
    expect(sentPurge(world)?.scopes).toEqual([{ kind: "url", url: "https://shop.example/" }]);
  });

  test.each(["/service/s1", "/client/v4/zones?name=a"])("%s fails for a token that cannot purge", async (path) => {
    const world = await Deployment.start();
    const statuses = [{}, { bearer: "unknown" }, { as: "read" } as const].map(
      async (who) => (await world.request(path, who)).status,
    );
    expect(await Promise.all(statuses)).toEqual([401, 401, 403]);
  });
});

describe("a token that is limited to a prefix with a scheme", () => {
  const start = async (prefix = "https://a.example/news") =>
    Deployment.start({
      tokens: [{ name: "news", sha256: await sha256(TOKENS.purge), scopes: ["purge"], prefixes: [prefix] }],
    });

  test("purges that scheme with Cloudflare's prefixes", async () => {
    const world = await start();
    expect((await cloudflare(world, { prefixes: ["a.example/news/2026"] })).status).toBe(200);
    expect(sentPurge(world)?.scopes).toEqual([{ kind: "prefix", prefix: "https://a.example/news/2026" }]);
  });

  test.each([
    ["https://a.example/news", "https://a.example/news/1"],
    ["http://a.example/news", "http://a.example/news/1"],
    ["//a.example/news", "//a.example/news/1"],
  ])("%s purges %s with Fastly's URL", async (prefix, url) => {
    const world = await start(prefix);
    expect((await fastly(world, "/purge/a.example/news/1")).status).toBe(200);
    expect(sentPurge(world)?.scopes).toEqual([{ kind: "url", url }]);
  });

  test("gains nothing outside it, nor the other scheme, nor anything in Meridian's own call", async () => {
    const world = await start();
    const refused = [
      await fastly(world, "/purge/a.example/newsletter"),
      await cloudflare(world, { prefixes: ["a.example/news/1", "a.example/"] }),
      await cloudflare(world, { files: ["http://a.example/news/1"] }),
      await world.purge({ urls: ["//a.example/news/1"] }),
    ];
    expect(refused.map(({ status }) => status)).toEqual([403, 403, 403, 403]);
    expect(noPurgeSent(world)).toBe(true);
  });
});
