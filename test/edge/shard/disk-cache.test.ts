// The second tier, through the shard: what a shard has stored on disk is served after a restart, unless it was
// invalidated meanwhile. `test/sim` tries this with disk faults at random moments.

import { describe, expect, test, vi } from "vitest";
import { KiB, MiB } from "../../../config/runtime/units.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { policyOf } from "../../../edge/http/stored-response.ts";
import {
  DISK_CACHE_BATCH_BYTES,
  DISK_CACHE_FIRST_WRITE_BURST,
  DISK_CACHE_FIRST_WRITES_PER_SECOND,
  DISK_CACHE_WRITE_BURST,
  DISK_CACHE_WRITES_PER_SECOND,
  rememberAbsent,
} from "../../../edge/shard/disk-cache/disk-cache.ts";
import { idsOfKey, rowId } from "../../../edge/shard/disk-cache/row.ts";
import type { TierResponse } from "../../../edge/tier/tier.ts";
import { MemoryRows } from "../../fixtures/memory-rows.ts";
import { CONFIG, ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith, pushPurge } from "./steps.ts";

const FRESH = { "cache-control": "max-age=600" };
const PREFETCH = { fill: { cookies: [] }, isPrefetch: true } as const;

/** Fetches a page for which the origin sends `body`. */
async function fetched(
  world: ShardWorld,
  path: string,
  body: string,
  headers = {},
  requestHeaders = {},
): Promise<TierResponse> {
  return fetchWith(world, path, { ...FRESH, ...headers }, body, { requestHeaders });
}

/** Fetches a page and requests it again, so that it is written. */
async function written(
  world: ShardWorld,
  path: string,
  body: string,
  headers = {},
  requestHeaders = {},
): Promise<void> {
  await fetched(world, path, body, headers, requestHeaders);
  await world.pass(1_000);
  await world.send(path, requestHeaders);
}

const restarted = (world: ShardWorld, config: ConfigInput = CONFIG): ShardWorld =>
  new ShardWorld(config, 64 * MiB, world);

/** The response without a fetch; "fetch" if the shard needs one. */
async function stored(world: ShardWorld, path: string, requestHeaders = {}): Promise<string> {
  const response = world.send(path, requestHeaders);
  await world.settle();
  if (world.requests.splice(0).length > 0) return "fetch";
  return textOf(await response);
}

describe("after a restart", () => {
  test("rows that were written while cookies could be stored are served only if they have none", async () => {
    const earlier: ConfigInput = {
      ...CONFIG,
      routes: CONFIG.routes.map((route) => ({ ...route, storeSetCookie: "explicit" })),
    };
    const world = new ShardWorld(earlier);
    await written(world, "/guest", "guest", { "cache-control": "s-maxage=600", "set-cookie": "guest=1" });
    await written(world, "/plain", "plain");
    await world.pass(1_000);
    world.diskCache.write();
    expect(await stored(restarted(world, earlier), "/guest")).toBe("guest");
    expect(await stored(restarted(world), "/guest")).toBe("fetch");
    expect(await stored(restarted(world), "/plain")).toBe("plain");
  });

  test("a page that was requested twice is served from the disk, and says so", async () => {
    const world = await new ShardWorld().busy();
    await written(world, "/a", "one");
    const again = restarted(world);
    const response = await again.send("/a");
    expect([await textOf(response), response.meta.cacheStatus.at(-1)]).toEqual([
      "one",
      "meridian-shard;hit;ttl=599;detail=shelf",
    ]);
    // From there on it is in memory.
    expect((await again.send("/a")).meta.cacheStatus.at(-1)).toBe("meridian-shard;hit;ttl=599");
  });

  test("a prefetched page is served, although no visitor had requested it", async () => {
    const world = await new ShardWorld().busy();
    await fetchWith(world, "/a", FRESH, "one", { context: PREFETCH });
    await world.pass(1_000);
    expect(await stored(restarted(world), "/a")).toBe("one");
  });

  test.each([
    [200, "two"],
    [304, "one"],
  ])("a page is fresh that a prefetch has renewed after a soft purge, with status %i", async (status, text) => {
    const world = await new ShardWorld().busy();
    const headers = { "cache-control": "max-age=600, stale-while-revalidate=600", etag: '"1"' };
    await written(world, "/a", "one", headers);
    await world.pass(1_000);
    const response = world.send("/a", {}, { ...PREFETCH, vector: world.purge({ kind: "everything" }, "soft") });
    (await world.only()).respond(status, headers, status === 200 ? text : undefined);
    expect((await response).meta.answered.outcome).not.toBe("stale");
    await world.pass(1_000);
    expect(await stored(restarted(world), "/a")).toBe(text);
  });

  test("a page that was requested once is served, unless its shard was busy", async () => {
    const worlds = [new ShardWorld(), await new ShardWorld().busy()];
    for (const world of worlds) await fetched(world, "/a", "one");
    expect(await Promise.all(worlds.map((world) => stored(restarted(world), "/a")))).toEqual(["one", "fetch"]);
  });

  test("a page is fresh that a 304 has renewed", async () => {
    const world = new ShardWorld();
    await written(world, "/a", "one", { etag: '"1"' });
    await world.pass(601_000);
    await fetchWith(world, "/a", { ...FRESH, etag: '"1"' }, "", { status: 304 });
    expect(await stored(restarted(world), "/a")).toBe("one");
  });

  describe("with a TTL under a minute", () => {
    const BRIEF = { "cache-control": "max-age=10", etag: '"1"' };

    /** Confirms the page after each pause, and returns how many rows that has written. */
    async function confirmed(world: ShardWorld, pauses: readonly number[]): Promise<number> {
      const before = world.diskCache.counts.written;
      for (const pause of pauses) {
        await world.pass(pause);
        await fetchWith(world, "/a", BRIEF, "", { status: 304 });
        await world.pass(1_000);
      }
      return world.diskCache.counts.written - before;
    }

    test("a page that the origin keeps confirming is served in an outage", async () => {
      const world = new ShardWorld();
      await written(world, "/a", "one", BRIEF);
      await confirmed(world, [100_000, 100_000, 100_000, 100_000]);
      await world.pass(100_000);
      const again = restarted(world);
      const response = again.send("/a");
      (await again.only()).respond(502, {}, "down");
      expect(await textOf(await response)).toBe("one");
    });

    test("its row is rewritten at most once a minute", async () => {
      const world = new ShardWorld();
      await written(world, "/a", "one", BRIEF);
      expect(await confirmed(world, Array(12).fill(14_000))).toBe(3);
    });

    test("many confirmed pages don't keep a new page off the disk", async () => {
      const world = new ShardWorld();
      const paths = Array.from({ length: 2 * DISK_CACHE_FIRST_WRITE_BURST }, (_, index) => `/brief/${index}`);
      for (const path of paths) await written(world, path, "one", BRIEF);
      world.diskCache.write();
      await world.pass(1_000_000);
      const before = world.diskCache.counts.written;
      for (const path of paths) await fetchWith(world, path, BRIEF, "", { status: 304 });
      await fetched(world, "/new", "new");
      await world.settle();
      world.diskCache.write();
      expect(await stored(restarted(world), "/new")).toBe("new");
      expect(world.diskCache.counts.written - before).toBe(DISK_CACHE_FIRST_WRITE_BURST + 1);
    });
  });

  test.each([
    ["a purge of its URL", { kind: "url", url: "http://site.test/a" }],
    ["a purge of its tag", { kind: "tag", tag: "news" }],
    ["a purge of everything", { kind: "everything" }],
  ] as const)("%s that came meanwhile invalidates a page", async (_, scope) => {
    const world = new ShardWorld();
    await written(world, "/a", "one", { "cache-tag": "news" });
    world.purge(scope);
    expect(await stored(restarted(world), "/a")).toBe("fetch");
  });

  test("a purge of another page leaves it, also once purges are folded into one of everything", async () => {
    const world = new ShardWorld();
    await written(world, "/a", "one");
    world.purge({ kind: "url", url: "http://site.test/b" });
    const again = restarted(world);
    expect(await stored(again, "/a")).toBe("one");
    expect([...again.entries.of("shard:weur:0")].map(({ seen }) => seen)).toEqual([again.purgeState.vector]);
  });

  test("what an unsafe request has changed is gone", async () => {
    const world = new ShardWorld();
    await written(world, "/a", "one");
    await written(world, "/b", "two");
    await fetchWith(world, "/a", {}, "", { method: "POST", status: 204 });
    const again = restarted(world);
    expect([await stored(again, "/a"), await stored(again, "/b")]).toEqual(["fetch", "two"]);
  });

  test("each variant serves its own requests", async () => {
    const config = { ...CONFIG, routes: [{ name: "pages", origin: "shop", variantHeaders: ["accept-language"] }] };
    const world = new ShardWorld(config);
    const vary = { vary: "accept-language" };
    await written(world, "/a", "hello", vary, { "accept-language": "en" });
    await written(world, "/a", "hallo", vary, { "accept-language": "de" });
    const again = restarted(world, config);
    const of = (language: string) => stored(again, "/a", { "accept-language": language });
    expect([await of("de"), await of("en"), await of("fr")]).toEqual(["hallo", "hello", "fetch"]);
  });

  test("a large object that was requested once is served from its segments, until its tag is purged", async () => {
    const film = "film ".repeat(MiB);
    const headers = { etag: '"1"', "cache-tag": "films" };
    const world = new ShardWorld();
    expect(await textOf(await fetched(world, "/film", film, headers))).toBe(film);
    await world.settle();
    const again = restarted(world);
    expect(await textOf(await again.send("/film", { range: "bytes=3000000-3000008" }))).toBe(
      film.slice(3_000_000, 3_000_009),
    );
    expect(await textOf(await again.send("/film"))).toBe(film);
    expect(again.requests).toEqual([]);
    again.purge({ kind: "tag", tag: "films" });
    expect(await stored(restarted(again), "/film")).toBe("fetch");
  });

  test("other rules of the route make its rows useless", async () => {
    const world = new ShardWorld();
    await written(world, "/a", "one");
    const routes = [{ name: "pages", origin: "shop", ttl: { edgeSeconds: 5 } }];
    expect(await stored(restarted(world, { ...CONFIG, routes }), "/a")).toBe("fetch");
  });

  describe.each([{ backups: ["copy"] }, { balance: { shop: 0, copy: 1 } }])("with a second origin in %j", (group) => {
    const shop = { url: "http://origin.test" };
    const withCopy = (copy: { url: string; host?: string } | undefined): ConfigInput => ({
      ...CONFIG,
      origins: copy === undefined ? { shop } : { shop: { ...shop, ...group }, copy },
    });
    const old = { url: "http://old.test" };

    test.each([
      ["is fetched if that has another URL", old, { url: "http://new.test" }, "fetch"],
      ["is fetched if that has another host", old, { ...old, host: "new.test" }, "fetch"],
      ["stays if that is unchanged", old, old, "one"],
      ["stays if that was added", undefined, old, "one"],
      ["stays if that was removed", old, undefined, "one"],
    ])("a page %s", async (_, before, after, expected) => {
      const world = new ShardWorld(withCopy(before));
      await written(world, "/a", "one");
      expect(await stored(restarted(world, withCopy(after)), "/a")).toBe(expected);
    });
  });

  test.each(["{", "null", "{}"])("a damaged row (%s) costs a fetch", async (head) => {
    const world = new ShardWorld();
    await written(world, "/a", "one");
    for (const [id, row] of world.rows.rows) world.rows.rows.set(id, { ...row, head });
    expect(await stored(restarted(world), "/a")).toBe("fetch");
  });

  test("a disk that cannot be read costs a fetch", async () => {
    const world = new ShardWorld();
    await written(world, "/a", "one");
    const again = restarted(world);
    const fails = (): never => {
      throw new Error("SQLITE_CORRUPT: database disk image is malformed");
    };
    again.rows.rowsIn = fails;
    expect(await stored(again, "/a")).toBe("fetch");
    const [route] = again.config.routes;
    if (route === undefined) throw new Error("no route");
    const url = "http://site.test/a";
    const segment = {
      key: "a",
      url,
      target: purgeTarget(url, []),
      headers: new HeadersList(),
      policy: policyOf(route, 60),
    };
    expect(again.diskCache.has(segment, again.purgeState)).toBe(false);
    expect(again.diskCache.variantsOf(segment)).toEqual([]);
  });
});

test("the disk is not searched twice for what it lacks, and what is written later is found", () => {
  const disk = new MemoryRows();
  const read = vi.spyOn(disk, "rowsIn");
  const rows = rememberAbsent(disk);
  const rowKey = { key: "a", url: "http://site.test/a" };
  const found = () => rows.rowsIn(idsOfKey(rowKey)).map(({ head }) => head);
  expect([found(), found()]).toEqual([[], []]);
  expect(read).toHaveBeenCalledOnce();
  rows.write([{ id: rowId(rowKey, "accept-encoding:br\n"), head: "one", body: undefined }]);
  expect(found()).toEqual(["one"]);
});

describe("an older response does not return", () => {
  const RELOAD = { "cache-control": "no-cache" };

  test.each<[string, string, number, Record<string, string>]>([
    ["a newer one", "GET", 200, FRESH],
    ["one that varies by other headers", "GET", 200, { ...FRESH, vary: "accept-language" }],
    ["one that is private", "GET", 200, { "cache-control": "private" }],
    ["an error", "GET", 404, FRESH],
    ["a HEAD with another tag", "HEAD", 200, { ...FRESH, etag: '"2"' }],
    ["a HEAD that forbids storing it", "HEAD", 200, { "cache-control": "private", etag: '"1"' }],
    ["a confirmation with a shorter lifetime", "GET", 304, { "cache-control": "max-age=1", etag: '"1"' }],
  ])("after %s", async (_, method, status, headers) => {
    const world = await new ShardWorld().busy();
    await written(world, "/a", "one", { etag: '"1"' });
    const reload = world.send("/a", RELOAD, {}, method);
    (await world.only()).respond(status, headers, method === "HEAD" || status === 304 ? "" : "two");
    await reload;
    expect(await stored(restarted(world), "/a")).toBe("fetch");
  });

  test("once a purge by a new tag has invalidated the newer one", async () => {
    const world = await new ShardWorld().busy();
    await written(world, "/a", "one");
    await fetched(world, "/a", "two", { "cache-tag": "news" }, RELOAD);
    pushPurge(world, { kind: "tag", tag: "news" });
    expect(await stored(world, "/a")).toBe("fetch");
  });

  test("that still waited to be written", async () => {
    const world = await new ShardWorld().busy();
    await written(world, "/other", "page");
    await fetched(world, "/a", "one");
    await world.send("/a");
    await fetched(world, "/a", "two", {}, RELOAD);
    await world.pass(1_000);
    await world.send("/other");
    expect(await stored(restarted(world), "/a")).toBe("two");
  });

  test("while the disk does not delete it", async () => {
    const world = await new ShardWorld().busy();
    await written(world, "/a", "one");
    world.rows.isBroken = true;
    expect(await textOf(await fetched(world, "/a", "two", { "cache-tag": "news" }, RELOAD))).toBe("two");
    pushPurge(world, { kind: "tag", tag: "news" });
    expect(await stored(world, "/a")).toBe("fetch");
  });

  test("but one that the origin has confirmed stays on disk, and a busy shard does not write it again", async () => {
    const world = await new ShardWorld().busy();
    await written(world, "/a", "one", { etag: '"1"' });
    await fetchWith(world, "/a", { ...FRESH, etag: '"1"' }, "", { requestHeaders: RELOAD, status: 304 });
    await world.pass(1_000);
    await world.send("/a");
    expect([await stored(restarted(world), "/a"), world.diskCache.counts.written]).toEqual(["one", 1]);
  });
});

describe("more than memory holds", () => {
  test("is served from the disk", async () => {
    const world = new ShardWorld(CONFIG, 64 * 1024);
    const page = "x".repeat(20_000);
    const paths = ["/a", "/b", "/c", "/d", "/e"];
    /** Requests every page once. Returns how many the origin had to send. */
    const round = async (): Promise<number> => {
      let fetches = 0;
      for (const path of paths) {
        const response = world.send(path);
        await world.pass(1_000);
        for (const call of world.requests.splice(0)) {
          fetches += 1;
          call.respond(200, FRESH, path + page);
        }
        expect((await textOf(await response)).slice(0, 2)).toBe(path);
      }
      return fetches;
    };
    await round();
    await round();
    expect(await round()).toBe(0);
    expect(world.diskCache.counts.hits).toBeGreaterThan(1);
  });
});

describe("limits", () => {
  test("a body that is larger than the disk evicts nothing", async () => {
    const world = new ShardWorld({ ...CONFIG, shelfMiB: 1 });
    await fetched(world, "/fits", "x".repeat(0.9 * MiB));
    await world.pass(1_000);
    await fetchWith(world, "/large", FRESH, "x".repeat(1.1 * MiB), { context: PREFETCH });
    await world.pass(1_000);
    expect(world.diskCache.counts).toMatchObject({ written: 1, evicted: 0 });
  });

  test("rows are evicted before the disk is full, but not for what is requested less", async () => {
    const world = new ShardWorld({ ...CONFIG, shelfMiB: 1 });
    const page = "x".repeat(200_000);
    await written(world, "/popular", page);
    for (let use = 0; use < 100; use += 1) await world.send("/popular");
    for (let index = 0; index < 12; index += 1) {
      await written(world, `/${index}`, page);
      expect(world.rows.size).toBeLessThanOrEqual(MiB);
    }
    expect(world.diskCache.counts).toMatchObject({ written: 13, evicted: 13 - world.rows.rows.size });
    expect(await stored(restarted(world, { ...CONFIG, shelfMiB: 1 }), "/popular")).toBe(page);
  });

  test("a shield writes what was requested once at a slow rate, because most of it is never requested again", async () => {
    const world = new ShardWorld();
    for (let index = 0; index < 300; index += 1) {
      await fetchWith(world, `/${index}`, FRESH, "page", { context: { tier: "shield" } });
      await world.pass(100);
    }
    expect(world.diskCache.counts.written).toBeGreaterThan(DISK_CACHE_FIRST_WRITE_BURST / 2);
    expect(world.diskCache.counts.written).toBeLessThanOrEqual(
      DISK_CACHE_FIRST_WRITE_BURST + 30 * DISK_CACHE_FIRST_WRITES_PER_SECOND,
    );
  });

  test.each(["shard", "shield"] as const)(
    "a %s counts all that one client causes as one use, and writes a page for the next",
    async (tier) => {
      const world = new ShardWorld();
      const get = async (path: string, requestId: string): Promise<void> => {
        const response = world.send(path, {}, { tier, requestId });
        await world.settle();
        for (const call of world.requests.splice(0)) call.respond(200, FRESH, "page");
        await response;
      };
      for (let index = 0; index < DISK_CACHE_FIRST_WRITE_BURST; index += 1) await get(`/${index}`, "earlier");
      await world.pass(1_000);
      await get("/page", "first");
      await world.pass(1_000);
      await get("/page", "first");
      expect(await stored(restarted(world), "/page")).toBe("fetch");
      await world.pass(1_000);
      await get("/page", "second");
      expect(await stored(restarted(world), "/page")).toBe("page");
    },
  );

  test("what waits for the disk is counted as memory until it is written or withdrawn", async () => {
    const world = new ShardWorld();
    for (const path of ["/a", "/b", "/c"]) {
      await fetched(world, path, "x".repeat(10_000));
      await world.send(path);
    }
    // The first one was written at once, and the others wait for a second.
    expect(world.offered).toBeGreaterThan(20_000);
    world.shard.forget({ urls: ["http://site.test/b"], site: "http://site.test/", groups: [] });
    expect(world.offered).toBeLessThan(20_000);
    await world.pass(1_000);
    await world.send("/a");
    expect(world.offered).toBe(0);
  });

  test("a flood of URLs writes no more rows than the limit, because each is billed", async () => {
    const world = new ShardWorld();
    for (let index = 0; index < 1_500; index += 1) {
      await textOf(await fetched(world, `/${index}`, "page"));
      await world.send(`/${index}`);
      await world.pass(20);
    }
    expect(world.diskCache.counts.written).toBeGreaterThan(DISK_CACHE_WRITE_BURST);
    expect(world.diskCache.counts.written).toBeLessThanOrEqual(
      DISK_CACHE_WRITE_BURST + 30 * DISK_CACHE_WRITES_PER_SECOND,
    );
  });
});

test("what waits to be written is limited in bytes, URLs included, because clients choose them", async () => {
  const world = new ShardWorld();
  for (let index = 0; index < 200; index += 1) {
    const path = `/?${index}${"x".repeat(8 * KiB)}`;
    await textOf(await fetched(world, path, "page"));
    await world.send(path);
    expect(world.offered).toBeLessThan(DISK_CACHE_BATCH_BYTES);
  }
  // The clock stands still, so only full batches were written.
  expect(world.diskCache.counts.written).toBeGreaterThan(100);
});

test("a change that the disk does not take is reported, because the older response is still there", async () => {
  const world = new ShardWorld();
  await written(world, "/a", "one");
  world.rows.isBroken = true;
  expect(() => world.shard.forget({ urls: ["http://site.test/a"], site: "http://site.test/", groups: [] })).toThrow(
    "SQLITE_FULL",
  );
});

describe("a build's script", () => {
  const SCRIPT = { "content-type": "text/javascript", "cache-control": "max-age=31536000, immutable" };

  async function prefetched(world: ShardWorld, path: string, body = "// app"): Promise<TierResponse> {
    return fetchWith(world, path, SCRIPT, body, { context: PREFETCH });
  }

  test("that the disk refuses is reported, and written by the next prefetch", async () => {
    const world = new ShardWorld();
    world.rows.isBroken = true;
    expect((await prefetched(world, "/app.js")).meta.notOnDisk).toBe("refused");
    world.rows.isBroken = false;
    expect((await world.send("/app.js", {}, PREFETCH)).meta.notOnDisk).toBeUndefined();
    expect(await stored(restarted(world), "/app.js")).toBe("// app");
  });

  test("that has expired leaves a full disk before a larger one that tabs may need", async () => {
    const before = new ShardWorld({ ...CONFIG, shelfMiB: 1 });
    for (let index = 0; index < 10; index++) await prefetched(before, `/old-${index}.js`, "x".repeat(40 * KiB));
    await before.pass(9 * 86_400_000);
    await prefetched(before, "/previous.js", "x".repeat(400 * KiB));
    const world = restarted(before, { ...CONFIG, shelfMiB: 1 });
    world.purge({ kind: "url", url: "https://other.test/" });
    expect((await prefetched(world, "/latest.js", "x".repeat(400 * KiB))).meta.notOnDisk).toBeUndefined();
    expect(await stored(restarted(world), "/previous.js")).toHaveLength(400 * KiB);
  });
});
