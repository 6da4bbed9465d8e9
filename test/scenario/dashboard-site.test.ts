// An owner's four questions, in a real browser and with a real CDN: is my site cached, is it fast, does anything fail,
// and why not this page? The site has an uncached page, a slow search and a failing API. Nobody listens while its
// visitors come, and the regions restart before the owner looks.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import type { TrafficResponse } from "../../control-plane/api/observe/traffic.ts";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { COUNT_ENTRIES_MILLIS } from "../../control-plane/hub/receipts/purged-entry-counts.ts";
import { startBrowser, watchedPage } from "../fixtures/browser.node.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";

const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";

const HTML = { "content-type": "text/html" };
const CACHED = { "cache-control": "public, max-age=3600" };
let [originRequests, slowestOther, isBroken] = [0, 0, false];

const origin = createServer(async ({ url = "" }, response) => {
  originRequests += 1;
  if (isBroken) return void response.writeHead(404, HTML).end("<p>Gone</p>");
  if (url === "/api/stock") return void response.writeHead(500, { "content-type": "application/json" }).end("{}");
  if (url === "/site.css") return void response.writeHead(200, { "content-type": "text/css", ...CACHED }).end("p{}");
  // It is the slowest however busy the machine is.
  if (url.startsWith("/search")) await sleep(slowestOther + 300);
  const isCached = url === "/" || url.startsWith("/products/");
  response.writeHead(200, { ...HTML, ...(isCached && CACHED) }).end("<!doctype html><p>Tea</p>");
});

describe.skipIf(executable === undefined)(`the dashboard of a site with failures${reason}`, () => {
  let cdn: Running;
  let browser: Browser;
  let page: Page;
  /** What the visitors counted, by the row's name. */
  const counted = new Map<string, { requests: number; hits: number; errors: number }>();
  const sumOf = (figure: "requests" | "hits" | "errors") =>
    [...counted.values()].reduce((sum, row) => sum + row[figure], 0);
  const traffic = async () => (await cdn.api("/v1/traffic")).json as TrafficResponse;

  async function visit(path: string, times: number, headers: Record<string, string> = {}): Promise<void> {
    const name = path.replace(/\?.*/, "?…");
    const row = counted.get(name) ?? { requests: 0, hits: 0, errors: 0 };
    counted.set(name, row);
    for (let turn = 0; turn < times; turn += 1) {
      const began = performance.now();
      const response = await cdn.prime(path, "DE", { headers });
      if (name !== "/search?…") slowestOther = Math.max(slowestOther, performance.now() - began);
      row.requests += 1;
      if (HIT.test(cacheStatusOf(response))) row.hits += 1;
      if (response.status >= 500) row.errors += 1;
    }
  }

  beforeAll(async () => {
    await new Promise<void>((resolve) => origin.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(origin.address() as AddressInfo).port}`;
    // The crawler's pages bypass the cache, which takes a fraction of the time.
    const archive = { name: "archive", match: { paths: ["/archive/*"] }, origin: "site", mode: "bypass" };
    const input = {
      regions: { weur: {} },
      origins: { site: { url } },
      routes: [archive, { name: "all", origin: "site" }],
    };
    [cdn, browser] = await Promise.all([startCdn({ input, regions: ["weur"] }), startBrowser(executable ?? "")]);
    await visit("/", 12);
    await visit("/products/1", 6);
    await visit("/about", 9);
    await visit("/api/stock", 4, { accept: "application/json" });
    // Advice comes from a sample, which has every request only up to `TOP_REQUESTS` a second. So pages go first.
    await visit("/site.css", 300);
    for (const secret of ["green", "black"]) await visit(`/search?q=${secret}`, 1);
    const allCounted = async () => {
      const { urls: rows, total } = await traffic();
      expect(rows.reduce((sum, row) => sum + row.requests, 0)).toBe(sumOf("requests"));
      expect(total).toMatchObject({ requests: sumOf("requests"), originRequests });
    };
    await vi.waitFor(allCounted, { timeout: 100_000, interval: 250 });
    // A meter writes its counts before it reports its totals.
    await cdn.api("/v1/stats");
    await cdn.cluster.stopRegion("weur");
    await cdn.cluster.startRegion("weur");
    ({ page } = await watchedPage(browser));
    page.setDefaultTimeout(60_000);
  });
  afterAll(async () => {
    await browser?.close();
    await cdn?.end();
    origin.close();
  });
  beforeEach(async () => {
    await page.goto("about:blank");
    await page.goto(`${cdn.cluster.control}/#token=${cdn.cluster.token}`);
    await urls().waitFor();
  });

  const urls = () => page.getByRole("table", { name: "URLs" });
  const names = () => urls().getByRole("link").allInnerTexts();
  const cellsOf = (name: string) =>
    urls()
      .getByRole("row")
      .filter({ has: page.getByRole("link", { name, exact: true }) })
      .getByRole("cell")
      .allInnerTexts();
  /** Pictures for a person to look at, on a desk and on a phone. */
  async function shoot(name: string): Promise<void> {
    const folder = process.env.MERIDIAN_SCREENSHOTS;
    for (const width of folder === undefined ? [] : [390, 1280]) {
      await page.setViewportSize({ width, height: 900 });
      await page.screenshot({ path: `${folder}/${name}, ${width}.png`, fullPage: true });
    }
  }
  const percent = (hits: number, requests: number) =>
    hits === 0 ? "0 %" : `${((100 * hits) / requests).toFixed(1)} %`;

  it("names the site, and its figures are those that the visitors and the origin counted", async () => {
    const summary = page.getByRole("region", { name: new URL(cdn.cluster.frontDoor).host });
    const [hits, requests] = [sumOf("hits"), sumOf("requests")];
    expect(hits).toBeGreaterThan(300);
    expect(await summary.innerText()).toMatch(
      new RegExp(`Hit ratio\\s+${percent(hits, requests)}\\s+${hits} of ${requests} requests`),
    );
    expect(await summary.innerText()).toMatch(/Sent to visitors\s+≥ [\d.]+ (Ki)?B\s+origin: unknown/);
    expect(await summary.innerText()).toMatch(/Cached page, mean\s+.* m?s\s+via the origin: .* m?s/);
    await page
      .getByRole("img", { name: /^To the origin and back over time: mean [\d.]+ m?s, p95 [\d.]+ m?s to [\d.]+ m?s;/ })
      .waitFor();
    expect(await summary.innerText()).not.toContain("A hit is");
    await page.getByRole("radio", { name: "Day" }).focus();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    expect(await summary.innerText()).toContain("A hit is");
    // This origin sends no Content-Length.
    expect(await summary.innerText()).toMatch(/sent at least [\d.]+ (Ki)?B, and fetched an unknown amount/);
    expect(await summary.innerText()).toContain(` ${originRequests} fetched responses is unknown.`);
    const fileHits = counted.get("/site.css")?.hits ?? 0;
    expect(await summary.innerText()).toContain(
      `File hit ratio: ${percent(fileHits, 300)}. Page hit ratio: ${percent(hits - fileHits, 29)}.`,
    );
    for (const [name, row] of counted)
      expect([name, ...(await cellsOf(name)).slice(0, 3)]).toEqual([
        name,
        `${row.requests}`,
        percent(row.hits, row.requests),
        `${row.errors}`,
      ]);
    await page
      .getByRole("img", { name: `Origin requests over time: incl. background ${originRequests}, errors 4;` })
      .waitFor();
  });

  it("shows where the requests ended, in parts that add up to them", async () => {
    const endings = page.getByRole("region", { name: "Where requests ended" });
    const [edge = 0, region = 0, ...rest] = (await endings.locator("dd span").allInnerTexts()).map(Number);
    const misses = sumOf("requests") - sumOf("hits");
    expect([edge + region, ...rest]).toEqual([sumOf("hits"), 0, 0, misses]);
    await endings.getByRole("img", { name: `origin ${percent(misses, sumOf("requests"))}` }).waitFor();
  });

  it("shows the visitors' country and its region, beside the map", async () => {
    const [hits, requests] = [sumOf("hits"), sumOf("requests")];
    const cells = await page.getByRole("table", { name: "Countries" }).locator("tbody tr > *").allInnerTexts();
    expect(cells).toEqual([
      "Germany",
      `${requests}`,
      percent(hits, requests),
      expect.stringMatching(/\d m?s$/),
      "weur",
    ]);
    await page.getByRole("img", { name: /^World map with 1 region/ }).waitFor();
  });

  it("keeps no query", async () => {
    expect(JSON.stringify(await traffic())).not.toMatch(/green|black|q=/);
  });

  it("says with one click why a page is not cached, and what would help", async () => {
    expect((await cellsOf("/about")).at(-1)).toContain("no TTL");
    await urls().getByRole("link", { name: "/about" }).click();
    const dialog = page.getByRole("dialog", { name: "/about" });
    await dialog.getByText("Not cached: the origin gives it no TTL").waitFor();
    await dialog.getByText("Gain:").waitFor();
    await page.goBack();
    await dialog.waitFor({ state: "hidden" });
  });

  it("shows the slowest page with one click", async () => {
    await urls().getByRole("button", { name: "Time" }).click();
    await expect.poll(async () => (await names())[0]).toBe("/search?…");
  });

  it("shows the failing API with one click, in the table and among the latest errors", async () => {
    await urls().getByRole("button", { name: "Errors" }).click();
    await expect.poll(async () => (await names())[0]).toBe("/api/stock");
    await page.getByRole("link", { name: "Requests" }).click();
    const errors = page.getByRole("table", { name: "Latest errors" });
    expect(await errors.getByRole("row").last().innerText()).toMatch(
      /^\/api\/stock.*\s500\s+4\s+the origin responds with an error/s,
    );
  });

  it("begins a failing URL's dialog with its status, and gives no advice on caching", async () => {
    await urls().getByRole("link", { name: "/api/stock" }).click();
    const dialog = page.getByRole("dialog", { name: "/api/stock" });
    await dialog.getByText(/^Status 500, last at .*\d\d:\d\d: the origin responds with an error/).waitFor();
    await shoot("failing URL");
    expect(await dialog.innerText()).not.toMatch(/cached|TTL|Gain/);
  });

  it("searches the table, tells pages from files, and looks up a path that has no row", async () => {
    await page.getByRole("radio", { name: "Files" }).check();
    await expect.poll(names).toEqual(["/site.css"]);
    await page.getByRole("radio", { name: "All" }).check();
    await page.getByLabel("Search, or look up a path").fill("/PRODUCTS");
    await expect.poll(names).toEqual(["/products/1"]);
    await page.getByLabel("Search, or look up a path").fill("/products/2");
    await page.keyboard.press("Enter");
    await page.getByRole("dialog", { name: "/products/2" }).getByText("Not cached at the moment.").waitFor();
  });

  it("purges a page from its row, and marks that in the charts", async () => {
    await expect.poll(async () => cacheStatusOf(await cdn.prime("/products/1", "DE"))).toMatch(HIT);
    await urls().getByRole("link", { name: "/products/1" }).click();
    const dialog = page.getByRole("dialog", { name: "/products/1" });
    await dialog.getByText(/^Cached in weur: fresh for another \d+ min\.$/).waitFor();
    await dialog.getByRole("button", { name: "Purge this URL" }).click();
    await dialog.getByText("Purge applied in 1 of 1 region").waitFor();
    await dialog.getByText("Cached in weur").waitFor({ state: "hidden" });
    const [{ id }] = ((await cdn.api("/v1/purges")).json as { purges: [{ id: string }] }).purges;
    await cdn.api(`/v1/purges/${id}?wait=complete`);
    expect(cacheStatusOf(await cdn.visit("/products/1", "DE"))).not.toMatch(HIT);
    await page.keyboard.press("Escape");
    await page.getByRole("img", { name: /^Requests over time: .* 1 purge and 0 versions marked$/ }).waitFor();
  });

  it("shows that a purge of the wrong host has removed nothing, and how much the right one has", async () => {
    // A purge that follows another one sooner is not counted.
    await sleep(COUNT_ENTRIES_MILLIS);
    await page.getByRole("link", { name: "Purges" }).click();
    await page.locator(".purge textarea").waitFor();
    expect(await page.locator(".summary, .verdict").count()).toBe(0);
    await page.locator(".purge textarea").fill("https://wrong.example/products/1");
    await page.getByRole("button", { name: "Purge 1 URL" }).click();
    const rows = page.locator(".purges li");
    await rows.first().getByText("Nothing in memory matched it.").waitFor();
    await shoot("purge of the wrong host");
    expect(await rows.last().innerText()).toMatch(/It removed [1-9] cached response/);
  });

  it("keeps the pages of visitors after a crawler of 3,000 pages, and says what the table leaves out", async () => {
    const before = (await traffic()).total.requests;
    for (let round = 0; round < 25; round += 1) {
      const paths = Array.from({ length: 120 }, (_, index) => `/archive/${round}-${index}`);
      await Promise.all(["/contact", ...paths].map((path) => cdn.visit(path, "DE")));
    }
    await expect.poll(async () => (await traffic()).total.requests).toBe(before + 3_025);
    await expect.poll(async () => (await cellsOf("/contact"))[0]).toBe("25");
    await page.getByText(/2\.7\dk of 3\.3\dk requests are in no row/).waitFor();
    await shoot("crawler");
    await page.getByLabel("Search, or look up a path").fill("/archive/none");
    await page.getByText("No row matches.").waitFor();
  });

  it("lets the owner choose one of several hosts", async () => {
    for (let turn = 0; turn < 3; turn += 1) await cdn.visit("/products/9", "DE", { headers: { host: "shop.example" } });
    await page.getByLabel("Host").selectOption("http://shop.example");
    await expect.poll(names).toEqual(["/products/9"]);
    await shoot("hosts");
  });

  it("shows the owner the busiest hosts, and a client only its own figures", async () => {
    const visitClient = () => cdn.visit("/about", "DE", { headers: { host: "client.example" } });
    await page.getByRole("link", { name: "Caching" }).click();
    const row = page.getByRole("table", { name: "Busiest hosts" }).getByText("client.example");
    // Hosts are counted from a sample, which is small just after the crawler.
    let visits = 0;
    const visitAndLook = async () => {
      await visitClient();
      visits += 1;
      return row.count();
    };
    await expect.poll(visitAndLook, { interval: 500 }).toBe(1);
    const { json } = await cdn.api("/v1/tokens", { name: "client", scopes: ["read"], hosts: ["client.example"] });
    await page.goto(`${cdn.cluster.control}/#token=${(json as { secret: string }).secret}`);
    const summary = page.getByRole("region", { name: "client.example" });
    await summary.getByText(`, 0 of ${visits} requests were hits. Errors: 0.`).waitFor();
    await page.getByText("No known problems with your site").waitFor();
    expect(await names()).toEqual(["/about"]);
    expect(await page.locator(".endings, .figures, .countries, .map").count()).toBe(0);
    await shoot("client");
  });

  it("is not green while the first page returns 404", async () => {
    isBroken = true;
    await cdn.api("/v1/purges", { everything: true, wait: "complete" });
    await Promise.all([1, 2, 3].map(() => cdn.visit("/", "DE")));
    await page.locator(".verdict.bad").getByText("The first page fails").waitFor();
    await page.getByRole("img", { name: /^Requests over time: .*, 4xx 3, 5xx 4;/ }).waitFor();
    await shoot("404");
    isBroken = false;
    await cdn.api("/v1/purges", { everything: true, wait: "complete" });
    await cdn.visit("/", "DE");
    await page.getByText("The first page fails").first().waitFor({ state: "detached" });
  });
});
