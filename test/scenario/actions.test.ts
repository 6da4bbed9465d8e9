// The actions of routes in a running CDN of two regions, in front of the example shop: as clients see them, and what
// the origin sees of them. Clients at other addresses are connections from other addresses of this machine's loopback.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { Agent, request, WebSocket } from "undici";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { defineConfig } from "../../config/schema/schema.ts";
import { register as registerSign } from "../../control-plane/cli/commands/sign.node.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import {
  cacheStatusOf,
  HIT,
  opaqueTagOf,
  type ReceivedResponse,
  type Running,
  startCdn,
  type VisitInit,
} from "../fixtures/cluster.node.ts";
import { serve, temporaryFolder } from "../fixtures/scoped.node.ts";

const KEY = "SCENARIO_URL_KEY";
const { publicKey, privateKey } = await generateKeyPair("ES256", { extractable: true });
const keySet = JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), kid: "1", alg: "ES256" }] });
/** An identity provider: it publishes its key, and signs tokens for the site `shop`. */
const provider = await serve((_, response) => response.end(keySet));
const ISSUER = { issuer: "https://login.example", audience: "shop", keys: `${provider.url}/jwks.json` };
const tokenFor = (claims: Record<string, unknown>): Promise<string> =>
  new SignJWT({ iss: ISSUER.issuer, aud: ISSUER.audience, ...claims })
    .setProtectedHeader({ alg: "ES256", kid: "1" })
    .setExpirationTime("5m")
    .sign(privateKey);
const PAGES = [{ statuses: [403, 404, 429, "5xx" as const], body: "<h1>Our own {{status}}</h1><p>{{request-id}}</p>" }];
// The rewrites give guarded pages second paths, so most routes are marked as exceptions.
const input = defineConfig({
  origins: { shop: { url: "http://127.0.0.1:8799", shield: "enam" } },
  regions: { enam: {}, weur: {} },
  telemetry: {
    requestLog: { to: "https://logs.example/", fields: ["path", "status", "region", "route", "userAgent"] },
  },
  routes: [
    {
      name: "guarded",
      match: { paths: ["/products/1*"] },
      origin: "shop",
      actions: { access: { deny: { countries: ["KP"], addresses: ["127.0.0.2"] } }, jwt: false, errorPages: PAGES },
    },
    {
      name: "talk",
      match: { paths: ["/talk/*"] },
      origin: "shop",
      mode: "bypass",
      websocket: true,
      actions: {
        access: { deny: { addresses: ["127.0.0.2"] } },
        jwt: false,
        rewrite: [{ from: "/talk/*", to: "/ws" }],
      },
    },
    {
      name: "limited",
      match: { paths: ["/products/2*"] },
      origin: "shop",
      actions: { rateLimit: { requests: 3, perSeconds: 600 }, jwt: false },
    },
    {
      name: "signed",
      match: { paths: ["/files/*", "/images/*"] },
      origin: "shop",
      actions: { signed: { keys: { now: KEY, lost: "SCENARIO_KEY_THAT_IS_NOT_SET" } } },
    },
    {
      name: "api",
      match: { paths: ["/api/*"] },
      origin: "shop",
      actions: {
        access: false,
        jwt: false,
        rewrite: [{ from: "/api/*", to: "/products/*" }],
        cors: { origins: ["https://app.example"], methods: ["GET", "PUT"], credentials: true },
      },
    },
    {
      name: "staff",
      match: { paths: ["/staff/*"] },
      origin: "shop",
      actions: {
        jwt: { ...ISSUER, claims: { role: ["staff"] } },
        access: false,
        rewrite: [{ from: "/staff/*", to: "/*" }],
      },
    },
    {
      name: "crawlers",
      match: { when: { fields: { "User-Agent": ["*GPTBot*"] } } },
      origin: "shop",
      actions: { access: false, jwt: false, redirect: { paths: [{ from: "/products/*", to: "/robots.txt" }] } },
    },
    {
      name: "echo",
      match: { paths: ["/echo*"] },
      origin: "shop",
      key: { country: true, device: true },
      actions: {
        jwt: false,
        request: {
          remove: ["Cookie"],
          set: { "X-Country": { client: "country" }, "X-Site": "shop" },
          add: { "X-Class": { client: "device" } },
        },
        rewrite: [{ from: "/echo/*", to: "/echo" }],
      },
    },
    {
      name: "pages",
      origin: "shop",
      actions: {
        access: false,
        jwt: false,
        redirect: { paths: [{ from: "/product/*", to: "/products/*", status: 301 }] },
        response: { set: { "X-Content-Type-Options": "nosniff" }, remove: ["Cache-Tag", "ETag"] },
        errorPages: PAGES,
      },
    },
  ],
});

let cdn: Running;
const stateFolder = temporaryFolder();
const elsewhere = new Agent({ localAddress: "127.0.0.2" });
beforeAll(async () => {
  process.env[KEY] = "a secret of the scenario";
  cdn = await startCdn({ input, stateFolder });
});
afterAll(async () => {
  delete process.env[KEY];
  await elsewhere.destroy();
  await cdn?.end();
});

/** Sends a request to the front door from another address. */
async function visitFromElsewhere(path: string, { headers = {} }: VisitInit = {}): Promise<ReceivedResponse> {
  const response = await request(`${cdn.cluster.frontDoor}${path}`, { headers, dispatcher: elsewhere });
  return { status: response.statusCode, headers: response.headers, text: await response.body.text() };
}

/** The URL that `meridian sign` prints for a path of the front door. */
async function sign(path: string, ...args: string[]): Promise<string> {
  const { frontDoor } = cdn.cluster;
  const words = ["sign", `${frontDoor}${path}`, "--key", "now", "--secret-name", KEY, "--expires", "1h", ...args];
  const { out } = await runCommand(registerSign, words, { environment: { [KEY]: process.env[KEY] ?? "" } });
  return out.replace(frontDoor, "");
}

/** The code in a browser's page, or in a problem document. */
const codeOf = ({ text }: ReceivedResponse): unknown =>
  /<code>(.*?)</.exec(text)?.[1] ?? (JSON.parse(text) as { code?: string }).code;

describe("tokens of an identity provider", () => {
  test("are checked at the edge, and all who have a right one share a stored response", async () => {
    const visit = async (path: string, claims?: Record<string, unknown>) =>
      cdn.prime(path, "DE", claims && { headers: { authorization: `Bearer ${await tokenFor(claims)}` } });
    expect((await visit("/staff/products/6")).headers["www-authenticate"]).toBe("Bearer");
    expect(codeOf(await visit("/staff/products/6", { role: "guest" }))).toBe("token-claims");
    expect((await visit("/staff/products/6", { role: "staff", sub: "ann" })).status).toBe(200);
    expect(cacheStatusOf(await visit("/staff/products/6", { role: "staff", sub: "bob" }))).toContain("hit");
    expect((await visit("/staff/echo", { role: "staff" })).text).not.toContain("authorization");
  });
});

test("conditions on a request's headers choose its route", async () => {
  const crawler = await cdn.visit("/products/5", "DE", { headers: { "user-agent": "Mozilla/5.0 (GPTBot/1.2)" } });
  expect(crawler.headers.location).toMatch(/\/robots.txt$/);
  expect((await cdn.visit("/products/5", "DE")).status).toBe(200);
});

test("every request is in the request log, which the local run writes to a file", async () => {
  await cdn.visit("/products/5?log=1", "DE", { headers: { "user-agent": "logged/1" } });
  await cdn.request(`${cdn.cluster.frontDoor}/product/5?log=2`, { headers: { "meridian-from": "DE" } });
  const logged = async () => {
    const text = await readFile(join(stateFolder, "logs", "requests.ndjson"), "utf8").catch(() => "");
    const lines = text.split("\n").filter((line) => line.includes("log="));
    return lines.map((line) => JSON.parse(line));
  };
  await expect.poll(logged, { interval: 250 }).toEqual([
    { path: "/products/5?log=1", status: 200, region: "weur", route: "pages", userAgent: "logged/1" },
    { path: "/product/5?log=2", status: 301, region: "weur", route: "pages" },
  ]);
});

test("an explanation says what the edge serves by itself, and counts for no client", async () => {
  const explain = async (path: string, from: string) => {
    const url = encodeURIComponent(`${cdn.cluster.frontDoor}${path}`);
    return (await cdn.api(`/v1/explain?url=${url}&from=${from}&live=true`)).json;
  };
  const refused = { edgeAnswer: { status: 403, reason: "country-denied" }, live: [{ next: { outcome: "edge" } }, {}] };
  expect(await explain("/products/1", "KP")).toMatchObject(refused);
  expect(await explain("/products/1", "127.0.0.2")).toMatchObject({ edgeAnswer: { reason: "address-denied" } });
  expect(await explain("/products/1", "DE")).not.toHaveProperty("edgeAnswer");
  expect(await explain("/product/9", "DE")).toMatchObject({ edgeAnswer: { status: 301, reason: "redirect" } });
  // One more than the route allows.
  for (let time = 0; time < 4; time += 1) expect(await explain("/products/21", "DE")).not.toHaveProperty("edgeAnswer");
  // A valid signature is no part of the key.
  const signed = await explain(await sign("/files/a"), "DE");
  expect(signed).not.toHaveProperty("edgeAnswer");
  expect(signed).toHaveProperty("key", expect.stringMatching(/\/files\/a$/));
});

test.each([
  [
    "a refusal",
    "/products/1",
    "KP",
    "GET",
    { status: 403, outcome: "refused", cause: "the visitor's country is denied" },
  ],
  ["a redirect", "/product/3", "DE", "GET", { status: 301, cause: "the route redirects it" }],
  ["an origin's error", "/fail?status=500", "DE", "POST", { status: 500, cause: expect.stringContaining("5xx") }],
  ["a failed POST", "/fail?how=reset", "DE", "POST", { status: 502, cause: expect.stringContaining("the origin") }],
] as const)(
  "%s is explained by its request id, although no shard took part",
  async (_, path, from, method, expected) => {
    const { headers } = await cdn.visit(path, from, { method });
    // An uncached request's query is never stored.
    const url = expect.stringContaining(path.replace(/\?.*/, "?…"));
    await expect
      .poll(async () => (await cdn.api(`/v1/requests/${headers["meridian-request-id"]}`)).json)
      .toMatchObject({ method, url, responses: [{ tier: "edge", ...expected }] });
  },
);

describe("access", () => {
  test("a client's country and address decide, and others are served from the same entry", async () => {
    expect((await cdn.visit("/products/1", "DE")).status).toBe(200);
    expect((await cdn.visit("/products/1", "KP")).status).toBe(403);
    const denied = await visitFromElsewhere("/products/1", { headers: { accept: "application/json" } });
    expect([denied.status, codeOf(denied)]).toEqual([403, "address-denied"]);
    expect(denied.headers["proxy-status"]).toBe("meridian;error=http_request_denied");
    expect((await visitFromElsewhere("/products/3")).status).toBe(200);
  });

  test("a WebSocket follows the same rules, and reaches the rewritten path", async () => {
    const opens = (dispatcher?: Agent) =>
      new Promise<boolean>((resolve) => {
        const url = `${cdn.cluster.frontDoor.replace("http", "ws")}/talk/room`;
        const socket = new WebSocket(url, dispatcher === undefined ? [] : { dispatcher });
        socket.onopen = () => {
          socket.close();
          resolve(true);
        };
        socket.onerror = () => resolve(false);
      });
    expect(await opens()).toBe(true);
    expect(await opens(elsewhere)).toBe(false);
  });

  test("a client cannot claim another address", async () => {
    const headers = { "x-forwarded-for": "198.51.100.1", "cf-connecting-ip": "198.51.100.1" };
    expect((await visitFromElsewhere("/products/1", { headers })).status).toBe(403);
  });
});

test("a client above its rate is told when to retry, and others are not limited", async () => {
  const responses: ReceivedResponse[] = [];
  for (let count = 0; count < 4; count += 1) responses.push(await cdn.prime("/products/2", "DE"));
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 429]);
  expect(responses.map(({ headers }) => headers.ratelimit)).toEqual(
    [2, 1, 0, 0].map((left) => expect.stringMatching(new RegExp(`^"client";r=${left};t=\\d+$`))),
  );
  const refused = responses[3] as ReceivedResponse;
  expect(codeOf(refused)).toBe("too-many-requests");
  expect(Number(refused.headers["retry-after"])).toBeGreaterThan(100);
  expect(Number(refused.headers["retry-after"])).toBeLessThanOrEqual(200);
  expect((await visitFromElsewhere("/products/2", { headers: { "meridian-from": "DE" } })).status).toBe(200);
  expect(await cdn.originRequests("/products/2")).toBe(2);
});

test("a redirect needs no origin, and keeps the query", async () => {
  const response = await cdn.visit("/product/7?a=1", "DE");
  expect([response.status, response.headers.location]).toEqual([301, `${cdn.cluster.frontDoor}/products/7?a=1`]);
  expect(response.headers["meridian-request-id"]).toMatch(/^[0-9a-f]{32}$/);
  expect(await cdn.originRequests("/product/7?a=1")).toBe(0);
});

describe("CORS", () => {
  test("a preflight gets its response at the edge", async () => {
    const headers = { origin: "https://app.example", "access-control-request-method": "PUT" };
    const response = await cdn.visit("/api/4", "DE", { method: "OPTIONS", headers });
    expect([response.status, response.text]).toEqual([204, ""]);
    expect(response.headers).toMatchObject({
      "access-control-allow-origin": "https://app.example",
      "access-control-allow-methods": "GET, PUT",
      "access-control-allow-credentials": "true",
    });
    expect(await cdn.originRequests("/products/4")).toBe(0);
  });

  test("sites share an entry, and each gets only its own permission", async () => {
    const visit = (origin: string) => cdn.prime("/api/4", "DE", { headers: { origin } });
    const first = await visit("https://evil.example");
    const second = await visit("https://app.example");
    expect(first.headers["access-control-allow-origin"]).toBeUndefined();
    expect(second.headers["access-control-allow-origin"]).toBe("https://app.example");
    expect([first.headers.vary, second.headers.vary].map((vary) => String(vary).includes("Origin"))).toEqual([
      true,
      true,
    ]);
    expect(cacheStatusOf(second)).toMatch(HIT);
    expect(await cdn.originRequests("/products/4")).toBe(2);
  });
});

describe("signed URLs", () => {
  test("a URL is served only with its own signature", async () => {
    const url = await sign("/images/5.svg");
    expect((await cdn.visit(url, "DE")).status).toBe(200);
    const none = await cdn.visit("/images/5.svg", "DE");
    expect([none.status, codeOf(none)]).toEqual([403, "signature-missing"]);
    expect(codeOf(await cdn.visit(url.replace("5.svg", "6.svg"), "DE"))).toBe("signature-wrong");
    expect(codeOf(await cdn.visit(url.replace("key=now", "key=other"), "DE"))).toBe("signature-key-unknown");
    const lost = await cdn.visit(url.replace("key=now", "key=lost"), "DE");
    expect([lost.status, codeOf(lost)]).toEqual([500, "signing-secret-missing"]);
  });

  test("all signatures share one entry, and the origin sees none", async () => {
    const [one, other] = [await sign("/images/7.svg"), await sign("/images/7.svg", "--prefix")];
    await cdn.prime(one, "DE");
    expect(cacheStatusOf(await cdn.visit(other, "DE"))).toMatch(HIT);
    // The scout and its fill.
    expect(await cdn.originRequests("/images/7.svg")).toBe(2);
  });

  test("a folder is signed once, and its signature may come in a cookie beside others", async () => {
    const cookie = await sign("/images/1.svg", "--prefix", "--cookie");
    const headers = { cookie: `lang=de; meridian-signature=${cookie}` };
    expect((await cdn.visit("/images/8.svg", "DE", { headers })).status).toBe(200);
    expect(codeOf(await cdn.visit("/files/large.bin?mib=1", "DE", { headers }))).toBe("signature-elsewhere");
  });

  test("one bound to an address is refused for another client", async () => {
    const url = await sign("/images/9.svg", "--address", "127.0.0.2");
    expect((await visitFromElsewhere(url)).status).toBe(200);
    expect(codeOf(await cdn.visit(url))).toBe("signature-wrong");
  });

  test("the site is the same under all names of this machine", async () => {
    const url = (await sign("/images/5.svg")).replace(/^/, cdn.cluster.frontDoor).replace("127.0.0.1", "localhost");
    const { hostname, port, pathname, search } = new URL(url);
    const response = await cdn.request(`http://127.0.0.1:${port}${pathname}${search}`, {
      headers: { host: `${hostname}:${port}` },
    });
    expect(response.status).toBe(200);
  });
});

describe("in the origin's request", () => {
  interface Seen {
    readonly target?: string;
    readonly url?: string;
    readonly fields?: unknown;
  }
  const seen = async (path: string, from: string, headers: Record<string, string>) =>
    (await cdn.visit(path, from, { headers })).text;

  test("a path is rewritten after the key, so a purge of the client's URL finds it", async () => {
    const first = await cdn.prime("/api/5", "DE");
    expect(cacheStatusOf(await cdn.visit("/api/5", "DE"))).toMatch(HIT);
    await cdn.request(`${cdn.cluster.origin?.url}/admin/products/5`, { method: "POST" });
    const { status } = await cdn.api("/v1/purges", { urls: [`${cdn.cluster.frontDoor}/api/5`], wait: "applied" });
    expect(status).toBe(200);
    expect(opaqueTagOf(await cdn.visit("/api/5", "DE"))).not.toBe(opaqueTagOf(first));
  });

  test("headers are set from the configuration and from visitor information in the key, and removed ones are never sent", async () => {
    const text = await seen("/echo/a", "JP", {
      cookie: "session=secret",
      "x-site": "forged",
      "x-country": "forged",
      "user-agent": "Googlebot/2.1",
    });
    const echo = JSON.parse(text) as Seen;
    const lower = JSON.stringify(echo).toLowerCase();
    expect(lower).not.toMatch(/secret|forged|session/);
    for (const expected of ["x-site", "shop", "x-country", "jp", "x-class", "bot", "meridian-device"]) {
      expect(lower).toContain(`"${expected}"`);
    }
    expect(lower).not.toContain("/echo/a");
  });
});

describe("in the response", () => {
  test("a stored response gets the route's headers, and keeps those that explain it", async () => {
    await cdn.prime("/products/8", "DE");
    const hit = await cdn.visit("/products/8", "DE");
    expect(cacheStatusOf(hit)).toMatch(HIT);
    expect(hit.headers["x-content-type-options"]).toBe("nosniff");
    expect(hit.headers.etag).toBeUndefined();
    expect(hit.headers.via).toBe("1.1 meridian");
  });

  test("an origin's error gets the route's page, stored or not, and keeps its status", async () => {
    const first = await cdn.prime("/products/9999", "DE");
    const second = await cdn.visit("/products/9999", "DE");
    for (const response of [first, second]) {
      expect(response.status).toBe(404);
      expect(response.text).toBe(`<h1>Our own 404</h1><p>${response.headers["meridian-request-id"]}</p>`);
      expect(response.headers["content-type"]).toBe("text/html; charset=utf-8");
    }
    expect(cacheStatusOf(second)).toMatch(HIT);
    expect(await cdn.originRequests("/products/9999")).toBe(2);
    expect((await cdn.visit("/products/9999", "DE", { method: "HEAD" })).status).toBe(404);
  });

  test("our own error gets it too, with Proxy-Status, and clients that request JSON get the problem document", async () => {
    const page = await cdn.visit("/fail?how=reset", "DE");
    expect([page.status, page.text]).toEqual([502, expect.stringContaining("Our own 502")]);
    expect(page.headers["proxy-status"]).toMatch(/^meridian;error=/);
    expect(page.headers["cache-control"]).toBe("no-store");
    const problem = await cdn.visit("/fail?how=reset", "DE", { headers: { accept: "application/json" } });
    expect([problem.status, codeOf(problem)]).toEqual([502, expect.stringMatching(/^origin-/)]);
    expect(problem.headers["x-content-type-options"]).toBe("nosniff");
  });
});
