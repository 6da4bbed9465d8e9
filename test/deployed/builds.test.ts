// Shipping a build: a purge that spares immutable files, and a prefetch after it. A file that counts as warm outlasts the
// next build, and a deleted file outlasts its retention only for cached pages. Every visitor meets a new isolate.

import { describe, expect, test } from "vitest";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { page, SITE_URL, WholeSite } from "./whole-site.node.ts";

const DAY = 86_400_000;
const SCRIPT = "/assets/app-4f2aB9c1.js";
const IMMUTABLE = { "content-type": "text/javascript", "cache-control": "max-age=31536000, immutable", etag: '"1"' };

/** A site whose origin has the scripts in `files`. `missing` is its response for any other path. */
async function siteWith({ config = {}, headers = {}, body = "// app", missing = () => page("none", {}, 404) } = {}) {
  const files = new Set([SCRIPT]);
  const whole = {
    origins: { site: { url: "https://origin.test", place: "enam" } },
    regions: { enam: { shards: 1 }, weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
    ...config,
  };
  const respond = (request) => {
    if (!files.has(new URL(request.url).pathname)) return missing(request);
    const isKnown = request.headers.get("if-none-match") === IMMUTABLE.etag;
    return new Response(isKnown ? null : body, { status: isKnown ? 304 : 200, headers: { ...IMMUTABLE, ...headers } });
  };
  const site = await WholeSite.start({ world: "new", config: whole, respond });
  const prefetch = async (options) => {
    const text = await site.text("/v1/prefetch", { urls: [...files].map((path) => SITE_URL + path), ...options });
    const lines = text
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    const problems = [...new Set(lines.flatMap(({ detail }) => detail ?? []))];
    return { warm: lines.at(-1).warm, problems };
  };
  return Object.assign(site, {
    files,
    prefetch,
    async ship(options = {}) {
      const purge = { prefixes: [`${SITE_URL}/`], keepImmutable: true, wait: "complete" };
      return prefetch({ after: JSON.parse(await site.text("/v1/purges", purge)).id, ...options });
    },
    /** Every node loses its memory. */
    async restartAfter(millis) {
      await site.pass(millis);
      site.platform.deploy(whole);
      await site.pass(5_000);
    },
    async statusOf(path = SCRIPT, from = "AMS", more = {}) {
      return (await site.get(path, { from, headers: { ...subresourceHeaders("script", 1), ...more } })).status;
    },
  });
}

const ONE_REGION = { regions: { enam: { shards: 1 } } };

describe("a warm script", () => {
  test("is on disk, even beyond the limit on a shard's writes", async () => {
    const site = await siteWith({ config: ONE_REGION });
    const paths = Array.from({ length: 1_500 }, (_, index) => `/assets/part-${10_000_000 + index}.js`);
    for (const path of paths) site.files.add(path);
    for (let first = 0; first < paths.length; first += 500) {
      const urls = paths.slice(first, first + 500).map((path) => SITE_URL + path);
      expect(await site.ship({ urls })).toEqual({ warm: 500, problems: [] });
    }
    site.files.clear();
    await site.restartAfter(60_000);
    for (const path of paths.slice(-20)) expect(await site.statusOf(path)).toBe(200);
  });

  test.each([
    ["a file server", {}],
    ["a host that has cached it for a month", { age: "2592000" }],
  ])("from %s is kept for a week after the last run that had it", async (_, headers) => {
    const site = await siteWith({ headers });
    await site.ship();
    await site.restartAfter(6 * DAY);
    expect(await site.ship()).toEqual({ warm: 2, problems: [] });
    site.files.clear();
    await site.restartAfter(6 * DAY);
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([200, 200]);
  });

  test.each([3_000_000, 12_000_000])("of %i bytes is renewed and kept in segments", async (bytes) => {
    const config = { routes: [{ name: "all", origin: "site", compress: "off" }] };
    const site = await siteWith({ config, body: "x".repeat(bytes), headers: { "content-length": `${bytes}` } });
    await site.ship();
    await site.restartAfter(6 * DAY);
    expect(await site.ship()).toEqual({ warm: 2, problems: [] });
    site.files.clear();
    await site.restartAfter(6 * DAY);
    expect((await site.get(SCRIPT, { from: "AMS", headers: subresourceHeaders("script") })).text).toHaveLength(bytes);
  });

  test.each([{}, { age: "2592000" }])(
    "with %o costs the origin nothing in a second run on the same day",
    async (headers) => {
      const site = await siteWith({ headers });
      await site.ship();
      site.fetched.length = 0;
      await site.restartAfter(DAY / 2);
      expect(await site.ship()).toEqual({ warm: 2, problems: [] });
      expect(site.fetched).toEqual([]);
    },
  );
});

describe("after a purge, a script is not warm", () => {
  const bundle = (bytes) => ({
    config: { routes: [{ name: "all", origin: "site", compress: "off" }] },
    body: "x".repeat(bytes),
    headers: { etag: 'W/"1"' },
  });

  test.each([
    ["without a disk", { config: { shelfMiB: 0 } }, /shelfMiB is 0/],
    ["if it is too large for the disk", bundle(6_000_000), /too large for the disk/],
    ["with Cache-Groups", { headers: { "cache-groups": '"app"' } }, /Cache-Groups/],
  ])("%s, although a plain prefetch succeeds", async (_, options, cause) => {
    const site = await siteWith(options);
    expect(await site.ship()).toEqual({ warm: 0, problems: [expect.stringMatching(cause)] });
    expect(await site.prefetch()).toEqual({ warm: 2, problems: [] });
  });

  test.each([
    [
      "redirects to a page",
      ({ url }) => (url.endsWith("/") ? page() : page("", { location: "/" }, 302)),
      /redirects to/,
    ],
    ["sends a page", () => page(), /sends a page/],
  ])("if the server %s", async (_, missing, cause) => {
    const site = await siteWith({ missing });
    const urls = [`${SITE_URL}/assets/other-4f2aB9c1.js`, `${SITE_URL}/tags/node.js`];
    expect(await site.ship({ urls })).toEqual({ warm: 2, problems: [expect.stringMatching(cause)] });
  });

  test("if it is too large even for memory, which shows without a timeout", async () => {
    const site = await siteWith(bundle(40_000_000));
    expect(await site.ship()).toEqual({ warm: 0, problems: [expect.stringContaining("larger than 8 MiB")] });
  });

  test("if only the cache still has it", async () => {
    const site = await siteWith();
    await site.ship();
    site.files.clear();
    await site.pass(2 * DAY);
    const shipped = await site.ship({ urls: [SITE_URL + SCRIPT] });
    expect(shipped).toEqual({ warm: 0, problems: [expect.stringContaining("no longer has it")] });
  });
});

test.each([503, 429])("a renewal that the origin answers with %i blames no TTL", async (status) => {
  const site = await siteWith({ config: ONE_REGION, missing: () => new Response("later", { status }) });
  await site.ship();
  site.files.clear();
  await site.restartAfter(2 * DAY);
  expect(await site.prefetch({ urls: [SITE_URL + SCRIPT] })).toEqual({
    warm: 0,
    problems: [`the origin responds with ${status}`],
  });
  expect(await site.statusOf()).toBe(200);
});

describe("a deleted script", () => {
  test.each([
    ["a visitor's request", (site) => site.statusOf()],
    ["a prefetch", (site) => site.ship({ urls: [SITE_URL + SCRIPT] })],
  ])("gets no second week in a region that %s fills from the shield", async (_, fill) => {
    const site = await siteWith();
    await site.ship({ regions: ["enam"] });
    site.files.clear();
    await site.pass(6 * DAY);
    await fill(site);
    expect([await site.statusOf(), await site.statusOf()]).toEqual([200, 200]);
    await site.pass(1.1 * DAY);
    expect(await site.statusOf()).toBe(404);
  });

  describe("that Meridian has compressed", () => {
    const body = "start();\n".repeat(500);

    test("is not confirmed by the cache itself", async () => {
      const site = await siteWith({ body });
      await site.ship();
      site.files.clear();
      await site.pass(6 * DAY);
      const shipped = await site.ship({ urls: [SITE_URL + SCRIPT] });
      expect(shipped).toEqual({ warm: 0, problems: [expect.stringContaining("no longer has it")] });
      await site.pass(1.1 * DAY);
      expect(await site.statusOf()).toBe(404);
    });

    test("gets no second week in another encoding", async () => {
      const routes = [{ name: "all", origin: "site", sameForAll: true }];
      const site = await siteWith({ config: { ...ONE_REGION, routes }, body });
      await site.ship();
      site.files.clear();
      await site.pass(6 * DAY);
      const statusIn = (encoding) => site.statusOf(SCRIPT, "IAD", { "accept-encoding": encoding });
      expect([await statusIn("gzip, br"), await statusIn("gzip"), await statusIn("gzip")]).toEqual([200, 200, 200]);
      await site.pass(1.1 * DAY);
      expect(await statusIn("gzip")).toBe(404);
    });
  });

  test("in segments is kept, although its host has cached it for a month", async () => {
    const config = { routes: [{ name: "all", origin: "site", compress: "off" }] };
    const headers = { "content-length": "3000000", age: "2592000" };
    const site = await siteWith({ config, body: "x".repeat(3_000_000), headers });
    expect(await site.ship()).toEqual({ warm: 2, problems: [] });
    site.files.clear();
    await site.restartAfter(6 * DAY);
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([200, 200]);
    await site.restartAfter(1.1 * DAY);
    expect(await site.statusOf()).toBe(404);
  });

  test("in segments outlasts a prefetch", async () => {
    const config = { routes: [{ name: "all", origin: "site", compress: "off" }] };
    const site = await siteWith({ config, body: "x".repeat(3_000_000), headers: { "content-length": "3000000" } });
    await site.ship();
    site.files.clear();
    await site.restartAfter(2 * DAY);
    const shipped = await site.ship({ urls: [SITE_URL + SCRIPT] });
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([200, 200]);
    expect(shipped).toEqual({ warm: 0, problems: [expect.stringContaining("no longer has it")] });
    await site.restartAfter(5.1 * DAY);
    expect(await site.statusOf()).toBe(404);
  });

  test("is not revived for a cached page after its retention", async () => {
    const site = await siteWith({ config: { routes: [{ name: "all", origin: "site", ttl: { pageSeconds: 600 } }] } });
    await site.ship();
    site.files.clear();
    await site.restartAfter(8 * DAY);
    expect(await site.statusOf()).toBe(404);
  });

  test.each([
    ["reaches another browser under Vary: User-Agent", () => page("none", {}, 404), 200],
    ["does not replace the origin's redirect for another browser", () => page("", { location: "/old.js" }, 302), 302],
  ])("%s", async (_, missing, status) => {
    const site = await siteWith({ config: ONE_REGION, headers: { vary: "User-Agent" }, missing });
    for (let visit = 0; visit < 3; visit++) await site.statusOf(SCRIPT, "IAD", { "user-agent": "Chrome" });
    site.files.clear();
    expect(await site.statusOf(SCRIPT, "IAD", { "user-agent": "Safari" })).toBe(status);
  });
});

describe("an expired script from a host that has cached it for a month", () => {
  async function expiredSite(options) {
    const headers = { age: "2592000", "cache-control": "max-age=2592600, stale-if-error=86400" };
    const site = await siteWith({ headers, ...options });
    await site.prefetch();
    site.files.clear();
    await site.restartAfter(DAY / 24);
    return site;
  }

  test("is kept for as long as a cached page can name it, also beyond its retention", async () => {
    const routes = [{ name: "all", origin: "site", ttl: { pageSeconds: 3 * 86_400 } }];
    const site = await expiredSite({ config: { routes } });
    await site.restartAfter(6 * DAY);
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([200, 200]);
    await site.restartAfter(2.9 * DAY);
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([200, 200]);
    await site.restartAfter(0.2 * DAY);
    expect([await site.statusOf(SCRIPT, "AMS"), await site.statusOf(SCRIPT, "IAD")]).toEqual([404, 404]);
  });

  test("is served in an outage by a region that has copied it from the shield", async () => {
    const site = await expiredSite({ missing: () => page("down", { "cache-control": "no-store" }, 503) });
    expect(await site.statusOf()).toBe(200);
  });
});
