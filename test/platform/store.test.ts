// The data centres' stores, with the deployed script and the runtime's Cache API. A lease lasts a second, so a test
// that wants a response from the store repeats its attempt until one falls into a lease. Every attempt must have the
// right body.

import type { ServerResponse } from "node:http";
import { afterEach, describe, expect, test } from "vitest";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { KiB, MiB } from "../../config/runtime/units.ts";
import { fillBytes } from "../../origin/example/large-file.ts";
import type { Received } from "./fixture/client.node.ts";
import { CACHEABLE, type Site, useSite } from "./fixture/site.node.ts";

const SIZES = { page: 2 * KiB, image: 700 * KiB, film: 4 * MiB + 5 };
const KINDS = Object.entries(SIZES);

/** An object at the origin whose bytes can change. It keeps its entity tag, as careless origins do. */
function objectAt(site: Site, path: string, size: number, extraHeaders: object = {}) {
  const reel = Buffer.alloc(size + 16);
  fillBytes(reel, 0);
  let version = 0;
  const bytes = () => reel.subarray(version, version + size);
  const send = (response: ServerResponse, range: RegExpExecArray | null) => {
    const part = range ? bytes().subarray(Number(range[1]), Number(range[2] || size) + 1) : bytes();
    const where = range && { "content-range": `bytes ${range[1]}-${Number(range[1]) + part.length - 1}/${size}` };
    const own = { "content-type": "video/mp4", etag: '"same"', "content-length": part.length };
    response.writeHead(range ? 206 : 200, { ...CACHEABLE, ...own, ...where, ...extraHeaders }).end(part);
  };
  site.serve(path, ({ method, headers }, response) => {
    if (method !== "POST") return send(response, /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? ""));
    version += 1;
    response.writeHead(204).end();
  });
  /** Returns the `Cache-Status` of a response that has the current bytes. */
  const get = async (options: { from?: RegionId; headers?: Record<string, string> } = {}, url = path) => {
    const got = await site.platform.fetch(url, options);
    expect([got.status, got.isWhole, got.body.equals(bytes())]).toEqual([200, true, true]);
    return statusOf(got);
  };
  return { get, bytes, change: () => (version += 1) };
}

const statusOf = ({ headers }: Received): string => `${headers["cache-status"]}`;
const FROM_STORE = /^meridian-edge;hit;ttl=\d+;detail=store$/;

/** Gives the edge a new isolate, and that a lease. */
async function newLeasedEdge(site: Site, from: RegionId = "weur"): Promise<void> {
  site.serve("/lease", (_request, response) => response.writeHead(200, CACHEABLE).end("lease"));
  await site.platform.newEdges();
  await site.platform.fetch("/lease", { from });
}

/** Requests from new isolates until one serves the response from the store. A wrong body ends the test. */
async function untilStored(site: Site, get: () => Promise<string>): Promise<void> {
  const statuses: string[] = [];
  while (!FROM_STORE.test(statuses.at(-1) ?? "")) {
    if (statuses.length === 100) throw new Error(`no answer from the store: ${[...new Set(statuses)].join(" | ")}`);
    await newLeasedEdge(site);
    statuses.push(await get());
  }
}

describe("a data centre's store", () => {
  const site = useSite({
    regions: { weur: { shards: 2, jurisdiction: "eu" }, enam: { shards: 1 } },
    routes: [
      { name: "never", origin: "site", match: { paths: ["/never/*"] }, edgeCache: "never" },
      { name: "resident", origin: "site", match: { paths: ["/resident/*"] }, residency: ["weur"] },
      { name: "keyed", origin: "site", match: { paths: ["/keyed/*"] }, key: { cookies: ["user"] } },
    ],
  });
  /** Each record counts once, because edges write that of the version again from time to time. */
  const records = async () =>
    new Set((await site.platform.cacheCalls()).filter(({ method }) => method === "put").map(({ url }) => url));

  test.each(KINDS)("gives a new isolate the %s without a request to a shard", async (kind, size) => {
    const { get } = objectAt(site, `/new/${kind}`, size);
    await untilStored(site, get);
    await untilStored(site, async () => {
      await site.platform.calls();
      const status = await get();
      const requests = (await site.platform.calls()).all.filter(({ path }) => path === "/request" || path === "/held");
      return requests.length === 0 ? status : "";
    });
    await newLeasedEdge(site, "enam");
    expect(await get({ from: "enam" })).not.toContain("meridian-edge");
  });

  test.each(KINDS)("has no %s from before a purge", async (kind, size) => {
    const { get, change } = objectAt(site, `/purged/${kind}`, size, { "surrogate-key": kind });
    await untilStored(site, get);
    change();
    expect(await site.platform.purge({ tags: [kind] }, "enam")).toMatchObject({ state: "complete" });
    await untilStored(site, get);
  });

  test.each(KINDS)("has no %s from before an unsafe request", async (kind, size) => {
    const { get } = objectAt(site, `/changed/${kind}`, size);
    await untilStored(site, get);
    expect((await site.platform.fetch(`/changed/${kind}`, { method: "POST" })).status).toBe(204);
    for (let round = 0; round < 3; round++) {
      await newLeasedEdge(site);
      await get();
    }
  });

  test.each([
    ["image", "100-199"],
    ["film", "100-199"],
    ["film", `${MiB - 1}-${2 * MiB}`],
    ["film", `${3 * MiB}-`],
  ] as const)("serves the %s, requested as bytes %s", async (kind, range) => {
    const path = `/range/${kind}/${range}`;
    const { bytes } = objectAt(site, path, SIZES[kind]);
    const [first, last] = range.split("-");
    // Only whole responses of smaller objects are copied.
    if (kind === "image") await untilStored(site, async () => statusOf(await site.platform.fetch(path)));
    await untilStored(site, async () => {
      const got = await site.platform.fetch(path, { headers: { range: `bytes=${range}` } });
      const wanted = bytes().subarray(Number(first), last ? Number(last) + 1 : undefined);
      expect([got.status, got.body.equals(wanted)]).toEqual([206, true]);
      return statusOf(got);
    });
  });

  test("serves conditional requests, HEAD and several ranges for a large object", async () => {
    const { get, bytes } = objectAt(site, "/forms", SIZES.film);
    await untilStored(site, get);
    const stored = async (options: object, check: (got: Received) => void) =>
      untilStored(site, async () => {
        const got = await site.platform.fetch("/forms", options);
        check(got);
        return statusOf(got);
      });
    await stored({ headers: { "if-none-match": '"same"' } }, ({ status }) => expect(status).toBe(304));
    await stored({ method: "HEAD" }, ({ headers }) => expect(headers["content-length"]).toBe(`${SIZES.film}`));
    await stored({ headers: { range: "bytes=0-99,5000-5099,-100" } }, ({ body, isWhole }) => {
      const parts = [0, 5000, SIZES.film - 100].map((at) => body.includes(bytes().subarray(at, at + 100)));
      expect([isWhole, ...parts]).toEqual([true, true, true, true]);
    });
  });

  test("gets nothing that is personal, resident or excluded", async () => {
    await untilStored(site, objectAt(site, "/public", SIZES.page).get);
    const before = await records();
    for (const [kind, size] of KINDS) {
      for (const route of ["never", "resident", "keyed"]) {
        const { get } = objectAt(site, `/${route}/${kind}`, size);
        const options = route === "keyed" ? { headers: { cookie: "user=anna" } } : {};
        for (const _ of ["scout", "fill"]) await get(options);
        expect([await get(options), await get(options)]).toEqual(Array(2).fill(expect.stringContaining(";hit")));
      }
    }
    expect(await records()).toEqual(before);
  });

  test("is a named cache on the site's host, which no client can read", async () => {
    await untilStored(site, objectAt(site, "/secret", SIZES.page).get);
    const calls = await site.platform.cacheCalls();
    expect(new Set(calls.map(({ cache, url }) => `${cache} ${new URL(url).host}`))).toEqual(
      new Set(["meridian-store www.example.com"]),
    );
    const put = calls.findLast(({ method }) => method === "put");
    expect((await site.platform.fetch(`${put?.url}`)).status).toBe(404);
  });

  test("is counted", async () => {
    const metrics = async () => {
      await site.platform.fetch("/counted");
      return (await site.platform.api("/metrics")).text;
    };
    await untilStored(site, objectAt(site, "/found", SIZES.page).get);
    await expect.poll(metrics).toMatch(/^meridian_edge_store_calls_total\{.*result="(found|absent)".*\} [1-9]/m);
  });

  describe("that is broken", () => {
    afterEach(() => site.platform.set({ cache: "works" }));

    const conditions = ["inert", "missing", "throws", "altered", "truncated", "endless", "swapped"] as const;
    test.each(conditions)("leaves the responses to the shards: %s", async (cache) => {
      const objects = KINDS.map(([kind, size]) => objectAt(site, `/broken/${kind}`, size));
      for (const { get } of objects) await untilStored(site, get);
      await site.platform.set({ cache });
      for (const { get } of objects) {
        await newLeasedEdge(site);
        expect(await get()).toMatch(/^meridian-shard;hit/);
        await get();
      }
    });
  });
});

describe("for an alias, which may be in another zone", () => {
  const site = useSite({ regions: { weur: { shards: 1 } }, aliases: { "www.example.org": "www.example.com" } });

  test("the store's keys are on the alias", async () => {
    await objectAt(site, "/page", SIZES.page).get({}, "https://www.example.org/page");
    const hosts = (await site.platform.cacheCalls()).map(({ url }) => new URL(url).host);
    expect(new Set(hosts)).toEqual(new Set(["www.example.org"]));
  });
});

describe("with the deployed timeouts, a store that does not respond", () => {
  const site = useSite({ regions: { weur: { shards: 1 } } }, { entry: new URL("./store.worker.ts", import.meta.url) });

  test.each(["hangs", "slow"] as const)("is given up after a few calls: %s", async (cache) => {
    await site.platform.set({ cache });
    await site.platform.newEdges();
    const reads = async () => (await site.platform.cacheCalls()).filter(({ method }) => method === "match").length;
    const before = await reads();
    const film = objectAt(site, `/${cache}/film`, SIZES.film);
    for (let round = 0; round < 3; round++) await film.get();
    for (let page = 0; page < 12; page++) await objectAt(site, `/${cache}/${page}`, SIZES.page).get();
    expect((await reads()) - before).toBeLessThanOrEqual(5);
  });
});
