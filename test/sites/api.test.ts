// The recipe for an API in front of real Fastify, called by a web app on another origin in Chromium, which enforces CORS.
// A second Fastify gets the same calls directly. The one behind Meridian purges with the recipe's own code.

import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { runInNewContext } from "node:vm";
import type { Page } from "playwright-core";
import { beforeAll, expect, test, vi } from "vitest";
import { MeridianClient } from "../../control-plane/client/client.web.ts";
import type { Running } from "../fixtures/cluster.node.ts";
import { APPS } from "./app.node.ts";
import { freePorts } from "./meridian.node.ts";
import { recipeCode, startRecipe } from "./recipes.node.ts";
import { openBrowser } from "./visitors.node.ts";

const { startApi } = await import(`${APPS}/fastify/server.js`);
const { site } = await freePorts();
const app = `http://127.0.0.1:${site + 1}`;
let cdn: Running;
let page: Page;
/** The GETs that reached the API behind Meridian. */
const reads: unknown[] = [];

/** The recipe's function. Its timer fires only if `globals` has one, so no result depends on the machine's speed. */
function recipePurge(globals: object = {}, token = cdn.cluster.token): (id: string) => Promise<unknown> {
  const code = recipeCode("An API", "js").replaceAll(/^import .*|^export /gm, "");
  const process = { env: { MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: token } };
  return runInNewContext(`${code}; productChanged`, {
    MeridianClient,
    process,
    console,
    setTimeout: () => undefined,
    ...globals,
  });
}

beforeAll(async () => {
  const behind = await startApi({ port: site, app, productChanged: (id: string) => recipePurge()(id) });
  behind.server.on("request", ({ method, url }: IncomingMessage) => method === "GET" && reads.push(url));
  const direct = await startApi({ port: site + 2, app, productChanged: () => undefined });
  return () => Promise.all([behind.close(), direct.close()]);
});
beforeAll(async () => {
  const server = createServer((_, response) => response.end("The web app")).listen(site + 1, "127.0.0.1");
  await once(server, "listening");
  return () => server.close().closeAllConnections();
});
beforeAll(async () => {
  cdn = await startRecipe("An API", `http://127.0.0.1:${site}`);
  return () => cdn.end();
});
beforeAll(async () => {
  const browser = await openBrowser();
  page = await browser.newPage();
  await page.goto(app);
  return () => browser.close();
});

interface Extras {
  /** The ETags that the web app has read. Compression changes the second. */
  readonly ifMatch?: readonly [direct: string, through: string];
  /** The client for the API's rate limit. */
  readonly device?: string;
}

/** Calls both APIs from the web app, and expects the same of them. A write names the product after its method. */
async function call(method: string, path: string, user?: string, { ifMatch, device }: Extras = {}) {
  const send = (base: string, tag: string | undefined) => {
    const headers = {
      "content-type": "application/json",
      traceparent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
      ...(user && { authorization: `Bearer ${user}` }),
      ...(device && { "x-device": device }),
      ...(tag && { "if-match": tag }),
    };
    const body = method === "GET" ? null : JSON.stringify({ name: method });
    return page.evaluate(
      async ({ url, ...options }) => {
        const response = await fetch(url, { ...options, credentials: "include" });
        const [etag, link, count] = ["etag", "link", "x-total-count"].map((name) => response.headers.get(name));
        return { etag, seen: { status: response.status, link, count, body: await response.json() } };
      },
      { url: base + path, method, headers, body },
    );
  };
  const direct = await send(`http://127.0.0.1:${site + 2}`, ifMatch?.[0]);
  const through = await send(cdn.cluster.frontDoor, ifMatch?.[1]);
  expect(through.seen, `${method} ${path} as ${user}`).toEqual(direct.seen);
  return { ...direct.seen, tags: [`${direct.etag}`, `${through.etag}`] as const };
}

test("ten users with tokens read a product and its headers, and cost the API a fill and three comparisons", async () => {
  for (let user = 0; user < 10; user++) {
    const seen = await call("GET", "/products/1", `user-${user}`);
    expect(seen).toMatchObject({ status: 200, link: '</reviews>; rel="next"', count: "2" });
  }
  expect(reads.filter((url) => url === "/products/1").length).toBeOneOf([1, 2, 3, 4]);
});

test.each(["POST", "PUT", "PATCH", "DELETE"])("other users read the result of a %s at once", async (method) => {
  // Only the purge of the tag reaches the teaser.
  const paths = ["/products/2", "/teasers/2"];
  for (const path of paths) await call("GET", path);
  await call(method, "/products/2", "ada");
  for (const path of paths) {
    for (const user of ["bob", undefined]) expect((await call("GET", path, user)).body.name).toBe(method);
  }
});

test("a write with the ETag that was just read succeeds, and a second one with it fails", async () => {
  const browser = await page.context().newCDPSession(page);
  // Only a cached response is compressed, and a 304 would leave the browser with the first one's tag.
  const tags = await vi.waitUntil(async () => {
    await browser.send("Network.clearBrowserCache");
    const read = (await call("GET", "/products/3")).tags;
    return read[0] !== read[1] && read;
  }, 30_000);
  expect((await call("PATCH", "/products/3", "ada", { ifMatch: tags })).status).toBe(200);
  expect((await call("PUT", "/products/3", "bob", { ifMatch: tags })).status).toBe(412);
});

test.each([
  ["/me", "has no TTL"],
  ["/orders", "requires a login"],
  ["/articles", "varies by an optional login"],
  ["/offers", "varies by an optional login without saying so"],
])("each user gets their own %s, which %s", async (path) => {
  for (const user of [undefined, undefined, "ada", "bob", "ada", undefined]) {
    expect((await call("GET", path, user)).body.name).toBe(user ?? "anonymous");
  }
});

test("a private note appears in a list that was the same for everybody", async () => {
  for (const user of [undefined, undefined, "bob", "eve", "ada", "ada"]) await call("GET", "/notes?page=1", user);
  await call("POST", "/notes", "ada");
  expect((await call("GET", "/notes?page=1", "ada")).body).toEqual(["ada"]);
});

test("only a client that exceeds the API's rate limit gets 429, although the fills exceed it too", async () => {
  const read = async (id: number, device: string) =>
    (await call("GET", `/limited/${id}`, undefined, { device })).status;
  for (const id of [10, 11, 12]) {
    for (const device of "abcd") expect(await read(id, device + id)).toBe(200);
  }
  await Promise.all(["10", "11", "12"].map(recipePurge()));
  for (const id of [10, 11, 12]) expect(await read(id, `e${id}`)).toBe(200);
  for (const id of [13, 14, 15]) expect(await read(id, "robot")).toBe(200);
  expect([await read(16, "robot"), await read(16, "person")]).toEqual([429, 200]);
});

test("a refused purge is logged, and does not fail the write", async () => {
  const logged: unknown[] = [];
  await recipePurge({ console: { error: (error: unknown) => logged.push(error) } }, "wrong")("4");
  expect(logged).toMatchObject([{ code: "token-unknown" }]);
});

test("a write waits three seconds for a control API that never responds", async () => {
  class Silent {
    purge = () => new Promise(() => undefined);
  }
  const setTimeout = (resolve: (waited: number) => void, millis: number) => resolve(millis);
  expect(await recipePurge({ MeridianClient: Silent, setTimeout })("4")).toBe(3000);
});
