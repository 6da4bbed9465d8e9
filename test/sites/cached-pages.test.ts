// After `init --cache-pages`, a page may be old, but it works in Chromium as it would from the origin. The site sends its
// files as a host does, and dates a member's page by its rendering.

import { once } from "node:events";
import { createServer } from "node:http";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { HIT } from "../fixtures/cluster.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { openBrowser } from "./visitors.node.ts";

let build = 1;
const site = createServer(({ url, headers }, response) => {
  const script = `/assets/index-Bq${build}x4f2a.js`;
  if (url === script) {
    const scriptHeaders = {
      "content-type": "text/javascript",
      "cache-control": "public, max-age=0, must-revalidate",
      etag: '"1"',
    };
    return response.writeHead(200, scriptHeaders).end(`document.querySelector("h1").textContent = "Build ${build}"`);
  }
  if (url === "/login" || url === "/logout") {
    const cookie = url === "/login" ? "session=ann" : "session=; Max-Age=0";
    return response.writeHead(302, { location: "/", "set-cookie": cookie }).end();
  }
  if (url !== "/") return response.writeHead(404).end();
  const own = headers.cookie && { "cache-control": "private, no-cache", "last-modified": new Date().toUTCString() };
  const page = `<!doctype html><h1></h1><p>${own ? "Ann" : "Guest"}</p><script src="${script}"></script>`;
  return response.writeHead(200, { "content-type": "text/html", ...own }).end(page);
});

let cdn: Meridian;
let browser: Browser;

beforeAll(async () => {
  const ports = await freePorts();
  await once(site.listen(ports.site, "127.0.0.1"), "listening");
  cdn = await meridianBefore(`http://127.0.0.1:${ports.site}`, ports.cdn, ["--cache-pages"]);
  browser = await openBrowser();
});
afterAll(() => Promise.all([browser?.close(), cdn?.stop(), site.close()]));

/** A guest for whom the page and its script are hits. */
async function returningGuest(): Promise<Page> {
  const page = await browser.newPage({ baseURL: cdn.url });
  const statuses = async () => {
    const responses = await Promise.all([page.waitForResponse(/assets/), page.goto("/")]);
    return Promise.all(responses.map((response) => response?.headerValue("cache-status")));
  };
  await expect.poll(statuses, { timeout: 30_000 }).toEqual([expect.stringMatching(HIT), expect.stringMatching(HIT)]);
  return page;
}

test("after a logout, the browser shows the guests' page", async () => {
  const page = await returningGuest();
  await page.goto("/login");
  expect(await page.textContent("p")).toBe("Ann");
  await page.goto("/logout");
  expect(await page.textContent("p")).toBe("Guest");
});

test("after a deployment, the cached page runs its own build until the purge", async () => {
  await returningGuest();
  build = 2;
  const page = await browser.newPage({ baseURL: cdn.url });
  // The script's five minutes have not passed, so a reload has to make the cache contact the origin.
  const reload = () => fetch(`${cdn.url}/assets/index-Bq1x4f2a.js`, { headers: { "cache-control": "no-cache" } });
  await expect
    .poll(async () => (await reload()).headers.get("cache-status"), { timeout: 15_000 })
    .toContain("dropped-at-origin");
  await page.goto("/");
  expect(await page.textContent("h1")).toBe("Build 1");
  await cdn.command("purge", "--everything", "--wait", "complete");
  await page.goto("/");
  expect([await page.textContent("h1"), (await reload()).status]).toEqual(["Build 2", 404]);
});
