// The first screen in a real browser while the origin hangs, and after its recovery. All visitors want the same page and
// overlap, so their one fetch is never cancelled and no request fails.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser, watchedPage } from "../fixtures/browser.node.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";

const executable = findBrowser();
const reason = executable === undefined ? " (skipped: no chromium or chrome on this machine)" : "";

const recovery = Promise.withResolvers<void>();
const origin = createServer(async ({ url }, response) => {
  if (url === "/offer") await recovery.promise;
  response.writeHead(200, { "content-type": "text/html", "cache-control": "max-age=3600" }).end("<p>Tea</p>");
});

describe.skipIf(executable === undefined)(`the dashboard of a site whose origin hangs${reason}`, () => {
  let cdn: Running;
  let browser: Browser;

  beforeAll(async () => {
    await new Promise<void>((resolve) => origin.listen(0, "127.0.0.1", resolve));
    const site = { url: `http://127.0.0.1:${(origin.address() as AddressInfo).port}` };
    const input = { regions: { weur: {} }, origins: { site }, routes: [{ name: "all", origin: "site" }] };
    [cdn, browser] = await Promise.all([startCdn({ input, regions: ["weur"] }), startBrowser(executable ?? "")]);
  });
  afterAll(async () => {
    recovery.resolve();
    await browser?.close();
    await cdn?.end();
    origin.close();
  });

  it("says how many visitors wait and for how long, until the origin recovers", { timeout: 180_000 }, async () => {
    const { page } = await watchedPage(browser);
    page.setDefaultTimeout(60_000);
    await cdn.visit("/", "DE");
    await page.goto(`${cdn.cluster.control}/#token=${cdn.cluster.token}`);
    await page.getByRole("heading", { name: "Your site is up" }).waitFor();

    const visits = [];
    for (let visitor = 0; visitor < 3; visitor += 1) {
      visits.push(cdn.visit("/offer", "DE"));
      await page.waitForResponse("**/v1/regions");
    }
    await page.getByRole("heading", { name: "Requests are waiting for the origin site" }).waitFor();
    await page
      .locator(".verdict.warn")
      .getByText(/3 of \d requests to the origin site waited over 3 s/)
      .waitFor();

    recovery.resolve();
    expect((await Promise.all(visits)).map(({ status }) => status)).toEqual([200, 200, 200]);
    await page.getByRole("heading", { name: "Your site is up" }).waitFor();
  });
});
