// The latency report in a real browser: it makes no requests and draws its chart, in both colour schemes.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { epochMillis, millis } from "../../config/runtime/units.ts";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { PLACE_OF_REGION } from "../../control-plane/latency/places.ts";
import type { LatencyReport } from "../../control-plane/latency/report.ts";
import { reportHtml } from "../../control-plane/latency/report-html.node.ts";
import { seriesOf } from "../control-plane/latency/report-of.ts";
import { startBrowser } from "../fixtures/browser.node.ts";

const executablePath = findBrowser();

/** The longest texts of the table's last two columns. */
const DETAILS = {
  hitsFrom: { edge: 20, confirmed: 4, region: 6 },
  serverTimingP50: { edge: millis(3), route: millis(12), shard: millis(4), shield: millis(80), origin: millis(174) },
};

const report: LatencyReport = {
  v: 1,
  url: "https://cdn.example/",
  directUrl: "https://origin.example/",
  startedAt: epochMillis(0),
  tookMillis: millis(1000),
  samples: 30,
  concurrency: 1,
  machineBusy: 0.2,
  clients: "placed",
  places: Object.entries(PLACE_OF_REGION).map(([region, place], index) => ({
    ...place,
    region,
    series: {
      cold: seriesOf(100 + index * 20),
      warm: { ...seriesOf(5 + index * 30), ...DETAILS },
      direct: seriesOf(150),
    },
  })),
  notes: [],
};

describe.skipIf(executablePath === undefined)("the report in a browser (skipped without chromium)", () => {
  let browser: Browser;
  let address: string;
  beforeAll(async () => {
    const folder = mkdtempSync(join(tmpdir(), "meridian-"));
    const file = join(folder, "report.html");
    writeFileSync(file, await reportHtml(report));
    address = pathToFileURL(file).href;
    browser = await startBrowser(executablePath ?? "");
    return () => rmSync(folder, { recursive: true });
  });
  afterAll(() => browser?.close());

  it("shows the kinds of probes and their p50 on a phone without scrolling", async () => {
    const page = await browser.newPage({ viewport: { width: 390, height: 844 } });
    await page.goto(address, { waitUntil: "load" });
    const p50 = await page.locator("thead th", { hasText: "p50" }).boundingBox();
    expect(p50?.x).toBeGreaterThan(0);
    expect((p50?.x ?? 390) + (p50?.width ?? 390)).toBeLessThan(390);
    await page.close();
  });

  it("fits its table on a desk, with each heading above its values", async () => {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    await page.goto(address, { waitUntil: "load" });
    const hidden = `((box) => box.scrollWidth - box.clientWidth)(document.querySelector(".scroll"))`;
    expect(await page.evaluate(hidden)).toBe(0);
    const alignments = (cells: string) =>
      page.evaluate(`[...document.querySelectorAll("${cells}")].map((cell) => getComputedStyle(cell).textAlign)`);
    expect(await alignments("thead th")).toEqual(await alignments("tbody tr:first-child > *"));
    await page.close();
  });

  it("lists the places on a phone, where the map's labels would be too small", async () => {
    const page = await browser.newPage({ viewport: { width: 390, height: 844 } });
    await page.goto(address, { waitUntil: "load" });
    expect(await page.locator(".map text:visible").count()).toBe(0);
    expect(await page.locator(".places span:visible").count()).toBe(report.places.length);
    await page.close();
  });

  it.each(["light", "dark"] as const)(
    "draws everything in %s colours, without an error and without a request",
    async (colorScheme) => {
      const page = await browser.newPage({ colorScheme, viewport: { width: 1200, height: 900 } });
      const requests: string[] = [];
      const errors: string[] = [];
      page.on("request", (request) => requests.push(request.url()));
      page.on("pageerror", (error) => errors.push(String(error)));
      page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
      await page.goto(address, { waitUntil: "load" });

      // The first place's cold p50 is 100 ms, so its bar ends where the axis has a hundred.
      const box = async (selector: string) =>
        (await page.locator(selector).last().boundingBox()) ?? { x: NaN, width: NaN };
      const [bar, end] = [await box(".bars:first-of-type .cold.p50"), await box(".axis span")];
      const longest = Number(await page.locator(".axis span").last().textContent());
      expect((bar.width / (end.x - bar.x)) * longest).toBeCloseTo(100, -1);
      const colours = await page.evaluate(
        `new Set([...document.querySelectorAll(".bar .p50")].map((part) => getComputedStyle(part).backgroundColor)).size`,
      );
      expect(colours).toBe(3);
      expect(await page.locator(".bar[title]").count()).toBe(3 * report.places.length);
      expect(await page.locator("svg.map circle.place").count()).toBe(report.places.length);
      expect(await page.locator("svg.map path.arc").count()).toBe(report.places.length);
      expect(await page.locator("tbody tr").count()).toBe(3 * report.places.length);
      expect(errors).toEqual([]);
      expect(requests).toEqual([address]);
      await page.close();
    },
  );
});
