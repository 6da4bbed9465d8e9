// The files of a page view beside those that Chromium requests for the same markup.

import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { filesOfPage } from "../../control-plane/latency/page-files.ts";
import { startBrowser } from "../fixtures/browser.node.ts";

const executablePath = findBrowser();
const PAGE = new URL("http://127.0.0.1/shop/");

const widths = (name: string): string => [400, 800, 1300, 2000].map((w) => `${name}-${w}.png ${w}w`).join(", ");

const MARKUP = {
  "noscript in the head and the body": `<noscript><img src=pixel.gif><link rel=stylesheet href=plain.css></noscript>
    <body><noscript><p><img src=fallback.png></noscript><template><p><img src=later.png></template><img src=a.png>`,
  scripts: `<script src=a.js></script><script type=module nomodule src=b.js></script><script nomodule src=c.js></script>
    <script type=" Text/JavaScript " src=d.js></script><script type=text/plain src=e.js></script>
    <script type=text/typescript src=f.ts></script><script type=text/partytown src=g.js></script><script src=""></script>`,
  links: `<base href=/static/><link rel=stylesheet href=a.css media=print><link rel=stylesheet href=b.css disabled>
    <link rel="alternate stylesheet" title=c href=c.css><link rel=modulepreload href=d.js><link rel=image_src href=e.png>
    <link rel=preload as=font crossorigin href=f.woff2><link rel=apple-touch-icon href=g.png><a href=next>Next</a>
    <link rel=preload as=image href=h.png media="(max-width: 600px)"><link rel=prefetch as=script href=i.js>
    <link rel=preload as=image href=j.png imagesrcset="${widths("j")}" imagesizes=50vw>`,
  densities: `<img src=a.png srcset="a2.png 2x"><img src=b.png srcset="b2.png 2x,b1.png"><img srcset="c3.png 3x, c2.png 1.5x">
    <img srcset="/w_4,h_3/d.png, /w_8,h_6/d.png 2x"><img src=e.png srcset=""><img src=""><img data-src=f.png>
    <img src=g.png srcset="data:image/gif;base64,R0lGODlh 1x">`,
  widths: `<img src=a.png srcset="${widths("a")}"><img srcset="${widths("b")}" sizes=400px><img src=c.png srcset="c1.png 90w, c2.png 99w">
    <img srcset="${widths("d")}" sizes="(max-width: 768px) 100vw, (max-width: 1200px) 50vw, 33vw">
    <img srcset="${widths("e")}" sizes="(min-width: 40em) and (max-width: 80em) 20rem, 100vw">
    <img srcset="${widths("f")}" sizes="(width > 1280px) 300px, (width >= 1280px) 700px, 2000px">
    <img srcset="${widths("g")}" sizes="(max-width: 600px) calc(100vw - 2rem), 600px">`,
  pictures: `<picture><source type=image/heic srcset=a.heic><source type=image/avif srcset=a.avif>
      <source type=image/webp srcset=a.webp><img src=a.jpg></picture>
    <picture><source media="(max-width: 600px)" srcset=b1.png><source media="(prefers-color-scheme: dark)" srcset=b2.png>
      <img src=b.png></picture>
    <picture><source media="print, screen and (min-width:900px)" srcset="${widths("c")}" sizes=50vw><img src=c.png></picture>
    <picture><source data-srcset=d1.png><img src=d.png></picture><picture><source srcset=e.png></picture><img src=f.png>`,
};

describe.skipIf(executablePath === undefined)("a page view's files (skipped without chromium)", () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startBrowser(executablePath ?? "");
  });
  afterAll(() => browser?.close());

  it.each(Object.entries(MARKUP))("are those that Chromium loads for %s", async (_, markup) => {
    const body = `<!doctype html><title>Tea</title>${markup}`;
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    const loaded = new Set<string>();
    // No request reaches the network. A prefetch has the type `other`, and is for a later page.
    await page.route("**", (route) => {
      const request = route.request();
      if (!["document", "other"].includes(request.resourceType())) loaded.add(new URL(request.url()).pathname);
      return route.fulfill(request.isNavigationRequest() ? { contentType: "text/html", body } : { body: "" });
    });
    await page.goto(PAGE.href, { waitUntil: "networkidle" });
    await page.close();
    const seen = { status: 200, headers: { "content-type": "text/html" }, setCookies: [], body, isWhole: true };
    expect(loaded.size).toBeGreaterThan(0);
    expect(new Set(filesOfPage(seen, PAGE).files.map(({ path }) => path))).toEqual(loaded);
  });
});
