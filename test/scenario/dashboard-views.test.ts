// Every view of the dashboard on a desk and on a phone, in light and dark: nothing scrolls sideways, and axe-core
// finds nothing that keeps people out. And the views that show requests.

import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type { AxeResults, RunOptions } from "axe-core";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { endingsOf } from "../../config/runtime/metrics/endings.ts";
import { EXAMPLES } from "../../control-plane/api/examples.ts";
import type { StatsResponse } from "../../control-plane/api/observe/stats.ts";
import type { TrafficResponse } from "../../control-plane/api/observe/traffic.ts";
import { bundleDashboard } from "../../control-plane/dashboard/build.node.ts";
import { VIEW_NAMES, type ViewName } from "../../control-plane/dashboard/views.ts";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser, watchedPage } from "../fixtures/browser.node.ts";
import { FAKE_TOKEN, type FakeControlApi, startFakeControlApi } from "../fixtures/fake-control-api.node.ts";

const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";
const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Dots that are no circles, and dots with their text below them instead of beside them. */
const MISPLACED_DOTS = `[...document.querySelectorAll("td .dot, th .dot")].filter((dot) => {
  const own = dot.getBoundingClientRect();
  const text = document.createRange();
  text.selectNode(dot.nextSibling);
  return Math.abs(own.width - own.height) > 0.5 || text.getBoundingClientRect().left < own.right;
}).map((dot) => dot.parentElement.outerHTML)`;

/** Each screen, with the colour schemes in which it is checked. */
const SCREENS = [
  ["a desk", 1280, ["light", "dark"]],
  ["a tablet", 800, ["light"]],
  ["a phone", 390, ["light", "dark"]],
  ["a small phone", 320, ["light"]],
] as const;
type Scheme = "light" | "dark";
/** The options of axe-core. The dark scheme changes only colours, so it needs only the rules about colours. */
const AXE_OPTIONS: Record<Scheme, RunOptions> = {
  light: { resultTypes: ["violations"] },
  dark: { resultTypes: ["violations"], runOnly: ["color-contrast", "link-in-text-block"] },
};

describe.skipIf(executable === undefined)(`the dashboard's views${reason}`, () => {
  let browser: Browser;
  let api: FakeControlApi;
  let page: Page;

  beforeAll(async () => {
    browser = await startBrowser(executable ?? "");
    // axe-core needs what the page's own policy forbids.
    ({ page } = await watchedPage(browser, { bypassCSP: true }));
    api = await startFakeControlApi(await bundleDashboard());
    api.cluster.advance(1300);
    api.cluster.down.add("apac");
    api.cluster.lost.set("apac", 130);
    api.cluster.cut.set(["weur", "sam"], 40);
    api.cluster.spared.add("enam");
    const scopes = { urls: ["https://shop.example/tea"], prefixes: [], tags: [], hosts: [], everything: false };
    api.cluster.spread(
      api.cluster.accept({ soft: true, scopes, by: "deploy".repeat(11).slice(0, 64), reason: "a new price" }),
      ["weur"],
    );
  });
  afterAll(async () => {
    await browser?.close();
    await api?.close();
  });

  /** Loads the dashboard anew. */
  async function open(width = 1280): Promise<void> {
    await page.goto("about:blank");
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme: "light" });
    await page.goto(`${api.url}/#token=${FAKE_TOKEN}`);
    await page.getByRole("heading", { name: "apac is lost" }).waitFor();
  }

  async function show(view: ViewName): Promise<void> {
    await page.getByRole("navigation").locator(`a[href="#${view}"]`).click();
    await page.locator(`.view-${view}`).waitFor();
    await expect.poll(() => page.getByText("Loading.", { exact: true }).count()).toBe(0);
    expect(await page.locator(".view .error").allInnerTexts()).toEqual([]);
    if (view === "requests") await page.getByText("GET shop.example/tea?size=2").waitFor();
  }

  async function openUrl(): Promise<void> {
    await show("site");
    await page.getByRole("link", { name: "/img/7.jpg" }).click();
    await page.getByText("apac serves a visitor in JP").waitFor();
  }

  async function openReceipt(): Promise<void> {
    await show("purges");
    await page.getByRole("link", { name: /^Receipt / }).click();
    await page.getByText("the region is lost").waitFor();
  }

  async function violations(colorScheme: Scheme): Promise<string[]> {
    await page.emulateMedia({ colorScheme });
    // Colours may change gradually.
    await page.evaluate(
      "document.getAnimations().filter((one) => one instanceof CSSTransition).forEach((one) => one.finish())",
    );
    const run = `axe.run(${JSON.stringify(AXE_OPTIONS[colorScheme])}).then(({ violations }) => violations)`;
    const found = (await page.evaluate(run)) as AxeResults["violations"];
    return found.flatMap(({ id, nodes }) =>
      nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
    );
  }

  it("mark what is chosen, and keep their dots, in forced colours", async () => {
    await open();
    await page.emulateMedia({ forcedColors: "active" });
    onTestFinished(() => page.emulateMedia({ forcedColors: "none" }));
    await show("purges");
    const underlined = `[...document.querySelectorAll("nav a, .tabs label")]
      .filter((one) => getComputedStyle(one).textDecorationLine === "underline").map((one) => one.innerText.trim())`;
    expect(await page.evaluate(underlined)).toEqual(["Purges", "URLs"]);
    const background = (selector: string) =>
      page.evaluate(`getComputedStyle(document.querySelector("${selector}")).backgroundColor`);
    expect(await background(".dot")).not.toBe(await background("body"));
  });

  it("say what each route costs the origin", async () => {
    await open();
    const cells = page.getByRole("table", { name: "Origin time by route" }).locator("tbody tr > *");
    await expect
      .poll(() => cells.allInnerTexts())
      .toEqual([
        ...["search-results-with-many-filters", "3.00k", "1.20k", "0", "12", "2.50 s"],
        ...["pages", "32.4", "400", "250", "0", "81.0 ms"],
      ]);
  });

  it.each(SCREENS)("fit %s, and people can use them with any device", async (name, width, schemes) => {
    await open(width);
    await page.evaluate(AXE);
    for (const view of [...VIEW_NAMES, "receipt", "url"] as const) {
      await (view === "url" ? openUrl() : view === "receipt" ? openReceipt() : show(view));
      const height = await page.evaluate<number>("document.documentElement.scrollHeight");
      if (name === "a desk") expect([view, height <= 3 * 900]).toEqual([view, true]);
      const wider = `[...document.querySelectorAll("html, body, main, section, dialog, table, td, .why")].filter((box) => box.scrollWidth > box.clientWidth + 1).map((box) => box.tagName + "." + box.className)`;
      expect([view, await page.evaluate(wider)]).toEqual([view, []]);
      expect([view, await page.evaluate(MISPLACED_DOTS)]).toEqual([view, []]);
      for (const scheme of schemes) {
        expect([view, scheme, await violations(scheme)]).toEqual([view, scheme, []]);
        const folder = process.env.MERIDIAN_SCREENSHOTS;
        if (folder === undefined) continue;
        mkdirSync(folder, { recursive: true });
        await page.screenshot({ path: join(folder, `${view}, ${name}, ${scheme}.png`), fullPage: true });
      }
      if (view === "receipt") await page.goBack();
    }
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByLabel("API token").waitFor();
    for (const scheme of schemes) expect(await violations(scheme)).toEqual([]);
  });

  describe("of requests", () => {
    beforeEach(async () => {
      await open();
      await show("requests");
    });

    it("show requests as they happen, as text, until paused", async () => {
      const table = page.getByRole("table", { name: "Live requests" });
      await table.getByText("GET shop.example/<b>coffee</b>").waitFor();
      await page.getByText("apac did not respond. 170 more were too many to show.").waitFor();
      await page.getByRole("button", { name: "Pause" }).click();
      await page.getByText("Not listening.").waitFor();
      expect(await table.getByRole("row").count()).toBe(4);
    });

    it("stop listening when another view opens", async () => {
      const ended = page.waitForEvent("requestfailed", (request) => request.url().includes("/v1/tail"));
      await show("site");
      await ended;
    });
  });

  it("say once what to do about a cause of misses, however many URLs and routes have it", async () => {
    await open();
    await show("caching");
    expect(await page.getByText("each query string is cached separately").count()).toBe(2);
    expect(await page.getByText('See "Caching advice".').count()).toBe(1);
  });

  it("point from a cause of misses only to advice that addresses it", async () => {
    const advice = EXAMPLES.tops.advice.map((one) => ({ ...one, causes: ["new"] }));
    onTestFinished(() => page.unrouteAll({ behavior: "wait" }));
    await page.route("**/v1/top", (route) => route.fulfill({ json: { ...EXAMPLES.tops, advice } }));
    await open();
    await show("caching");
    await page.getByRole("heading", { name: "Caching advice" }).waitFor();
    const row = page.getByRole("table", { name: "Miss causes" }).getByRole("row", { name: /each query string/ });
    expect(await row.innerText()).toContain("leave it out of the key with key.query.");
  });

  it.each([
    [60, []],
    [55, [expect.stringMatching(/^Region and coalesced include 5 misses /)]],
  ])("draw %i hits together in one colour, and the shield in another", async (hits, notes) => {
    const endedAt = endingsOf(100, { edge: 30, region: 20, coalesced: 10, shield: 15, origin: 25 });
    onTestFinished(() => page.unrouteAll({ behavior: "wait" }));
    await page.route("**/v1/traffic*", async (route) => {
      const traffic = (await (await route.fetch()).json()) as TrafficResponse;
      await route.fulfill({ json: { ...traffic, total: { ...traffic.total, requests: 100, hits, endedAt } } });
    });
    await open();
    const panel = page.getByRole("region", { name: "Where requests ended" });
    const bracket = await panel.getByText(`${hits} hits`).boundingBox();
    const bar = panel.getByRole("img");
    expect(await bar.locator("span").allInnerTexts()).toEqual(["edge", "region", "coalesced", "shield", "origin"]);
    expect(bracket.width / (await bar.boundingBox()).width).toBeCloseTo(hits / 100);
    expect(await panel.locator(".title p").allInnerTexts()).toEqual(notes);
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      const colours = await page.evaluate<string[]>(
        `[...document.querySelectorAll(".ending-bar .swatch")].map((part) => getComputedStyle(part).backgroundColor)`,
      );
      expect(colours.map((colour) => colours.indexOf(colour))).toEqual([0, 0, 0, 3, 4]);
    }
  });

  it("put a cookie that changes pages before all other advice", async () => {
    const [forHits] = EXAMPLES.tops.advice;
    const urgent = { ...forHits, preventsWrongPages: true, steps: [{ text: "Set:", lines: ["bypassCookies"] }] };
    await open();
    await page.route("**/v1/top", (route) => route.fulfill({ json: { ...EXAMPLES.tops, advice: [urgent, forHits] } }));
    await show("caching");
    await page.getByText("Cookies that change pages", { exact: true }).waitFor();
    expect(await page.locator(".advice-list").first().locator("code").allInnerTexts()).toEqual(["bypassCookies"]);
    await page.unroute("**/v1/top");
  });

  it("name the cookies that cost hits, with the line to add", async () => {
    await open();
    await show("caching");
    expect(await page.locator(".cookies tbody tr").innerText()).toMatch(/^banner_closed\s+pages\s+310\s+290\s+0\s+20/);
    expect(await page.locator(".more-hits code").innerText()).toBe('key: { query: { except: ["gclid"] } },');
  });

  it("say of a URL whether it is cached, and what every region has stored", async () => {
    await open();
    await openUrl();
    await page.getByText("Cached in apac: fresh for another 58 min.").waitFor();
    const table = page.getByRole("table", { name: "Cache contents by region" });
    expect(await table.innerText()).toMatch(/apac\s+fresh for another 58 min\s+The stored response, from memory\./);
  });

  it("say why a region changed its version: with the comment, unless it returned from a failed canary", async () => {
    await open();
    await show("network");
    expect(await page.locator('td[data-name="Reason"]').allInnerTexts()).toEqual([
      "deploy: images for a day (canary)",
      "deploy: it had only 3 requests",
      "deploy: canary",
      expect.stringMatching(/^deploy_of_the_shop.*: rollback to 0$/),
    ]);
  });

  it("draw the path of a miss around a lost shield, and say it in words, for the origin that is chosen", async () => {
    await open();
    await show("network");
    const paths = page.locator("#miss-paths dd");
    expect(await paths.allInnerTexts()).toEqual([
      "wnam, sam, weur, eeur, oc, afr, me → shield enam → origin shop",
      "wnam, enam, sam, weur, eeur, afr, me → shield oc → origin media (place assumed)",
    ]);
    await page.getByLabel("Origin on the map").focus();
    await page.keyboard.press("ArrowDown");
    await expect.poll(() => paths.count()).toBe(1);
    expect(await page.locator(".map .marker.shield text").allTextContents()).toEqual(["enam"]);
    expect(await page.locator(".map .origin text").allTextContents()).toEqual(["shop", "media"]);
    expect([await page.locator(".miss.to-shield").count(), await page.locator(".miss.to-origin").count()]).toEqual([
      7, 1,
    ]);
  });

  it("have room for the second path that a cut link to the shield adds", async () => {
    await open();
    await show("network");
    await page.getByLabel("Origin on the map").selectOption("shop");
    const paths = page.locator("#miss-paths dd");
    await paths.nth(1).waitFor({ state: "detached" });
    const height = async () => (await page.locator("#miss-paths").boundingBox()).height;
    const before = await height();
    const link = ["weur", "enam"];
    api.cluster.cut.set(link, 1);
    onTestFinished(() => void api.cluster.cut.delete(link));
    await paths.nth(1).waitFor();
    expect(await height()).toBeCloseTo(before, 0);
  });

  it("show each shard's share of the keys, in a table that the keyboard opens", async () => {
    await open();
    await show("network");
    const shares = (region: string) =>
      page
        .getByRole("table", { name: `Shards of ${region}` })
        .locator('[data-name="Share of keys"]')
        .allInnerTexts();
    expect((await shares("wnam")).map((share) => Math.round(Number.parseFloat(share)))).toEqual([25, 25, 0, 50]);
    await page.locator(".shards summary", { hasText: "weur" }).press("Enter");
    expect(await shares("weur")).toHaveLength(4);
    expect(await page.locator(".shards summary", { hasText: "apac" }).innerText()).toMatch(/^apac\s+unknown\s*$/);
  });

  /** Opens the Network view. Shard 0 of `weur` holds 1 byte of a memory that is 99 % full, and its disk is at 30 %. */
  async function showFullMemory(): Promise<void> {
    const none = { evictedFresh: 0, evictedExpired: 0, refused: 0 };
    const cache = (usedBytes: number, recent = none) => ({ usedBytes, capacityBytes: 100, total: recent, recent });
    const shard = { shard: 0, entries: 1, entryBytes: 1, memory: cache(99, { ...none, refused: 5 }), disk: cache(30) };
    const caches = { shards: [shard], edge: { total: none, recent: none } };
    onTestFinished(() => page.unrouteAll({ behavior: "wait" }));
    await page.route("**/v1/stats*", async (route) => {
      const stats = (await (await route.fetch()).json()) as StatsResponse;
      const regions = stats.regions.map((one) => (one.region === "weur" ? { ...one, caches } : one));
      await route.fulfill({ json: { ...stats, regions } });
    });
    await open();
    await show("network");
  }

  it("show what a shard holds itself, and not the fill of a memory that it may share", async () => {
    await showFullMemory();
    const row = page.getByRole("table", { name: "Shards of weur" }).getByRole("row", { name: /^weur 0/ });
    expect(await row.innerText()).toMatch(/^weur 0\s+[\d.]+ %\s+1 response, 1 B\s+5 refused\s+30\.0 % of 100 B\s+0$/);
  });

  it("list the caches that evict, with too small in bold, and the others on request", async () => {
    await showFullMemory();
    const panel = page.getByRole("region", { name: "Caches" });
    const names = () => panel.getByRole("rowheader").allInnerTexts();
    await panel.getByText("The other 2 caches are large enough.").waitFor();
    expect(await names()).toEqual(["weur memory"]);
    expect(await panel.locator(".warn").count()).toBe(0);
    const weight = `getComputedStyle(document.querySelector('.caches [data-name="Verdict"]')).fontWeight`;
    expect(await page.evaluate(weight)).toBe("600");
    await panel.getByRole("button", { name: "Show all 3" }).press("Enter");
    await expect.poll(names).toEqual(["weur memory", "weur disk", "weur edges"]);
  });

  it("can be reached with the keyboard, and the focus is visible", async () => {
    await open();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.locator(".view-caching").waitFor();
    const outline = await page.evaluate("getComputedStyle(document.activeElement).outlineStyle");
    expect(outline).toBe("solid");
  });
});
