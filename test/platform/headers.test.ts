// The headers that the platform rewrites and adds: Accept-Encoding, its own cookies, and the client's address.

import type { IncomingMessage, ServerResponse } from "node:http";
import { gunzipSync, gzipSync, zstdDecompressSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { STRANGER_ADDRESS } from "../../edge/request/forwarded.ts";
import { addressOf } from "./fixture/places.ts";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const site = useSite({
  routes: [
    { name: "direct", origin: "site", match: { paths: ["/direct/*"] }, mode: "bypass" },
    { name: "bound", origin: "site", match: { paths: ["/bound/*"] }, mode: "bypass", residency: ["weur"] },
    { name: "always", origin: "site", match: { paths: ["/always/*"] }, storeSetCookie: "always" },
    { name: "trusting", origin: "site", match: { paths: ["/trusting/*"] }, storePersonal: "explicit" },
    { name: "whole", origin: "site", match: { paths: ["/whole/*"] }, forward: "all" },
  ],
});

const TEXT = Array.from({ length: 2_000 }, (_, line) => `line ${line}\n`).join("");

/** Serves `TEXT` and ranges of it. `negotiates`: the origin has a gzip copy. */
const file =
  (manner: "plain" | "negotiates", responseHeaders: Record<string, string> = {}) =>
  ({ headers }: IncomingMessage, response: ServerResponse): void => {
    const isPacked = manner === "negotiates" && /gzip/.test(`${headers["accept-encoding"]}`);
    const whole = isPacked ? gzipSync(TEXT) : Buffer.from(TEXT);
    const [first, last] = /^bytes=(\d+)-(\d+)$/.exec(`${headers.range}`)?.slice(1).map(Number) ?? [];
    const body = last === undefined ? whole : whole.subarray(first, last + 1);
    response.writeHead(last === undefined ? 200 : 206, {
      ...CACHEABLE,
      etag: isPacked ? '"packed"' : '"plain"',
      "content-length": body.byteLength,
      ...(manner === "negotiates" && { vary: "Accept-Encoding" }),
      ...(isPacked && { "content-encoding": "gzip" }),
      ...(last !== undefined && { "content-range": `bytes ${first}-${last}/${whole.byteLength}` }),
      ...responseHeaders,
    });
    response.end(body);
  };

describe.each([
  ["rewrites", true],
  ["leaves", false],
])("if the platform %s Accept-Encoding", (name, acceptEncoding) => {
  // The origin sees what the script sends. origin-encodings.test.ts has the platform's own choice.
  beforeAll(() => site.platform.set({ rules: { acceptEncoding, originEncodings: false } }));
  afterAll(() => site.platform.set({ rules: { originEncodings: true } }));

  test.each([
    ["", "plain"],
    ["", "negotiates"],
    ["/direct", "negotiates"],
    ["/bound", "negotiates"],
  ] as const)(
    "a client without encodings gets plain ranges and lengths (%s/, the origin: %s)",
    async (route, manner) => {
      const path = `${route}/${name}-${manner}.csv`;
      site.serve(path, file(manner));
      await site.platform[route === "" ? "store" : "fetch"](path, { headers: { "accept-encoding": "gzip, br" } });
      for (const headers of [{ "accept-encoding": "identity" }, {}]) {
        const part = await site.platform.fetch(path, { headers: { ...headers, range: "bytes=100-199" } });
        expect([part.status, part.headers["content-range"]]).toEqual([206, `bytes 100-199/${TEXT.length}`]);
        expect(part.text).toBe(TEXT.slice(100, 200));
        const head = await site.platform.fetch(path, { headers, method: "HEAD" });
        expect([head.headers["content-encoding"], head.headers["content-length"]]).toEqual([
          undefined,
          `${TEXT.length}`,
        ]);
      }
    },
  );

  test.each([
    ["gzip", gunzipSync],
    ["zstd", zstdDecompressSync],
  ])("a client that accepts only %s gets it", async (encoding, decode) => {
    const path = `/${name}-${encoding}.csv`;
    site.serve(path, file("plain"));
    const options = { headers: { "accept-encoding": encoding } };
    await site.platform.store(path, options);
    const { headers, body } = await site.platform.fetch(path, options);
    expect(headers["content-encoding"]).toBe(encoding);
    expect(decode(body).toString()).toBe(TEXT);
  });

  test("a response that the platform must not convert is in an encoding that the client accepts", async () => {
    const path = `/${name}-untouched.csv`;
    site.serve(path, file("negotiates", { "cache-control": "max-age=3600, no-transform" }));
    for (const _ of ["scout", "shared"]) expect((await site.platform.fetch(path)).text).toBe(TEXT);
  });

  test("the origin gets the client's own value with a request that no cache serves", async () => {
    const requests = site.serve("/form", (_, response) => response.end());
    for (const headers of [{ "accept-encoding": "deflate" }, { "accept-encoding": "gzip, br, zstd" }, {}])
      await site.platform.fetch("/form", { method: "POST", body: "a=1", headers });
    expect(requests.map((headers) => headers["accept-encoding"])).toEqual(["deflate", "gzip, br, zstd", undefined]);
  });
});

describe("the platform's cookies", () => {
  const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
  const cookiesOf = (visitor: number): string =>
    ["__cf_bm", "cf_clearance", "_cfuvid", "__cflb", "cf_ob_info", "cf_use_ob"]
      .map((name) => `${name}=${visitor}`)
      .join("; ");

  test.each(["", "/always", "/trusting", "/whole"])(
    "neither keep a page out of the cache nor reach a second visitor (%s/)",
    async (route) => {
      const path = `${route}/page`;
      const requests = site.serve(path, (_, response) =>
        response.writeHead(200, { ...CACHEABLE, vary: "Cookie" }).end(),
      );
      const visit = (visitor: number) =>
        site.platform.fetch(path, { from: "enam", headers: { ...BROWSER, cookie: cookiesOf(visitor) } });
      // The first visitor is new, so the origin's side of the platform sets a cookie for the scout as well.
      await site.platform.fetch(path, { from: "enam", headers: BROWSER });
      await visit(1);
      for (const visitor of [2, 3, 4]) {
        const { headers } = await visit(visitor);
        expect(headers["cache-status"]).toMatch(/;hit/);
        expect(headers["set-cookie"]).toBeUndefined();
      }
      const { headers } = await site.platform.fetch(path, { from: "enam", headers: BROWSER });
      expect(headers["set-cookie"]).toEqual([expect.stringMatching(/^__cf_bm=door\./)]);
      expect(requests.length).toBeLessThanOrEqual(2);
    },
  );

  test("do not hide a cookie of the site, even one with a similar name", async () => {
    let visitors = 0;
    site.serve("/welcome", (_, response) =>
      response.writeHead(200, { ...CACHEABLE, "set-cookie": `__cfg=${++visitors}` }).end(),
    );
    const given = async () => (await site.platform.fetch("/welcome", { headers: BROWSER })).headers["set-cookie"];
    expect(await given()).toContain("__cfg=1");
    expect(await given()).toContain(`__cfg=${visitors}`);
    expect(visitors).toBeGreaterThan(1);
  });

  test("pass in both directions for a private page, so that a load balancer keeps its visitor", async () => {
    const requests = site.serve("/cart", (_, response) =>
      response.writeHead(200, { "cache-control": "private", "set-cookie": "__cflb=second" }).end(),
    );
    for (let visit = 0; visit < 2; visit++) {
      const { headers } = await site.platform.fetch("/cart", { headers: { ...BROWSER, cookie: "__cflb=first" } });
      expect(headers["set-cookie"]).toContain("__cflb=second");
    }
    expect(requests.map(({ cookie }) => cookie)).toEqual(["__cflb=first", "__cflb=first"]);
  });
});

test("the origin learns the client's address and country from the platform, whatever the client claims", async () => {
  const requests = site.serve("/direct/who", (_, response) => response.end());
  const headers = { "cf-connecting-ip": "192.0.2.1", "x-forwarded-for": "192.0.2.1", "meridian-country": "FR" };
  await site.platform.fetch("/direct/who", { from: "apac", headers });
  expect(requests).toMatchObject([{ "x-forwarded-for": addressOf("apac"), "meridian-country": "JP" }]);
  expect(JSON.stringify(requests)).not.toContain("192.0.2.1");
});

describe("CF-Connecting-IP at the origin", () => {
  const headers = { accept: "text/html", cookie: "session=1", "x-real-ip": "192.0.2.1" };

  test.each([
    ["a scout", "GET", "/visitor/account"],
    ["a POST", "POST", "/visitor/login"],
    ["a bypassed request", "GET", "/direct/visitor"],
    ["a request that passes a shard", "GET", "/bound/visitor"],
  ])("is the visitor's address for %s", async (_name, method, path) => {
    const requests = site.serve(path, (_, response) => response.writeHead(200, { "cache-control": "private" }).end());
    await site.platform.fetch(path, { from: "apac", method, headers });
    expect(requests.map((received) => received["cf-connecting-ip"])).toEqual([addressOf("apac")]);
  });

  test("names no visitor for the shared fill that follows a scout", async () => {
    const requests = site.serve("/visitor.css", (_, response) => response.writeHead(200, CACHEABLE).end());
    await site.platform.store("/visitor.css", { from: "apac", headers: { accept: "text/css" } });
    expect(requests.map((received) => received["cf-connecting-ip"])).toEqual([addressOf("apac"), STRANGER_ADDRESS]);
  });
});
