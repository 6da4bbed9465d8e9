// A deployment's dashboard in a real browser: sign-in through Cloudflare Access, addresses in the audit log, a search of
// past days, an outage with its recovery, and the idle mode. Behind a stand-in for Access runs the whole deployed script
// on virtual time. The page's clock stands still too, so minutes pass only when a test says so.

import { KeyObject, verify } from "node:crypto";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { pagePolicy } from "../../control-plane/api/page/page-policy.web.ts";
import { bundleDashboard } from "../../control-plane/dashboard/build.node.ts";
import { DASHBOARD_LIMITS } from "../../control-plane/dashboard/limits.ts";
import { refreshPause } from "../../control-plane/dashboard/refresh-mode.ts";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { START } from "../cost/isolate.node.ts";
import { page as sitePage, WholeSite } from "../deployed/whole-site.node.ts";
import {
  type AccessProxy,
  APPLICATION,
  CLIENT_ADDRESS,
  RESOLVER_RULES,
  startAccessProxy,
  TEAM_KEYS,
} from "../fixtures/access-proxy.node.ts";
import { startBrowser, watchedPage } from "../fixtures/browser.node.ts";

const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";

const controlAccess = { ...APPLICATION, grants: [{ who: "ann@shop.example", scopes: ["admin"] }] };

describe.skipIf(executable === undefined)(`a deployment's dashboard${reason}`, () => {
  let [html, isDown] = ["", false];
  let pageHeaders: Record<string, string>;
  let browser: Browser;
  let site: WholeSite;
  let access: AccessProxy;
  let page: Page;
  let requests: string[];
  let turn: Promise<unknown> = Promise.resolve();

  /** Runs one piece of work at a time, because each of them moves the deployment's clock. */
  function inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    const result = turn.then(work);
    turn = result;
    return result;
  }

  function respond({ url }: Request): Response {
    if (url === `https://${APPLICATION.team}/cdn-cgi/access/certs`) return Response.json(TEAM_KEYS);
    if (isDown) throw new Error("Network connection lost.");
    return sitePage("a page", new URL(url).pathname === "/" ? { "cache-control": "no-store" } : {});
  }

  async function forward(request: Request): Promise<Response> {
    if (new URL(request.url).pathname === "/") return new Response(html, { headers: pageHeaders });
    return inTurn(async () => {
      const response = await site.sendToControl(request);
      return new Response(await site.until(response.text()), response);
    });
  }

  beforeAll(async () => {
    // Node would check each of Access's signatures in another thread, while virtual time runs on.
    const { subtle } = crypto;
    const verifyLater = subtle.verify.bind(subtle);
    vi.spyOn(subtle, "verify").mockImplementation(async (how, key, signature, data) =>
      key.algorithm.name === "RSASSA-PKCS1-v1_5"
        ? verify("sha256", data as Uint8Array, KeyObject.from(key), signature as Uint8Array)
        : verifyLater(how, key, signature, data),
    );
    html = await bundleDashboard();
    pageHeaders = { "content-type": "text/html", "content-security-policy": await pagePolicy(html) };
    browser = await startBrowser(executable ?? "", [`--host-resolver-rules=${RESOLVER_RULES}`, "--no-proxy-server"]);
  });
  afterAll(() => browser?.close());
  beforeEach(async () => {
    isDown = false;
    site = await WholeSite.start({ world: "one", config: { controlAccess }, respond });
    access = await startAccessProxy(forward);
    ({ page, requests } = await watchedPage(browser));
    await page.clock.install({ time: 0 });
    await page.clock.pauseAt(3_600_000);
  });
  afterEach(async () => {
    await page.context().close();
    access.close();
    await turn;
  });

  async function signIn(email = "ann@shop.example"): Promise<void> {
    await page.goto(access.url);
    await page.getByLabel("Email").fill(email);
    await page.keyboard.press("Enter");
  }

  const verdict = () => page.getByRole("region", { name: "State" });
  const up = () => page.getByRole("heading", { name: "Your site is up" }).waitFor();
  const refreshes = () => requests.filter((url) => url.endsWith("/v1/stats")).length;

  /** Moves the page's clock in small steps until it shows this text. No step is long enough to time out a request. */
  async function refreshUntil(text: RegExp): Promise<void> {
    const shown = async () => {
      await turn;
      await page.clock.runFor(500);
      return page.locator("body").innerText();
    };
    await expect.poll(shown, { timeout: 30_000, interval: 100 }).toMatch(text);
  }

  /** Visitors from Singapore, outside the shield's region, and the time until they are counted. */
  const visit = (...paths: string[]): Promise<number[]> =>
    inTurn(async () => {
      const visits = await site.steadily(paths.length, 1_000, (index) =>
        site.visit(paths[index] ?? "", { from: "SIN" }),
      );
      await site.pass(20_000);
      return visits.map(({ status }) => status);
    });

  it("signs a person in through Access, names her in a purge, and signs her out", async () => {
    await signIn();
    await up();
    await page.getByRole("link", { name: "/start" }).click();
    await page.getByRole("button", { name: "Purge this URL" }).click();
    const purges = async () => JSON.parse(await inTurn(() => site.text("/v1/purges"))).purges;
    await expect.poll(purges, { timeout: 30_000 }).toMatchObject([{ by: "access:ann@shop.example" }]);
    await page.getByRole("button", { name: "Close" }).click();
    await page.getByRole("link", { name: "Sign out" }).click();
    await page.getByText("You are logged out.").waitFor();
    await page.goto(access.url);
    await page.getByLabel("Email").waitFor();
  });

  it("shows in the audit log from which address a person has purged", async () => {
    await signIn();
    await up();
    await page.getByRole("link", { name: "/start" }).click();
    await page.getByRole("button", { name: "Purge this URL" }).click();
    await page.getByRole("button", { name: "Close" }).click();
    await page.getByRole("link", { name: "Access", exact: true }).click();
    await refreshUntil(/access:ann@shop\.example/);
    const entry = page.getByRole("table", { name: "Audit log" }).getByRole("row", { name: /ann@shop\.example/ });
    expect(await entry.locator("[data-name=Address]").innerText()).toBe(CLIENT_ADDRESS);
  });

  it.each([1280, 375])("finds requests that are days old, page by page, on a screen of %i px", async (width) => {
    const paths = Array.from({ length: DASHBOARD_LIMITS.dashboardPastRequests + 10 }, (_, index) => `/old/${index}`);
    await visit(...paths);
    await inTurn(() => site.pass(3 * 86_400_000));
    await page.clock.setSystemTime(START + site.time.now);
    await page.setViewportSize({ width, height: 800 });
    await signIn();
    await page.getByText(/^Updated /).waitFor({ state: "attached" });
    await page.goto(`${access.url}/?path=/old/&since=2d#requests`);
    await page.getByText(/^No stored request matches/).waitFor();
    await page.getByLabel("Since").fill("4d");
    await page.keyboard.press("Enter");
    const links = page.getByRole("table", { name: "Past requests" }).getByRole("link");
    await links.filter({ hasText: paths.at(-1) }).waitFor();
    const newer = await links.allTextContents();

    await page.getByRole("button", { name: "Older" }).press("Enter");
    await links.filter({ hasText: "/old/0" }).waitFor();
    const shown = [...newer, ...(await links.allTextContents())].map((text) => text.slice(text.indexOf("/")));
    expect(shown).toEqual(paths.toReversed());
    expect(await page.locator(":focus").innerText()).toBe("Older");
    expect((await page.getByLabel("Until").boundingBox())?.y).toBeGreaterThan(0);
    const overflowOf = (selector: string) =>
      page.locator(selector).evaluate((one) => one.scrollWidth - one.clientWidth);
    expect([await overflowOf("#tail-since"), await overflowOf("#tail-until")]).toEqual([0, 0]);

    await links.last().click();
    await page.getByRole("table", { name: "Tiers" }).getByRole("rowheader", { name: "apac" }).first().waitFor();
    expect(await overflowOf("dialog")).toBe(0);
  });

  it("shows no figures to a person whom Access admits, but who has no grant", async () => {
    await signIn("eve@shop.example");
    await page
      .getByText(/the scope read/)
      .first()
      .waitFor();
    expect(await page.getByRole("link", { name: "/start" }).count()).toBe(0);
  });

  it("says that the session has ended, and a reload leads to the login", async () => {
    await signIn();
    await up();
    access.sessions.clear();
    await refreshUntil(/session/i);
    await page.reload();
    await page.getByLabel("Email").waitFor();
  });

  it("is red in an outage, gives its age once nothing fails, and is green after a response", async () => {
    await visit("/", "/");
    await signIn();
    await up();

    isDown = true;
    const statuses = await visit("/tea", "/tea", "/tea", "/", "/", "/");
    expect(statuses.filter((status) => status >= 500)).toHaveLength(6);
    await refreshUntil(/The origin site is down[\s\S]*5xx 6/);
    expect(await verdict().getAttribute("class")).toContain("bad");

    isDown = false;
    await inTurn(() => site.pass(60_000));
    await page.reload();
    await refreshUntil(/The origin site failed 1 min ago[\s\S]*Most requests failed 1 min ago/);
    expect(await verdict().getAttribute("class")).toContain("warn");

    await inTurn(() => site.pass(600_000));
    await refreshUntil(/The origin site failed 11 min ago/);

    await visit("/", "/tea", "/tea", "/tea");
    await refreshUntil(/Your site is up/);
    await page.getByRole("table", { name: "URLs" }).getByRole("link", { name: "/tea" }).click();
    await page
      .getByRole("dialog")
      .getByText(/^Earlier: status 50\d/)
      .waitFor();
    await page
      .getByRole("dialog")
      .getByText(/^Cached in .*apac/)
      .waitFor();
  });

  it("refreshes rarely while nobody touches it, still finds an outage, and wakes at a touch", async () => {
    await signIn();
    await up();
    const notice = page.getByText("Touch the page for live figures.");
    const updated = () => notice.filter({ hasText: /Updated (now|\d s ago)/ }).waitFor();
    await page.clock.fastForward(DASHBOARD_LIMITS.dashboardIdleAfterMillis);
    await updated();
    const before = refreshes();

    isDown = true;
    await visit("/a", "/b", "/c", "/d");
    await page.clock.fastForward(60_000);
    await notice.filter({ hasText: "Updated 1 min ago" }).waitFor();
    expect(refreshes()).toBe(before);
    await page.clock.fastForward(refreshPause("idle", 3) - 60_000);
    await verdict().getByRole("heading", { name: "The origin site is down" }).waitFor();
    expect(refreshes()).toBe(before + 1);

    await page.mouse.move(7, 7);
    await notice.waitFor({ state: "detached" });
    await expect.poll(refreshes).toBe(before + 2);
  });
});
