// `resetAge` in a real browser: a file that is older than its `max-age` is requested once, instead of at every view.
// The origin's `Age` and `Date` stand for two minutes in the cache, because the browser's clock cannot be advanced.

import { expect, onTestFinished, test } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser } from "../fixtures/browser.node.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

const executablePath = findBrowser();

test.skipIf(executablePath === undefined)(
  "five views request a file once with resetAge, and five times without",
  async () => {
    const origin = await startPlainOrigin();
    onTestFinished(origin.stop);
    const cdn = await launchScript(new URL("../../edge/worker.ts", import.meta.url), {
      origins: { site: { url: origin.url } },
      regions: { weur: { shards: 1 } },
      routes: [
        { name: "reset", match: { paths: ["/reset.js"] }, origin: "site", resetAge: true },
        { name: "all", origin: "site" },
      ],
    });
    onTestFinished(() => cdn.dispose());
    const door = await cdn.ready;
    const browser = await startBrowser(executablePath as string);
    onTestFinished(() => browser.close());

    async function requestsInFiveViews(path: string): Promise<number> {
      const age = { age: "120", date: new Date(Date.now() - 120_000).toUTCString() };
      const headers = { ...age, "content-type": "text/javascript", "cache-control": "max-age=60, s-maxage=86400" };
      origin.pages.set(path, { headers, body: Buffer.from("// A script") });
      origin.pages.set(`${path}.html`, { body: Buffer.from(`<script src="${path}"></script>`) });
      const file = new URL(path, door).href;
      await expect
        .poll(async () => (await fetch(file)).headers.get("cache-status"), { timeout: 20_000 })
        .toContain(";hit");
      const page = await browser.newPage();
      const requestIds = new Set<string | undefined>();
      for (const _ of [1, 2, 3, 4, 5]) {
        await page.goto("about:blank");
        const [response] = await Promise.all([page.waitForResponse(file), page.goto(`${file}.html`)]);
        requestIds.add(response.headers()["meridian-request-id"]);
      }
      return requestIds.size;
    }
    expect([await requestsInFiveViews("/reset.js"), await requestsInFiveViews("/usual.js")]).toEqual([1, 5]);
  },
);
