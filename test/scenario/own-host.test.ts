// The deployed script with the site's own name as its origin. Here the platform returns each of its fetches to the
// edge, and only the edge's onward request reaches the server: the worse reading of Cloudflare's documents.

import { createHash } from "node:crypto";
import { type Miniflare, type Request, Response } from "miniflare";
import { afterAll, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

const SITE = "https://www.example.com";
const CONTROL = "https://cdn.example.com";
const MARK = "meridian-internal-fetch";
const TOKEN = "the-admins-token";
const config: ConfigInput = {
  origins: { site: { url: SITE, host: "client" } },
  controlHost: new URL(CONTROL).host,
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
};

let alwaysReturns = false;
let lastMark = "";
const arrived: Request[] = [];

async function platform(request: Request): Promise<Response> {
  const { url, method, headers } = request;
  const body = request.body && (await request.text());
  if (alwaysReturns || !headers.has("x-returned")) {
    lastMark = headers.get(MARK) ?? lastMark;
    const init = { method, body, headers: { ...Object.fromEntries(headers), "x-returned": "1" } };
    const response = await cdn.dispatchFetch(url, init);
    const lines = [...response.headers].filter(([name]) =>
      /^(?:cache-control|content-type|meridian-internal-.*)$/.test(name),
    );
    return new Response(await response.text(), { status: response.status, headers: lines });
  }
  arrived.push(request);
  const responseHeaders = { "cache-control": "public, max-age=60", "content-type": "text/plain" };
  return new Response(`${method} ${url} ${body ?? ""}`.trim(), { headers: responseHeaders });
}

const cdn: Miniflare = await launchScript(
  new URL("../platform/fixture/no-timeouts.worker.ts", import.meta.url),
  config,
  {
    tokens: [{ name: "admin", sha256: createHash("sha256").update(TOKEN).digest("hex"), scopes: ["admin"] }],
    bindings: {
      VERSION: { id: "version-1" },
      MERIDIAN_ROUTES: JSON.stringify([{ pattern: "shop.example.com/*", kind: "route" }]),
    },
    outboundService: platform,
  },
);
afterAll(() => cdn.dispose());

async function visit(url: string, init?: Parameters<Miniflare["dispatchFetch"]>[1]) {
  const response = await cdn.dispatchFetch(url, init);
  return { status: response.status, text: await response.text(), headers: Object.fromEntries(response.headers) };
}

test("a fetch that returns to the edge reaches the server, without its mark, and the page is stored", async () => {
  expect(await visit(`${SITE}/a?b=%C3%A9`)).toMatchObject({ status: 200, text: `GET ${SITE}/a?b=%C3%A9` });
  await expect.poll(async () => (await visit(`${SITE}/a`)).headers["cache-status"]).toContain(";hit");
  expect((await visit(`${SITE}/form`, { method: "POST", body: "x=1" })).text).toBe(`POST ${SITE}/form x=1`);
  expect(arrived.filter(({ headers }) => headers.has(MARK))).toEqual([]);
});

test("the client's Host is sent for a route's host, and no other name is fetched", async () => {
  expect((await visit("https://shop.example.com/b")).text).toBe("GET https://shop.example.com/b");
  expect((await visit("https://other.example.com/b")).headers["proxy-status"]).toContain("proxy_configuration_error");
});

test("a mark is refused for another request, with another server, or if it is made up", async () => {
  await visit(`${SITE}/marked`, { method: "POST", body: "" });
  const status = async (path: string, method: string, mark: string) =>
    (await visit(SITE + path, { method, headers: { [MARK]: mark, "x-returned": "1" } })).status;
  const mark = lastMark;
  expect(await status("/marked", "POST", mark)).toBe(200);
  expect(await status("/private", "POST", mark)).toBe(403);
  expect(await status("/marked", "DELETE", mark)).toBe(403);
  expect(await status("/marked", "POST", mark.replace(";;", ";other.example.com;"))).toBe(403);
  expect(await status("/marked", "POST", "yes")).toBe(403);
});

test("the check after a deployment gets its response without the origin, and confirms only its own version", async () => {
  const match = async (version: string) =>
    (await visit(`${SITE}/check`, { headers: { "meridian-deployment": version } })).headers["meridian-deployment"];
  expect([await match("version-1"), await match("version-2")]).toEqual(["same", "other"]);
  expect(arrived.filter(({ url }) => url.endsWith("/check"))).toEqual([]);
});

test("the doctor's probe reports that it has returned to an edge", async () => {
  const body = JSON.stringify({
    urls: [{ origin: "site", path: "/probed", clientHost: "www.example.com", fields: {} }],
  });
  const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
  const { text } = await visit(`${CONTROL}/v1/diagnosis/probes`, { method: "POST", headers, body });
  expect(JSON.parse(text)).toMatchObject({ urls: [{ returned: true }] });
});

test("a request ends with 508 if the edge's own fetch returns too", async () => {
  alwaysReturns = true;
  expect((await visit(`${SITE}/loop`)).status).toBe(508);
});
