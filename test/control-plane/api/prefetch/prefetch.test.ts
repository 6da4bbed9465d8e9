// A prefetch from beginning to end, with a fake edge and a clock that only tests advance.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { Prefetched, PrefetchQuery } from "../../../../config/runtime/prefetch.ts";
import { bytes, epochMillis, millis } from "../../../../config/runtime/units.ts";
import type { PrefetchLine } from "../../../../control-plane/api/prefetch/lines.ts";
import type { Prefetch } from "../../../../control-plane/api/prefetch/ports.ts";
import { PREFETCH_MILLIS, PREFETCH_VISITS, prefetch } from "../../../../control-plane/api/prefetch/prefetch.ts";
import { bodyOf, PrefetchRun, partsOf } from "../../../../control-plane/api/prefetch/prefetch-run.ts";
import { PREFETCH_REDIRECTS } from "../../../../control-plane/api/prefetch/site-urls.ts";
import { textOf } from "../../../../control-plane/api/prefetch/sitemap-text.worker.ts";
import { MAX_SITEMAPS } from "../../../../control-plane/api/prefetch/sitemap-urls.ts";
import { LIST_LIMITS } from "../../../../control-plane/lists/limits.ts";

type PrefetchResponse = Extract<Prefetched, { readonly kind: "answered" }>;
/** Differences from a response that is stored, or another kind of result. */
type Responder = (
  query: PrefetchQuery,
) => Partial<Omit<PrefetchResponse, "kind">> | Exclude<Prefetched, PrefetchResponse>;

class World {
  time = 1_000_000;
  readonly queries: PrefetchQuery[] = [];
  readonly lines: PrefetchLine[] = [];
  mostAtOnce = 0;
  isConnected = true;
  respond: Responder = () => ({});
  mayRequest: (url: string) => boolean = () => true;
  siteOf = (url: string): string => url;
  #under = 0;

  async run(options: Partial<Prefetch>, concurrency = 4): Promise<Extract<PrefetchLine, { kind: "ended" }>> {
    await prefetch(
      { urls: [], regions: ["weur"], ...options },
      {
        prefetchUrl: (query) => this.#prefetchUrl(query),
        textOf,
        mayRequest: (url) => this.mayRequest(url),
        siteOf: (url) => this.siteOf(url),
        isServed: (url) => new URL(url).host.endsWith(".example"),
        now: () => epochMillis(this.time),
        send: async (line) => {
          this.lines.push(line);
          return this.isConnected ? "sent" : "disconnected";
        },
        concurrency,
      },
    );
    const last = this.lines.at(-1);
    if (last?.kind !== "ended") throw new Error("the last line says how it ended");
    return last;
  }

  /** Makes all requests for a sitemap, as a client does. With `visits: false`, it drops the URLs that each leaves. */
  async runAll(sitemap: string, { visits = true } = {}) {
    const run = new PrefetchRun(partsOf([], [sitemap]));
    for (let part = run.next(); part !== undefined; part = run.next()) {
      await this.run(bodyOf(part));
      for (const line of this.lines.splice(0)) run.add(line.kind === "ended" && !visits ? { ...line, left: [] } : line);
    }
    return run.result;
  }

  async #prefetchUrl(query: PrefetchQuery): Promise<Prefetched> {
    this.queries.push(query);
    this.mostAtOnce = Math.max(this.mostAtOnce, ++this.#under);
    await Promise.resolve();
    this.#under -= 1;
    const result = this.respond(query);
    if ("kind" in result) return result;
    const base = { region: query.region ?? "weur", status: 200, outcome: "miss", stored: true, bytes: bytes(10) };
    return { ...base, took: millis(1), ...result, kind: "answered" };
  }

  of<Kind extends PrefetchLine["kind"]>(kind: Kind): Extract<PrefetchLine, { kind: Kind }>[] {
    return this.lines.filter((line): line is Extract<PrefetchLine, { kind: Kind }> => line.kind === kind);
  }
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, index) => `https://a.example/${index}`);
const text =
  (content: string): Responder =>
  () => ({ content: new Blob([content]).stream() });
const urlset = (...urls: readonly string[]): string =>
  `<urlset>${urls.map((url) => `<url><loc>${url}</loc></url>`).join("")}</urlset>`;

describe("visits", () => {
  test("request each URL in each region, and are reported one by one", async () => {
    const world = new World();
    const ended = await world.run({ urls: numbered(3), regions: ["weur", "apac"], after: "weur.abcd12.7" });
    expect(world.lines[0]).toEqual({ kind: "began", urls: 3, regions: 2, visits: 6 });
    expect(world.queries.map(({ url, region, after }) => `${url} ${region} ${after}`).sort()).toEqual(
      numbered(3).flatMap((url) => [`${url} apac weur.abcd12.7`, `${url} weur weur.abcd12.7`]),
    );
    expect(world.of("visited")).toHaveLength(6);
    expect(ended).toMatchObject({ warm: 6, unstored: 0, failed: 0, bytes: 60, left: [] });
  });

  test("are counted by result", async () => {
    const world = new World();
    const outcomes: Record<string, ReturnType<Responder>> = {
      "https://a.example/0": { outcome: "hit" },
      "https://a.example/1": { stored: false },
      "https://a.example/2": { status: 404 },
      "https://a.example/3": { kind: "passed-over", reason: "residency" },
      "https://a.example/4": { kind: "failed", detail: "lost" },
      "https://a.example/5": { kind: "invalid", parameter: "url", detail: "no route" },
    };
    world.respond = ({ url }) => outcomes[url] ?? {};
    expect(await world.run({ urls: numbered(6) })).toMatchObject({
      warm: 1,
      unstored: 1,
      passedOver: 1,
      failed: 3,
      left: [],
    });
    expect(world.of("failed").map(({ detail }) => detail)).toEqual(["lost", "url: no route"]);
  });

  test("are limited in concurrency", async () => {
    for (const concurrency of [1, 3]) {
      const world = new World();
      await world.run({ urls: numbered(20) }, concurrency);
      expect(world.mostAtOnce).toBe(concurrency);
    }
  });

  test("without regions go to the region that would serve the client", async () => {
    const world = new World();
    await world.run({ urls: numbered(1), regions: undefined, from: "JP" });
    expect(world.queries).toEqual([{ url: "https://a.example/0", from: "JP" }]);
  });

  test("beyond the limit of one request are returned as whole URLs", async () => {
    const world = new World();
    const urls = numbered(PREFETCH_VISITS / 2 + 3);
    const ended = await world.run({ urls, regions: ["weur", "apac"] });
    expect(world.queries).toHaveLength(PREFETCH_VISITS);
    expect(ended.left).toEqual(urls.slice(-3));
  });

  test("do not start after the time limit, and the remaining URLs are returned", async () => {
    const world = new World();
    world.respond = () => {
      world.time += PREFETCH_MILLIS / 2;
      return {};
    };
    const ended = await world.run({ urls: numbered(5) }, 1);
    expect(world.queries).toHaveLength(2);
    expect(ended.left).toEqual(numbered(5).slice(2));
  });

  test("continue for a limited time after the client disconnects", async () => {
    const world = new World();
    world.isConnected = false;
    world.respond = () => {
      world.time += LIMITS.prefetchUnheardMillis / 4;
      return {};
    };
    await world.run({ urls: numbered(50) }, 1);
    expect(world.queries).toHaveLength(4);
  });
});

describe("a sitemap", () => {
  const sitemap = "https://a.example/sitemap.xml";

  test("is fetched through the CDN, and its URLs are prefetched with the others", async () => {
    const world = new World();
    world.respond = (query) =>
      query.keep === undefined ? {} : text(urlset("https://a.example/1", "https://a.example/9"))(query);
    const ended = await world.run({ urls: numbered(2), sitemap, from: "JP" });
    expect(world.queries[0]).toEqual({ url: sitemap, keep: true, from: "JP" });
    expect(world.of("began")).toEqual([{ kind: "began", urls: 3, regions: 1, visits: 3 }]);
    expect(ended.warm).toBe(3);
  });

  test("can only list URLs of its own host and of the token's hosts", async () => {
    const world = new World();
    world.mayRequest = (url) => !url.includes("secret");
    world.respond = (query) =>
      query.keep === undefined
        ? {}
        : text(urlset("https://a.example/1", "http://10.0.0.1/admin", "https://a.example/secret", "/relative"))(query);
    await world.run({ sitemap });
    expect(world.queries.map(({ url }) => url)).toEqual([sitemap, "https://a.example/1"]);
    expect(world.of("passed-over").map(({ url, reason }) => [url, reason])).toEqual([
      ["http://10.0.0.1/admin", "other-host"],
      ["https://a.example/secret", "token"],
    ]);
    expect(world.of("failed").map(({ url }) => url)).toEqual(["/relative"]);
  });

  test("may use an alias of its host, without prefetching anything twice", async () => {
    const world = new World();
    world.siteOf = (url) => url.replace("//www.a.example/", "//a.example/");
    world.respond = (query) =>
      query.keep === undefined ? {} : text(urlset("https://www.a.example/1", "https://a.example/1"))(query);
    await world.run({ sitemap });
    expect(world.queries.map(({ url }) => url)).toEqual([sitemap, "https://a.example/1"]);
  });

  const index = (...urls: readonly string[]): string =>
    `<sitemapindex>${urls.map((url) => `<sitemap><loc>${url}</loc></sitemap>`).join("")}</sitemapindex>`;

  /** A site whose origin is `origin.example`. A path has a text, or redirects. */
  function siteWith(paths: Record<string, string | { redirect: string }>): World {
    const world = new World();
    world.respond = (query) => {
      const served = paths[new URL(query.url).pathname] ?? "";
      const result = typeof served === "string" ? text(served)(query) : { status: 301, ...served };
      return { ...result, originHosts: ["origin.example"] };
    };
    return world;
  }
  const pagesOf = (world: World): string[] => world.queries.flatMap(({ url, keep }) => (keep ? [] : [url]));

  test.each<[string, string[], string[]]>([
    ["the origin", ["http://origin.example/1?a", "https://a.example/2"], ["/1?a", "/2"]],
    ["its host without TLS", ["http://a.example/1"], ["/1"]],
    ["only a public host", ["https://public.test/1", "https://public.test//b.example/"], ["/1", "//b.example/"]],
    ["two unknown hosts", ["https://public.test/1", "https://other.test/2"], []],
    ["another site of the deployment", ["https://b.example/1"], []],
  ])("that names %s prefetches only what clients of its own host request", async (_what, listed, paths) => {
    const world = siteWith({ "/sitemap.xml": urlset(...listed) });
    await world.run({ sitemap });
    expect(pagesOf(world)).toEqual(paths.map((path) => `https://a.example${path}`));
    expect(world.of("passed-over")).toHaveLength(listed.length - paths.length);
  });

  test("has its pages requested as they are spelt, which is how visitors will request them", async () => {
    const listed = ["https://a.example/caf%c3%a9", "https://a.example/%C3%A4"];
    const redirect = "https://a.example/%c3%a4";
    const world = siteWith({ "/sitemap.xml": urlset(...listed), "/%C3%A4": { redirect } });
    expect(await world.run({ sitemap })).toMatchObject({ warm: 2 });
    expect(pagesOf(world)).toEqual([...listed, redirect]);
  });

  test("is found after redirects, and so are its pages, within the site and the token's limits", async () => {
    const world = siteWith({
      "/sitemap.xml": { redirect: "https://public.test/wp.xml" },
      "/wp.xml": urlset(...numbered(3)),
      "/0": { redirect: "http://origin.example/0/" },
      "/1": { redirect: "https://other.test/away" },
      "/2": { redirect: "https://a.example/secret" },
    });
    world.mayRequest = (url) => !url.includes("secret");
    expect(await world.run({ sitemap })).toMatchObject({ warm: 3 });
    expect(pagesOf(world)).toEqual([...numbered(3), "https://a.example/0/"]);
  });

  test.each([
    [{ redirect: "https://b.example/s.xml" }, "redirects to https://b.example/s.xml"],
    [{ redirect: "https://origin.example/sitemap.xml" }, "redirects do not end"],
    [urlset(), "lists no URLs"],
    ["<!DOCTYPE html><title>App</title>", "an HTML page"],
  ])("that is %j is reported: %s", async (served, detail) => {
    const world = siteWith({ "/sitemap.xml": served });
    await world.run({ sitemap });
    expect(world.of("no-sitemap")).toMatchObject([{ detail: expect.stringContaining(detail) }]);
  });

  test("that redirects to ever new URLs is given up", async () => {
    const world = new World();
    world.respond = ({ url }) => ({ status: 302, redirect: `${url}x` });
    await world.run({ sitemap });
    expect(world.queries).toHaveLength(PREFETCH_REDIRECTS + 1);
  });

  test("in nested indexes is read once, even if they form a cycle", async () => {
    const world = siteWith({
      "/sitemap.xml": index("https://a.example/inner"),
      "/inner": index(sitemap, "https://a.example/inner", "https://a.example/posts"),
      "/posts": urlset(...numbered(2)),
    });
    expect(await world.run({ sitemap })).toMatchObject({ warm: 2 });
    expect([world.queries.length, world.of("no-sitemap")]).toEqual([5, []]);
  });

  test.each([
    ["sitemaps", MAX_SITEMAPS + 4, 1, 0],
    ["URLs", 3, LIMITS.prefetchUrls / 2 + 1, 0],
    ["URLs in one sitemap", 1, 2 * LIMITS.prefetchUrls + 1, 0],
    ["time", 3, 2, PREFETCH_MILLIS],
  ])(
    "beyond a request's limit of %s is prefetched whole, each page once",
    async (_limit, count, urlsEach, millisEach) => {
      const world = new World();
      const parts = numbered(count);
      const pagesIn = (part: string): string[] => Array.from({ length: urlsEach }, (_, page) => `${part}/${page}`);
      world.respond = (query) => {
        if (query.keep === undefined) return {};
        world.time += millisEach;
        return text(query.url === sitemap ? index(...parts) : urlset(...pagesIn(query.url)))(query);
      };
      expect((await world.run({ sitemap })).unread).toBeDefined();
      world.lines.length = world.queries.length = 0;
      const urls = count * urlsEach;
      expect(await world.runAll(sitemap)).toMatchObject({ urls, warm: urls, omitted: 0, failures: [] });
      expect(pagesOf(world)).toEqual(parts.flatMap(pagesIn));
    },
  );

  test("of a site that invents ever new ones ends, and the rest is counted", async () => {
    const world = new World();
    const pages = numbered(LIMITS.prefetchUrls).join("\n");
    world.respond = (query) =>
      query.keep === undefined ? {} : text(query.url === sitemap ? index(...numbered(100)) : pages)(query);
    expect(await world.runAll(sitemap, { visits: false })).toMatchObject({ urls: LIST_LIMITS.listItems, omitted: 80 });
  });

  test("within too many indexes is reported", async () => {
    const world = new World();
    world.respond = (query) => text(index(`${query.url}x`))(query);
    await world.run({ sitemap });
    expect(world.of("no-sitemap")).toMatchObject([{ detail: "it is an index within 4 others" }]);
  });

  async function* truncated() {
    yield new TextEncoder().encode("https://a.example/7\nhttps://a.example/8\nhttps://a.exa");
    throw new Error("the body ended early");
  }

  test.each<[string, ReturnType<Responder>]>([
    ["is not there", { status: 404 }],
    ["breaks off", { content: truncated() }],
    ["is no sitemap", { content: new Blob(["<html></html>"]).stream() }],
    ["cannot be had", { kind: "failed", detail: "lost" }],
  ])("that %s is reported, and the rest is prefetched", async (_what, result) => {
    const world = new World();
    world.respond = (query) => (query.keep === undefined ? {} : result);
    const ended = await world.run({ urls: numbered(1), sitemap });
    expect(world.of("no-sitemap")).toHaveLength(1);
    expect(ended.warm).toBe(1);
  });

  test("with too many URLs reports how many were omitted", async () => {
    const world = new World();
    world.respond = (query) =>
      query.keep === undefined ? {} : text(urlset(...numbered(LIMITS.prefetchUrls + 7)))(query);
    const ended = await world.run({ urls: ["https://a.example/other"], sitemap });
    expect(ended.omitted).toBe(8);
    expect(ended.left).toHaveLength(LIMITS.prefetchUrls - PREFETCH_VISITS);
  });
});
