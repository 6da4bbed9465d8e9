// The dashboard's own state, in a real browser with a real cluster: Back and a reload, responses that are late or lost,
// and tokens that are limited, revoked or unfit.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page, Route } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { DASHBOARD_LIMITS } from "../../control-plane/dashboard/limits.ts";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser, type WatchedPage, watchedPage } from "../fixtures/browser.node.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";

/** Edges learn of a listener within some seconds. */
const SOON = { timeout: 30_000, interval: 250 };
const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";

describe.skipIf(executable === undefined)(`the dashboard's state${reason}`, () => {
  let cdn: Running;
  let browser: Browser;
  let watched: WatchedPage;
  let page: Page;

  beforeAll(async () => {
    [cdn, browser] = await Promise.all([startCdn({ regions: ["weur", "apac"] }), startBrowser(executable ?? "")]);
    watched = await watchedPage(browser);
    page = watched.page;
    page.setDefaultTimeout(20_000);
  });
  afterAll(async () => {
    await browser?.close();
    await cdn?.end();
  });
  afterEach(async ({ task }) => {
    const folder = process.env.MERIDIAN_SCREENSHOTS;
    if (folder !== undefined) {
      mkdirSync(folder, { recursive: true });
      await page.screenshot({ path: join(folder, `state-${task.name.replace(/\W+/g, "-").slice(0, 30)}.png`) });
    }
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await page.evaluate("sessionStorage.clear()");
    await page.goto("about:blank");
    watched.requests.length = 0;
  });

  async function call<Body>(path: string, body?: object): Promise<Body> {
    const response = await fetch(`${cdn.cluster.control}/v1/${path}`, {
      headers: { authorization: `Bearer ${cdn.cluster.token}`, "content-type": "application/json" },
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    expect(response.status, path).toBeLessThan(300);
    return (await response.json()) as Body;
  }

  /** Creates a token, and waits until the API accepts it. */
  async function createToken(body: object): Promise<string> {
    const { secret } = await call<{ secret: string }>("tokens", body);
    const headers = { authorization: `Bearer ${secret}` };
    await expect
      .poll(async () => (await fetch(`${cdn.cluster.control}/v1/purges`, { headers })).status, SOON)
      .toBe(200);
    return secret;
  }

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const link = (name: string) => page.getByRole("link", { name, exact: true });
  const requestsFor = (path: string) => watched.requests.filter((url) => url.includes(path)).length;
  const nextRefresh = () => page.waitForResponse("**/v1/regions");
  const purgesOf = async (url: string) =>
    (await call<{ purges: { scopes: { urls: string[] } }[] }>("purges")).purges.filter(({ scopes }) =>
      scopes.urls.includes(url),
    );

  async function open(view: string, token = cdn.cluster.token): Promise<void> {
    await page.goto(`${cdn.cluster.control}/#token=${token}`);
    await page.getByText(/^Updated /).waitFor();
    await link(view).click();
  }

  /** Lets the API act on a request, and loses its response. */
  async function lose(route: Route): Promise<void> {
    await route.fetch();
    await route.abort();
  }

  describe("the address", () => {
    it("keeps period, filters and pause through a dialog, a reload and Back", async () => {
      await open("Site");
      await page.getByRole("radio", { name: "Hour" }).check();
      await link("Requests").click();
      const status = page.getByLabel("Status", { exact: true });
      await status.fill("404, 5XX");
      await button("Apply").click();
      await page.getByText(/^Listening\./).waitFor();
      await button("Pause").click();
      await page.evaluate(`location.hash = "#requests?url=${cdn.cluster.frontDoor}/"`);
      await button("Close").click();
      await page.waitForURL(/\?hours=1&status=404%2C5xx&paused=true#requests$/);
      await page.getByText(/^Not listening\./).waitFor();
      await page.reload();
      await page.getByText(/^Not listening\./).waitFor();
      expect(await status.inputValue()).toBe("404,5xx");
      await status.fill("200");
      await button("Listen").click();
      await page.getByText(/^Listening\./).waitFor();
      await page.goBack();
      await page.getByText(/^Not listening\./).waitFor();
      expect(await status.inputValue()).toBe("404,5xx");
      await link("Site").click();
      expect(await page.getByRole("radio", { name: "Hour" }).isChecked()).toBe(true);
    });

    it("empties the live list for new filters, and names a wrong one by its label", async () => {
      await open("Requests");
      const rows = page.getByRole("table", { name: "Live requests" });
      await expect.poll(() => cdn.visit("/products/1", "DE").then(() => rows.isVisible()), SOON).toBe(true);
      await page.getByLabel("Status", { exact: true }).fill("teapot");
      await button("Apply").click();
      await page.locator(".tail .error", { hasText: /^Status: must be statuses such as 404/ }).waitFor();
      expect(await rows.count()).toBe(0);
    });

    it("shows the visitor whose result it shows after Back, and renews an open dialog", async () => {
      await open("Site");
      await page.evaluate(`location.hash = "#site?url=${cdn.cluster.frontDoor}/products/2&from=DE"`);
      await page.getByText("weur serves a visitor in DE.").waitFor();
      await page.getByLabel("Visitor in").fill("Japan");
      await page.keyboard.press("Enter");
      await page.getByText("apac serves a visitor in JP.").waitFor();
      await page.goBack();
      await page.getByText("weur serves a visitor in DE.").waitFor();
      expect(await page.getByLabel("Visitor in").inputValue()).toBe("DE");
      const cached = page.getByRole("dialog").getByText(/^Cached in /);
      await expect.poll(() => cdn.visit("/products/2", "DE").then(() => cached.isVisible()), SOON).toBe(true);
    });

    it("listens again after the live list has given up", async () => {
      await page.route("**/v1/tail*", (route) => route.abort());
      await open("Requests");
      await expect.poll(() => requestsFor("/v1/tail"), SOON).toBeGreaterThan(DASHBOARD_LIMITS.dashboardTailTries);
      await page.unrouteAll({ behavior: "wait" });
      await page.getByText(/^Listening\./).waitFor();
    });
  });

  describe("an action", () => {
    it("locks the form while it is sent, is unknown without a response, and purges once if repeated", async () => {
      await open("Purges");
      const url = `${cdn.cluster.frontDoor}/lost`;
      const held = Promise.withResolvers<Route>();
      await page.route("**/v1/purges", held.resolve, { times: 1 });
      const urls = page.getByRole("textbox", { name: "URLs" });
      await urls.fill(url);
      await button("Purge 1 URL").click();
      const route = await held.promise;
      expect(await urls.isEditable()).toBe(false);
      await lose(route);
      await page.getByText(/^The result is unknown/).waitFor();
      await page.locator(".purges").getByText(url).waitFor();
      await button("Purge 1 URL").click();
      await page.locator(".receipt").waitFor();
      expect(await purgesOf(url)).toHaveLength(1);
    });

    it("shows the present state after a drain without a response, and warns before the last region's", async () => {
      await open("Network");
      await page.route("**/drain", lose);
      await button("Drain apac").click();
      await page.getByText(/^New requests go to the next nearest region, unless/).waitFor();
      await button("Drain").click();
      await page.getByRole("alert").getByText("Region apac is drained at present.").waitFor();
      await button("Drain weur").click();
      await page.getByText(/^No other region is left/).waitFor();
      await call("regions/apac/undrain", {});
    });

    it("asks before it purges a whole site from the row for the first page's queries", async () => {
      await open("Site");
      await page.evaluate(`location.hash = "#site?url=${encodeURIComponent(`${cdn.cluster.frontDoor}/?`)}"`);
      await page.getByRole("button", { name: /and all below it$/ }).click();
      await page.getByRole("dialog", { name: `Purge all of ${new URL(cdn.cluster.frontDoor).host}?` }).waitFor();
      expect(watched.requests.filter((url) => url.endsWith("/v1/purges"))).toEqual([]);
    });
  });

  describe("a token", () => {
    it("is checked once at sign-in, which also takes the printed link", async () => {
      const purger = await createToken({ name: "purger", scopes: ["purge"] });
      await page.goto(cdn.cluster.control);
      const enter = async (text: string) => {
        await page.getByLabel("API token").fill(text);
        await page.keyboard.press("Enter");
      };
      await enter("mrd_abc…");
      await page.getByText(/^This is not a whole token/).waitFor();
      watched.requests.length = 0;
      await enter(purger);
      await page.getByText("The dashboard needs the scope read").waitFor();
      expect(requestsFor("/v1/")).toBe(1);
      await enter(`${cdn.cluster.control}/#token=${cdn.cluster.token}`);
      await page.getByText(/^Updated /).waitFor();
    });

    it("that is revoked signs the page out, with the reason", async () => {
      await open("Site", await createToken({ name: "leaver", scopes: ["read"] }));
      await call("tokens/leaver/revoke", {});
      await page.getByText(/was revoked/).waitFor();
      expect(await page.evaluate("sessionStorage.length")).toBe(0);
    });

    it("without the scope purge is offered no purge form", async () => {
      await open("Purges", await createToken({ name: "reader", scopes: ["read"] }));
      await page.getByText("This token cannot purge.").waitFor();
      expect(await page.locator(".purge form").count()).toBe(0);
    });

    it("with limits is offered no drain, and finds its purge behind others'", async () => {
      const token = await createToken({ name: "editor", scopes: ["read", "purge"], hosts: ["news.example"] });
      await call("purges", { urls: ["https://news.example/old"] });
      for (let other = 0; other < 105; other += 1) await call("purges", { tags: [`other-${other}`] });
      await open("Network", token);
      await page.getByRole("table", { name: "Regions" }).waitFor();
      expect(await page.getByRole("button", { name: /^Drain/ }).count()).toBe(0);
      const headings = await page.getByRole("table", { name: "Regions" }).getByRole("columnheader").allInnerTexts();
      expect(headings).toEqual(["Region", "State", "Shards"]);
      await page.getByText(/so they need a token without limits/).waitFor();
      await link("Purges").click();
      await page.getByText("No purge on this page is within this token's limits.").waitFor();
      await button("Older").click();
      await page.locator(".purges").getByText("https://news.example/old").waitFor();
    });

    it("with limits is in the audit log for a purge outside them, but not for opening every view", async () => {
      const prefixes = ["https://news.example/images"];
      const token = await createToken({ name: "colleague", scopes: ["read", "purge"], prefixes });
      await open("Site", token);
      for (const view of ["Caching", "Requests", "Purges", "Network", "Access"]) {
        await link(view).click();
        await nextRefresh();
      }
      await page.getByText(/lacks the scope audit\. Sign in/).waitFor();
      await link("Purges").click();
      await page.getByRole("textbox", { name: "URLs" }).fill("https://news.example/prices");
      await button("Purge 1 URL").click();
      const logged = async () => (await call<{ entries: object[] }>("audit?by=colleague")).entries;
      await expect.poll(logged, SOON).toMatchObject([{ action: "POST /v1/purges", outcome: "host-not-allowed" }]);
      await open("Access");
      await page.getByRole("row", { name: /colleague.*news\.example\/prices.*outside the token's limits/ }).waitFor();
    });
  });

  it("pages through the audit log, and back", async () => {
    for (let index = 0; index <= 50; index += 1) await call("purges", { tags: [`audited-${index}`] });
    await open("Access");
    await page.getByText(/audited-50$/).waitFor();
    await button("Older").click();
    await page.getByText(/audited-0$/).waitFor();
    await page.reload();
    await page.getByText(/audited-0$/).waitFor();
    await button("Newest").click();
    await page.getByText(/audited-50$/).waitFor();
  });

  it("keeps the focus in the sign-in field after a wrong token, and accepts a pasted header value", async () => {
    await page.goto(cdn.cluster.control);
    await page.getByLabel("API token").fill("wrong");
    await page.keyboard.press("Enter");
    await page.locator("#token[aria-invalid]:focus").waitFor();
    await page.keyboard.insertText(`Bearer ${cdn.cluster.token}`);
    await page.keyboard.press("Enter");
    await page.getByText(/^Updated /).waitFor();
  });

  it("completes a path that was typed before any site was known, with the site of the token's prefix", async () => {
    const token = await createToken({ name: "blog", scopes: ["read", "purge"], prefixes: ["https://blog.example/a"] });
    await page.route("**/v1/traffic?*", (route) => route.abort());
    await open("Purges", token);
    await page.getByRole("textbox", { name: "URLs" }).fill("/a/1");
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await page.getByText("Paths are purged on https://blog.example.").waitFor();
  });

  it("opens the Requests view with the latest requests, and counts them in groups", async () => {
    for (let count = 0; count < 3; count += 1) await cdn.visit("/products/9", "DE");
    const stored = async () => (await call<{ requests: object[] }>("requests?path=/products/9")).requests.length;
    await expect.poll(stored, SOON).toBe(3);
    await open("Requests");
    await page.getByRole("table", { name: "Live requests" }).getByText("/products/9").nth(2).waitFor();
    await page.getByLabel("Group by").fill("path");
    await button("Apply").click();
    const group = page
      .getByRole("table", { name: "Groups of past requests" })
      .locator("tr", { hasText: "/products/9" });
    await expect.poll(() => group.locator("th, td").first().innerText(), SOON).toBe("3");
  });

  it("shows a live row's own details if its request was not stored, and says that it has copied them", async () => {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    const missing = { code: "no-such-request", title: "No region remembers this request" };
    await page.route("**/v1/requests/*", (route) => route.fulfill({ status: 404, json: missing }));
    await open("Requests");
    const row = page.getByRole("table", { name: "Live requests" }).getByText("/products/4").first();
    await expect.poll(() => cdn.visit("/products/4", "DE").then(() => row.isVisible()), SOON).toBe(true);
    await row.click();
    await page
      .getByRole("dialog")
      .getByRole("row", { name: /^weur edge 200/ })
      .waitFor();
    await page.getByText(/^These details come from the list/).waitFor();
    await button("Copy").click();
    await page.getByText("Copied.").waitFor();
    expect(await page.evaluate("navigator.clipboard.readText()")).toMatch(/GET \S+\/products\/4\n.*weur +edge +200/s);
  });

  it("shows no rows below the error for an unreadable Since", async () => {
    await open("Requests");
    const rows = page.locator(".tail table");
    await expect.poll(() => cdn.visit("/products/1", "DE").then(() => rows.isVisible()), SOON).toBe(true);
    await page.getByLabel("Since").fill("yesterday");
    await button("Apply").click();
    await page.locator(".tail .error", { hasText: /^Since and Until take/ }).waitFor();
    expect(await rows.count()).toBe(0);
  });

  it("does not take one failed call for a lost connection", async () => {
    await page.route("**/v1/purges?*", (route) => route.fulfill({ status: 503, json: { title: "No hub" } }));
    await open("Purges");
    await page.getByRole("heading", { name: "The purges cannot be read" }).waitFor();
    await page.locator(".purges").getByText("No hub.").waitFor();
  });
});
