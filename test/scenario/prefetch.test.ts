// A prefetch through a whole CDN of three regions: prefetched objects are hits for the first client and cost the origin
// one request each, and only configured URLs are fetched.

import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { BROWSER_ACCEPT, BROWSER_LANGUAGE, FILL_AGENT } from "../../config/runtime/http/browser-headers.ts";
import { type PrefetchLine, type PrefetchResult, prefetchLineSchema } from "../../control-plane/api/prefetch/lines.ts";
import { PREFETCH_CONCURRENCY } from "../../control-plane/api/prefetch.worker.ts";
import { navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { cacheStatusOf, HIT, opaqueTagOf, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

let cdn: Running;
let sitemaps: Readonly<Record<string, string | Buffer>> = {};
/** How many more requests for a path get a 504. */
let timeouts: Record<string, number> = {};
const requests: string[] = [];
let lastAgent: string | undefined;
let underWay = 0;
let mostAtOnce = 0;

// A separate site, whose sitemaps the test writes. A query becomes the response's headers.
const site = await serve((request, response) => {
  requests.push(request.url ?? "");
  lastAgent = request.headers["user-agent"];
  mostAtOnce = Math.max(mostAtOnce, ++underWay);
  response.once("close", () => {
    underWay -= 1;
  });
  const late = timeouts[request.url ?? ""] ?? 0;
  if (late > 0) {
    timeouts[request.url ?? ""] = late - 1;
    return void response.writeHead(504).end();
  }
  const sitemap = sitemaps[request.url ?? ""];
  const type = sitemap === undefined ? "text/plain" : "application/xml";
  const headers = Object.fromEntries(new URL(request.url ?? "", "http://site").searchParams);
  response.writeHead(200, { "content-type": type, "cache-control": "public, max-age=600", ...headers });
  response.end(sitemap ?? `page ${request.url}`);
});

beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: {
        shop: { url: "http://127.0.0.1:8799", place: "enam", shield: "enam" },
        site: { url: site.url, place: "weur", shield: "weur" },
      },
      regions: { weur: {}, enam: {}, apac: {} },
      routes: [
        { name: "account", match: { paths: ["/account/*"] }, origin: "shop", mode: "bypass" },
        { name: "eu", match: { paths: ["/eu/*"] }, origin: "shop", residency: ["weur"] },
        { name: "devices", match: { paths: ["/devices/*"] }, origin: "site", key: { device: true } },
        { name: "whole", match: { paths: ["/whole/*"] }, origin: "site", forward: "all" },
        { name: "french", match: { paths: ["/site/*"], when: { countries: ["FR"] } }, origin: "site" },
        { name: "site", match: { paths: ["/site/*"] }, origin: "site" },
        { name: "pages", origin: "shop" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

async function prefetch(body: object): Promise<PrefetchLine[]> {
  const response = await cdn.request(`${cdn.cluster.control}/v1/prefetch`, {
    method: "POST",
    headers: { authorization: `Bearer ${cdn.cluster.token}`, "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  expect(response.status).toBe(200);
  return response.text
    .trimEnd()
    .split("\n")
    .map((line) => prefetchLineSchema.parse(JSON.parse(line)));
}

const url = (path: string): string => `${cdn.cluster.frontDoor}${path}`;
const CLIENTS = [
  ["DE", "weur"],
  ["US", "enam"],
  ["JP", "apac"],
] as const;
/** As browsers request it, because a prefetch does the same. */
const BROWSER = { headers: { "accept-encoding": "gzip, br" } };

test("a prefetch has a User-Agent on a route that forwards its clients' headers", async () => {
  await prefetch({ urls: [url("/whole/a")] });
  expect([requests.at(-1), lastAgent]).toEqual(["/whole/a", FILL_AGENT]);
});

describe("a refill", () => {
  const refill = async (body: object) => {
    const { json } = await cdn.api("/v1/purges", { ...body, refill: 9, wait: "complete" });
    return (json as { refill: PrefetchResult }).refill;
  };

  test.each([false, true])("by tag fetches a page once for the regions that had it (soft: %s)", async (soft) => {
    const path = `/site/refilled?surrogate-key=t${soft}&cache-control=max-age=600,stale-while-revalidate=600`;
    const secret = `/site/secret?surrogate-key=t${soft}&cache-control=private`;
    sitemaps = { [path]: "old" };
    for (const from of ["US", "JP"]) for (const one of [path, secret]) await cdn.prime(one, from);
    sitemaps = { [path]: "new" };
    requests.length = 0;
    expect(await refill({ tags: [`t${soft}`], soft })).toMatchObject({ urls: 1, regions: 2, warm: 2, failures: [] });
    for (const from of ["US", "JP"]) {
      const response = await cdn.visit(path, from);
      expect([response.text, cacheStatusOf(response)]).toEqual(["new", expect.stringMatching(HIT)]);
    }
    expect(requests).toEqual([path]);
  });

  test("stores no response of another type than visitors got", async () => {
    sitemaps = {};
    await cdn.prime("/site/retyped", "JP");
    sitemaps = { "/site/retyped": "<for-robots/>" };
    expect(await refill({ urls: [url("/site/retyped")] })).toMatchObject({
      warm: 0,
      skipped: [{ reason: "changed" }],
      failures: [],
    });
  });

  test("fetches each route, device, encoding and language that visitors used", async () => {
    const agent = (name: string) => ({ headers: { "user-agent": name } });
    const page = "?surrogate-key=variants&vary=Accept-Encoding,Accept-Language";
    const visits: Parameters<Running["visit"]>[] = [
      [`/site/a${page}`, "US", { headers: { "accept-encoding": "identity" } }],
      [`/site/a${page}`, "US", { headers: { "accept-encoding": "gzip", "accept-language": "de" } }],
      [`/site/a${page}`, "FR", BROWSER],
      [`/devices/a${page}`, "US", agent("Mozilla/5.0 (iPad)")],
      [`/devices/a${page}`, "US", agent("Mozilla/5.0 (iPhone) Mobile")],
      [`/devices/a${page}`, "US", agent("Googlebot")],
    ];
    for (const visit of visits) await cdn.prime(...visit);
    expect(await refill({ tags: ["variants"] })).toMatchObject({ urls: 2, warm: 3, failures: [] });
    requests.length = 0;
    for (const visit of visits) expect(cacheStatusOf(await cdn.visit(...visit))).toMatch(HIT);
    expect(requests).toEqual([]);
  });

  test("tries a visit that timed out once more, but no more", async () => {
    const [once, always] = ["/site/once?surrogate-key=late", "/site/always?surrogate-key=late"];
    for (const path of [once, always]) await cdn.prime(path, "DE");
    timeouts = { [once]: 1, [always]: 9 };
    expect(await refill({ tags: ["late"] })).toMatchObject({ warm: 1, failed: 1, failures: [{ url: url(always) }] });
    expect(timeouts).toEqual({ [once]: 0, [always]: 7 });
  });
});

describe("a prefetch", () => {
  test("makes the first client's request in each region a hit, and costs the origin one request", async () => {
    const lines = await prefetch({ urls: [url("/products/1"), url("/products/2")] });
    expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 6, failed: 0, left: [] });
    for (const [from, region] of CLIENTS) {
      const response = await cdn.visit("/products/1", from, BROWSER);
      expect([regionOf(response), cacheStatusOf(response)]).toEqual([region, expect.stringMatching(HIT)]);
    }
    expect(await cdn.originRequests("/products/1")).toBe(1);
  });

  test("fills only the named regions", async () => {
    await prefetch({ urls: [url("/products/3")], regions: ["apac"] });
    expect(cacheStatusOf(await cdn.visit("/products/3", "JP", BROWSER))).toMatch(HIT);
    expect(cacheStatusOf(await cdn.visit("/products/3", "DE", BROWSER))).toContain("meridian-shard;fwd=uri-miss");
  });

  test("for clients from a place fills the region that serves them", async () => {
    const lines = await prefetch({ urls: [url("/products/4")], from: "JP" });
    expect(lines[1]).toMatchObject({ kind: "visited", region: "apac", stored: true });
  });

  test("skips URLs that are not stored, or are bound to other regions", async () => {
    const lines = await prefetch({ urls: [url("/account/me"), url("/eu/records/1")] });
    expect(
      lines.flatMap((line) => (line.kind === "passed-over" ? [`${line.reason} ${line.region}`] : [])).sort(),
    ).toEqual(["not-cached apac", "not-cached enam", "not-cached weur", "residency apac", "residency enam"]);
    expect(await cdn.originRequests("/account/me")).toBe(0);
  });

  test("after a purge counts only newer responses as cached", async () => {
    await prefetch({ urls: [url("/products/5")] });
    const before = await cdn.visit("/products/5", "JP", BROWSER);
    await cdn.request(`${cdn.cluster.origin?.url}/admin/products/5`, { method: "POST" });
    const { json } = await cdn.api("/v1/purges", { tags: ["product-5"] });
    const { id } = json as { id: string };
    const lines = await prefetch({ urls: [url("/products/5")], after: id });
    expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 3 });
    // Until then, an edge may use its copy.
    await expect.poll(async () => (await cdn.api(`/v1/purges/${id}`)).json).toMatchObject({ state: "complete" });
    for (const [from] of CLIENTS) {
      const response = await cdn.visit("/products/5", from, BROWSER);
      expect(cacheStatusOf(response)).toMatch(HIT);
      expect(opaqueTagOf(response)).not.toBe(opaqueTagOf(before));
    }
  });

  test("of many URLs requests each from the origin once, and only a few at a time", async () => {
    requests.length = 0;
    const lines = await prefetch({ urls: Array.from({ length: 120 }, (_, index) => url(`/site/${index}`)) });
    expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 360, failed: 0, left: [] });
    expect(new Set(requests).size).toBe(120);
    expect(requests).toHaveLength(120);
    expect(mostAtOnce).toBeLessThanOrEqual(PREFETCH_CONCURRENCY);
  });

  test.each([
    ["/site/page?vary=Accept&content-type=text/html", [navigationHeaders().accept, ...BROWSER_ACCEPT.document]],
    ["/site/data?vary=Accept&content-type=application/json", ["*/*", ...BROWSER_ACCEPT.document]],
    [
      "/site/picture?vary=Accept,Accept-Language&content-type=image/png",
      [subresourceHeaders("image").accept, ...BROWSER_ACCEPT.image],
    ],
    ["/devices/page?vary=Accept&content-type=text/html", BROWSER_ACCEPT.document],
  ])("of %s makes a hit for each browser, on desktops and phones", async (path, accepts) => {
    await prefetch({ urls: [url(path)], regions: ["weur"] });
    for (const accept of accepts) {
      for (const agent of ["Mozilla/5.0 (Macintosh)", "Mozilla/5.0 (iPhone)"]) {
        const headers = { ...BROWSER.headers, accept, "accept-language": BROWSER_LANGUAGE, "user-agent": agent };
        expect(cacheStatusOf(await cdn.visit(path, "DE", { headers }))).toContain(";hit");
      }
    }
  });

  test.each([
    ["/site/own?cache-control=private", "the origin marks it as private"],
    [
      "/site/tagged?cache-control=max-age=0&etag=%221%22&content-type=text/html",
      "the origin gives it no TTL, or sends max-age=0 or no-cache",
    ],
    ["/site/translated?vary=Accept-Language", "it varies by Accept-Language"],
    ["/site/sniffed?vary=User-Agent", "it varies by User-Agent"],
  ])("of %s says why browsers may miss: %s", async (path, detail) => {
    const lines = await prefetch({ urls: [url(path)], regions: ["weur"] });
    expect(lines[1]).toMatchObject({ kind: "visited", detail: expect.stringContaining(detail) });
  });

  test("counts a page as cached whose lifetime is for Meridian alone", async () => {
    const lines = await prefetch({
      urls: [url("/site/own?cache-control=max-age=0&etag=%221%22&meridian-cdn-cache-control=max-age=60")],
    });
    expect(lines.at(-1)).toMatchObject({ warm: 3 });
  });

  test("of a sitemap fetches the URLs of its own host and of its origin, through the CDN", async () => {
    const { port } = site;
    const listed = [url("/site/a?b=1&amp;c=2"), `http://127.0.0.1:${port}/site/b`, `http://localhost:${port}/site/c`];
    sitemaps = {
      "/site/index.xml": `<sitemapindex><sitemap><loc>${url("/site/map.xml")}</loc></sitemap></sitemapindex>`,
      "/site/map.xml": `<urlset>${listed.map((each) => `<url><loc>${each}</loc></url>`).join("")}</urlset>`,
    };
    requests.length = 0;
    const lines = await prefetch({ sitemap: url("/site/index.xml"), regions: ["enam"] });
    expect(lines.at(-1)).toMatchObject({ kind: "ended", warm: 2, failed: 0 });
    expect(requests.sort()).toEqual(["/site/a?b=1&c=2", "/site/b", "/site/index.xml", "/site/map.xml"]);
  });

  test.each([
    ["/site/large.xml", (text: string) => text],
    ["/site/large.xml.gz", gzipSync],
  ])("reads %s of 50,000 URLs and 20 MB to its end", async (path, encode) => {
    const translation = `<xhtml:link rel="alternate" hreflang="de" href="${url("/site/de/übersetzt")}"/>`.repeat(4);
    const entries = Array.from(
      { length: 50_000 },
      (_, page) => `<url><loc>${url(`/site/${page}`)}</loc>${translation}</url>`,
    );
    sitemaps = { [path]: encode(`<urlset>${entries.join("\n")}</urlset>`) };
    const lines = await prefetch({ sitemap: url(path), skip: 49_999, regions: ["weur"] });
    expect(lines.slice(2)).toMatchObject([{ url: url("/site/49999") }, { kind: "ended", warm: 1, omitted: 0 }]);
  });
});
