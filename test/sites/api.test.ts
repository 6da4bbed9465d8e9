// The recipe for an API, used by a web app on another origin in Chromium, which enforces CORS.
// The API purges with the recipe's own code.

import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import { runInNewContext } from "node:vm";
import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { MeridianClient } from "../../control-plane/client/client.web.ts";
import type { Running } from "../fixtures/cluster.node.ts";
import { freePorts } from "./meridian.node.ts";
import { recipeCode, startRecipe } from "./recipes.node.ts";
import { openBrowser } from "./visitors.node.ts";

const ports = await freePorts();
const app = `http://127.0.0.1:${ports.site + 1}`;
let cdn: Running;
let page: Page;
let productChanged: (id: number) => Promise<unknown>;
let product = "new";
let requests = 0;

const api: RequestListener = async (request, response) => {
  requests += 1;
  const user = request.headers.authorization?.replace("Bearer ", "");
  response.setHeader("content-type", "application/json");
  if (request.url === "/products/7") {
    if (request.method !== "GET") {
      product = JSON.parse(await text(request));
      await productChanged(7);
    }
    response.setHeader("surrogate-key", "product-7").end(JSON.stringify(product));
    return;
  }
  if (request.url === "/articles") response.setHeader("vary", "Authorization");
  if (request.url === "/orders" && user === undefined) response.statusCode = 401;
  response.end(JSON.stringify(user ?? "anonymous"));
};

async function listen(port: number, listener: RequestListener): Promise<() => void> {
  const server = createServer(listener).listen(port, "127.0.0.1");
  await once(server, "listening");
  return () => server.close().closeAllConnections();
}

beforeAll(() => listen(ports.site, api));
beforeAll(() => listen(ports.site + 1, (_, response) => response.end("The web app")));
beforeAll(async () => {
  cdn = await startRecipe("An API", `http://127.0.0.1:${ports.site}`, app);
  const code = recipeCode("An API", "js").replaceAll(/^import .*|^export /gm, "");
  const env = { MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: cdn.cluster.token };
  productChanged = runInNewContext(`${code}; productChanged`, { MeridianClient, process: { env } });
  return () => cdn.end();
});
beforeAll(async () => {
  const browser = await openBrowser();
  page = await browser.newPage();
  await page.goto(app);
  return () => browser.close();
});

/** Calls the API from the web app. A write has its method's name as content. */
function call(method: string, path: string, user?: string): Promise<unknown> {
  const headers = { "content-type": "application/json", ...(user && { authorization: `Bearer ${user}` }) };
  const options = { method, headers, body: method === "GET" ? null : JSON.stringify(method) };
  return page.evaluate(async ({ url, ...rest }) => (await fetch(url, rest)).json(), {
    url: cdn.cluster.frontDoor + path,
    ...options,
  });
}

test("ten users with tokens cost the API a fill and three comparisons for a product", async () => {
  const before = requests;
  for (let user = 0; user < 10; user++) expect(await call("GET", "/products/7", `user-${user}`)).toBe(product);
  expect(requests - before).toBeLessThanOrEqual(4);
});

test.each(["POST", "PUT", "PATCH", "DELETE"])("other users read the result of a %s at once", async (method) => {
  await call("GET", "/products/7");
  expect(await call(method, "/products/7", "ada")).toBe(method);
  expect([await call("GET", "/products/7", "bob"), await call("GET", "/products/7")]).toEqual([method, method]);
});

test.each([
  ["/me", "is on the personal route"],
  ["/orders", "requires a login"],
  ["/articles", "varies by an optional login"],
  ["/offers", "varies by an optional login without saying so"],
])("each user gets their own %s, which %s", async (path) => {
  for (const user of [undefined, undefined, "ada", "bob", "ada", undefined]) {
    expect(await call("GET", path, user)).toBe(user ?? "anonymous");
  }
});
