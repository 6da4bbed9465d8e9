// The dashboard with a real cluster: three regions in three processes, and a person who watches, purges and drains. The
// page is compared with what clients get at the front door. Edge cases are in dashboard.test.ts.

import { execFile } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser, type WatchedPage, watchedPage } from "../fixtures/browser.node.ts";
import { cacheStatusOf, HIT, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";

const SHORT_HEARING = fileURLToPath(new URL("./short-hearing/local.worker.ts", import.meta.url));
const MERIDIAN = fileURLToPath(new URL("../../control-plane/cli/meridian.mjs", import.meta.url));
/** Edges learn of a listener within some seconds. */
const LISTENED = { timeout: 30_000, interval: 500 };
const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";

describe.skipIf(executable === undefined)(`the dashboard of a running cluster${reason}`, () => {
  let cdn: Running;
  let browser: Browser;
  let watched: WatchedPage;
  let shiftedBefore: number;

  beforeAll(async () => {
    [cdn, browser] = await Promise.all([
      startCdn({ regions: ["weur", "enam", "apac"], waits: "as-deployed", workerEntry: SHORT_HEARING }),
      startBrowser(executable ?? ""),
    ]);
    watched = await watchedPage(browser);
    // A hub notices that another one is silent when it next renews its hearing, after seconds.
    watched.page.setDefaultTimeout(60_000);
    await watched.page.goto(`${cdn.cluster.control}/#token=${cdn.cluster.token}`);
  });
  afterAll(async () => {
    await browser?.close();
    await cdn?.end();
  });

  const row = (id: string) =>
    watched.page
      .getByRole("row")
      .filter({ has: watched.page.getByRole("rowheader", { name: new RegExp(`^${id}\\b`) }) });

  const verdict = (sentence: string) => watched.page.getByRole("heading", { name: sentence }).waitFor();
  const open = (view: string) => watched.page.getByRole("link", { name: view, exact: true }).click();

  it("opens with the link from the start screen, and shows every region as healthy", async () => {
    const { page } = watched;
    await page.locator(".verdict.good").getByText("All 3 regions serve clients").waitFor();
    expect(page.url()).toBe(`${cdn.cluster.control}/`);
    await open("Network");
    for (const id of ["weur", "enam", "apac"]) await row(id).filter({ hasText: "live" }).waitFor();
  });

  it("shows the traffic that clients make", async () => {
    const { page } = watched;
    await open("Requests");
    await page.getByText("Listening.", { exact: true }).waitFor();
    const shown = page.getByRole("table", { name: "Live requests" }).getByText("/products/1").first();
    await expect
      .poll(async () => {
        await cdn.visit("/products/1", "JP");
        return shown.isVisible();
      }, LISTENED)
      .toBe(true);
    await open("Site");
    await page.getByRole("img", { name: /Hit ratio over time: \d/ }).waitFor();
    await page.getByRole("img", { name: /Time to first byte over time: mean \d/ }).waitFor();
  });

  it("explains which region would serve a URL, and what is stored where", async () => {
    const { page } = watched;
    await page.getByRole("link", { name: "/products/1" }).click();
    await page.getByLabel("Visitor in").fill("JP");
    await page.keyboard.press("Enter");
    await page.getByText("apac serves a visitor in JP").waitFor();
    await row("apac").getByText("fresh for another").waitFor();
    await page.getByRole("button", { name: "Close" }).click();
    await page.getByRole("dialog").waitFor({ state: "hidden" });
  });

  it("shows the health of origins", async () => {
    await open("Network");
    await watched.page.getByRole("table", { name: "Origin health" }).getByText("healthy").first().waitFor();
  });

  it("purges a URL, shows when it is applied, and clients get a new response", async () => {
    const { page } = watched;
    expect(cacheStatusOf(await cdn.visit("/products/1", "JP"))).toMatch(HIT);
    await open("Purges");
    await page.getByRole("textbox", { name: "URLs" }).fill(`${cdn.cluster.frontDoor}/products/1`);
    await page.getByLabel("Reason").fill("<b>a new price</b>");
    await page.getByRole("button", { name: "Purge 1 URL" }).click();
    await page.locator(".receipt").getByText("applied in 3 of 3 regions").waitFor();
    expect(await page.locator(".receipt .dot.applied, .receipt .dot.complete").count()).toBe(3);
    await page.locator(".purges").getByText("<b>a new price</b>").waitFor();
    expect(cacheStatusOf(await cdn.visit("/products/1", "JP"))).not.toMatch(HIT);
  });

  it("refills after a purge, and shows the result", async () => {
    const { page } = watched;
    await page.getByRole("textbox", { name: "URLs" }).fill(`${cdn.cluster.frontDoor}/products/1`);
    await page.getByRole("checkbox", { name: "Refill" }).check();
    await page.getByRole("button", { name: "Purge 1 URL" }).click();
    await page.getByText("Refill: 1 response warm, for 1 URL.").waitFor();
  });

  it("shows the error for a URL at its line, and sends nothing", async () => {
    const { page } = watched;
    await page.getByRole("textbox", { name: "URLs" }).fill(`${cdn.cluster.frontDoor}/\n${cdn.cluster.frontDoor}/*.css`);
    await page.getByRole("button", { name: "Purge", exact: true }).click();
    await page.locator(".errors").getByText("Line 2:").waitFor();
    expect(watched.complaints).toEqual([]);
  });

  it("opens the receipt of a large purge from the form, and downloads a file that purge verify accepts", async () => {
    const { page } = watched;
    // Lists shorten a purge of more than 100 scopes.
    const urls = Array.from({ length: 120 }, (_, index) => `${cdn.cluster.frontDoor}/tea/${index}`);
    await page.getByRole("textbox", { name: "URLs" }).fill(urls.join("\n"));
    await page.getByRole("button", { name: "Purge 120 URLs" }).click();
    await page.locator(".receipt").getByRole("link").click();
    const dialog = page.getByRole("dialog", { name: "Purge receipt" });
    await dialog.getByText("Complete.").waitFor();
    await dialog.getByText("120 scopes").waitFor();
    const regions = dialog.getByRole("list", { name: "Regions" }).getByRole("listitem");
    await expect.poll(() => regions.filter({ hasText: /\d m?s/ }).count(), LISTENED).toBe(3);

    const downloading = page.waitForEvent("download");
    await dialog.getByRole("button", { name: "Download" }).press("Enter");
    const download = await downloading;
    const file = await download.path();
    const saved = JSON.parse(readFileSync(file, "utf8"));
    expect(saved.scopes.urls).toEqual(urls);
    await dialog.getByText(`purge verify --receipt ${download.suggestedFilename()}`).waitFor();
    const env = { ...process.env, MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: cdn.cluster.token };
    const words = [MERIDIAN, "purge", "verify", "--receipt", file];
    // A receipt that is forged, or not in every region, gives an exit code other than 0, which rejects.
    const { stdout } = await promisify(execFile)(process.execPath, words, { env });
    expect(stdout).toContain(`${saved.id}  complete`);
    await page.keyboard.press("Escape");
    await page.waitForURL(/#purges$/);
  });

  it("opens a receipt from the audit log", async () => {
    const { page } = watched;
    await open("Access");
    await page.getByRole("row").filter({ hasText: "/tea/0" }).getByRole("link", { name: "purge" }).click();
    await page.getByRole("dialog").getByText("120 scopes").waitFor();
    await page.goBack();
  });

  it("drains a region, whose clients then go elsewhere, and undrains it", async () => {
    const { page } = watched;
    expect(regionOf(await cdn.visit("/", "JP"))).toBe("apac");
    await open("Network");
    await page.getByRole("button", { name: "Drain apac" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Drain", exact: true }).click();
    await page.getByRole("button", { name: "Undrain apac" }).waitFor();
    await verdict("2 of 3 regions serve clients (drained: apac)");
    await expect.poll(async () => regionOf(await cdn.visit("/", "JP"))).not.toBe("apac");
    await page.getByRole("button", { name: "Undrain apac" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Undrain", exact: true }).click();
    await verdict("All 3 regions serve clients");
    await expect.poll(async () => regionOf(await cdn.visit("/", "JP"))).toBe("apac");
  });

  it("shows a cut link until it is healed", async () => {
    const { page } = watched;
    shiftedBefore = await watched.layoutShift();
    cdn.cluster.cables.cut("weur", "apac", "silent");
    await verdict("The link weur → apac is cut");
    await page.getByRole("img", { name: /; cut links: weur to apac$/ }).waitFor();
    cdn.cluster.cables.heal("weur", "apac");
    await verdict("All 3 regions serve clients");
  }, 120_000);

  it("shows that a region is lost, and that it is back", async () => {
    await cdn.cluster.stopRegion("enam");
    await verdict("enam is lost");
    expect(await row("enam").innerText()).toContain("lost");
    await cdn.cluster.startRegion("enam");
    await verdict("All 3 regions serve clients");
  }, 120_000);

  it("made no request to any other origin, logged no error, and moved nothing when alerts came and went", async () => {
    const { origin } = new URL(cdn.cluster.control);
    expect(watched.requests.filter((url) => !url.startsWith("data:") && new URL(url).origin !== origin)).toEqual([]);
    expect(watched.complaints).toEqual([]);
    expect((await watched.layoutShift()) - shiftedBefore, await watched.moved()).toBeLessThan(0.02);
    const folder = process.env.MERIDIAN_SCREENSHOTS;
    if (folder === undefined) return;
    mkdirSync(folder, { recursive: true });
    await watched.page.screenshot({ path: join(folder, "live.png"), fullPage: true });
  });
});
