// Refills through the control API: which URLs are fetched in which regions, and that no failure is lost or becomes the
// purge's.

import { describe, expect, test } from "vitest";
import { tagCode } from "../../../config/runtime/metrics/popular-urls.ts";
import type { PopularUrl } from "../../../config/runtime/metrics/push-schemas.ts";
import type { Prefetched, PrefetchQuery } from "../../../config/runtime/prefetch.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { keySetSchema, receiptSchema } from "../../../control-plane/api/schemas.ts";
import { MeridianClient } from "../../../control-plane/client/client.web.ts";
import { checkSignature } from "../../../control-plane/operations/receipt-signature.node.ts";
import { Deployment, TOKENS } from "./deployment.ts";

const SHOP = "https://shop.example";
const HOUR = 3_600_000;
const page = (path: string, requests: number, more: Partial<PopularUrl> = {}): PopularUrl => ({
  url: path.startsWith("/") ? SHOP + path : path,
  requests,
  ...more,
});

async function site(changes: Parameters<typeof Deployment.start>[0] = {}): Promise<Deployment> {
  const world = await Deployment.start(changes);
  world.requested("weur", [
    page("/", 9),
    page("/blog/a?y=2&x=1", 3, { tags: tagCode("Blog") + tagCode("post-1") }),
    page("/blogger", 4),
    page("/app.js", 20, { isImmutable: true }),
  ]);
  world.requested("apac", [page("/blog/a?y=2&x=1", 3, { tags: tagCode("blog") }), page("https://other.example/", 1)]);
  return world;
}

const purged = async (world: Deployment, body: object, as?: keyof typeof TOKENS) =>
  receiptSchema.parse(await (await world.purge(body, as)).json());
const visitsIn = (world: Deployment): string[] =>
  world.prefetched.map(({ url, region }) => `${region} ${url.replace(SHOP, "")}`).sort();
const POST_A = ["apac /blog/a?y=2&x=1", "weur /blog/a?y=2&x=1"];

describe("a refill fetches the most requested matching URLs, in the regions that had requests for them", () => {
  test.each<[object, string[]]>([
    [{ everything: true, refill: 3 }, [...POST_A, "weur /", "weur /app.js"]],
    [{ everything: true, keepImmutable: true, refill: 2 }, [...POST_A, "weur /"]],
    [{ hosts: ["other.example"], refill: 9 }, ["apac https://other.example/"]],
    [{ hosts: ["*.example"], refill: 1 }, ["weur /app.js"]],
    [{ prefixes: [`${SHOP}/blog`], refill: 9 }, POST_A],
    [{ urls: ["//shop.example/blog/a?x=1&y=2", `${SHOP}/unvisited`], refill: 9 }, POST_A],
    [{ tags: ["BLOG"], refill: 9 }, POST_A],
    [{ tags: ["other"], refill: 9 }, []],
    [{ everything: true }, []],
  ])("%j", async (body, visits) => {
    const world = await site();
    const { id, refill } = await purged(world, body);
    expect(visitsIn(world)).toEqual(visits.toSorted());
    expect(world.prefetched.filter(({ after }) => after !== id)).toEqual([]);
    expect(refill?.warm).toBe("refill" in body ? visits.length : undefined);
  });
});

test("a page's refill fetches its data and its campaign links, and no other page's", async () => {
  const world = await Deployment.start();
  const own = ["/tea", "/tea/_payload.json", "/tea?utm_source=letter"];
  const popular = [...own, "/teapot/_payload.json", "/tea?page=2"].map((path) => page(path, 3));
  world.requested("weur", popular);
  await purged(world, { urls: [`${SHOP}/tea`], refill: 9 });
  expect(visitsIn(world)).toEqual(own.map((path) => `weur ${path}`));
});

test("a quiet site's single requests count for a day, and recent ones count more", async () => {
  const world = await Deployment.start();
  world.requested("weur", [page("/morning", 1), page("/rush", 100)]);
  world.time = epochMillis(world.time + 23 * HOUR);
  world.requested("weur", [page("/now", 1)]);
  await purged(world, { everything: true, refill: 9 });
  expect(world.prefetched.splice(0).map(({ url }) => url)).toEqual([`${SHOP}/now`, `${SHOP}/rush`, `${SHOP}/morning`]);
  world.time = epochMillis(world.time + 2 * HOUR);
  await purged(world, { everything: true, refill: 9 });
  expect(visitsIn(world)).toEqual(["weur /now", "weur /rush"]);
});

test("a URL is fetched for each country in its keys, and must get the type that visitors got", async () => {
  const world = await Deployment.start();
  world.requested("weur", [page("/", 1, { country: "DE", type: "text/html" }), page("/", 1, { country: "FR" })]);
  expect((await purged(world, { everything: true, refill: 1 })).refill).toMatchObject({ urls: 1, warm: 2 });
  expect(world.prefetched.map(({ from, like }) => [from, like])).toEqual([
    ["DE", { type: "text/html" }],
    ["FR", {}],
  ]);
});

test("a region makes twenty requests at a time, and no refiller more than five", async () => {
  const world = await Deployment.start();
  world.requested(
    "weur",
    Array.from({ length: 300 }, (_, index) => page(`/${index}`, 1)),
  );
  expect((await purged(world, { everything: true, refill: 200 })).refill).toMatchObject({ urls: 200, warm: 200 });
  expect(world.orders.map(({ concurrency }) => concurrency)).toEqual([5, 5, 5, 5]);
});

const withToken = async (world: Deployment, rights: object, body: object) => {
  const wanted = { name: "editor", scopes: ["purge"], ...rights };
  const created = await world.post("/v1/tokens", wanted, { as: "admin" });
  const { secret: bearer } = (await created.json()) as { secret: string };
  const response = await world.post("/v1/purges", body, { bearer });
  return receiptSchema.parse(await response.json()).refill;
};

function stubPrefetch(world: Deployment, change: (query: PrefetchQuery) => Partial<Prefetched>): void {
  const usual = world.respondToPrefetch;
  world.respondToPrefetch = (query) => ({ ...usual(query), ...change(query) }) as Prefetched;
}

test.each<[Partial<Prefetched>, string]>([
  [{ status: 404 }, "gone"],
  [{ status: 400 }, "gone"],
  [{ status: 301, stored: true }, "moved"],
  [{ status: 302, stored: false }, "moved"],
  [{ status: 403 }, "private"],
  [{ stored: false, cause: "private" }, "private"],
  [{ stored: false, cause: "no-freshness" }, "private"],
  [{ stored: false, cause: "header-token" }, "private"],
  [{ stored: false, cause: "fragment" }, "private"],
  [{ stored: false, cause: "form-token" }, "private"],
  [{ stored: false, cause: "unscanned" }, "private"],
  [{ stored: false, cause: "fill-differs" }, "changed"],
  [{ variesMore: true }, "changed"],
  [{ onlyLanguage: "en" }, "changed"],
  [{ kind: "passed-over", reason: "not-cached" }, "route"],
  [{ kind: "invalid", parameter: "url", detail: "No route" }, "route"],
])("after %j a page is skipped as %s, and forgotten until a visitor gets it again", async (change, reason) => {
  const world = await Deployment.start();
  const offer = page("/offer", 5, { country: "DE", route: "german", variant: "accept-encoding:\n" });
  world.requested("weur", [offer, page("/", 1)]);
  stubPrefetch(world, ({ url }) => (url === offer.url ? change : {}));
  const refill = async () => (await purged(world, { everything: true, refill: 9 })).refill;
  const skipped = [{ url: offer.url, region: "weur", reason }];
  expect(await refill()).toMatchObject({ warm: 1, passedOver: 1, failed: 0, failures: [], skipped });
  expect(await refill()).toMatchObject({ urls: 1, warm: 1, passedOver: 0 });
  world.requested("weur", [offer]);
  expect((await refill())?.urls).toBe(2);
});

describe("a URL with several variants", () => {
  const variants = async (change: (query: PrefetchQuery) => Partial<Prefetched>) => {
    const world = await Deployment.start();
    world.requested("weur", [page("/", 1, { variant: "rare" }), page("/", 5, { variant: "usual" }), page("/b", 1)]);
    stubPrefetch(world, change);
    return { world, refill: (await purged(world, { everything: true, refill: 9 })).refill };
  };

  test("counts once, and its variants are checked after all are fetched", async () => {
    const { world, refill } = await variants(() => ({}));
    expect(refill).toMatchObject({ urls: 2, warm: 2 });
    expect(world.prefetched.map(({ variant }) => variant)).toEqual(["usual", undefined, "rare", "usual", "rare"]);
  });

  test("is not cached if one fails, also in the check", async () => {
    let usual = 0;
    const { refill } = await variants(({ variant }) => (variant === "usual" && ++usual > 1 ? { status: 500 } : {}));
    expect(refill).toMatchObject({ warm: 1, failed: 1 });
  });

  test("is not cached if one is skipped, and only that one is forgotten", async () => {
    const { world, refill } = await variants(({ variant }) => (variant === "rare" ? { status: 406 } : {}));
    expect(refill).toMatchObject({ warm: 1, passedOver: 1 });
    const known = world.meter("weur").ledger.popular(world.time);
    expect(known.map(({ variant }) => variant)).toEqual(["usual", undefined]);
  });
});

test("a refill on a deployment says for how long before its purge it may not know the requests", async () => {
  const world = await site({ localMode: false });
  const { id, refill } = await purged(world, { everything: true, refill: 1 });
  expect(refill?.uncountedSeconds).toBe(30);
  world.time = epochMillis(world.time + 30_000);
  const later = await (await world.post("/v1/refills", { purges: [id], refill: 1 }, { as: "purge" })).json();
  expect(later).toMatchObject({ warm: 1 });
  expect(later).not.toHaveProperty("uncountedSeconds");
  expect((await purged(await site(), { everything: true, refill: 1 })).refill).not.toHaveProperty("uncountedSeconds");
});

describe("popular URLs are visitors' data", () => {
  test.each<Partial<Prefetched>>([
    { status: 500 },
    { status: 404 },
    { stored: false, cause: "settling" },
    { kind: "failed", detail: `TypeError: cannot load ${SHOP}/album?share=secret` },
  ])("after %j only a token with `read` sees the query", async (change) => {
    const shown = async (scopes: string[]): Promise<string> => {
      const world = await Deployment.start();
      world.requested("weur", [page("/album?share=secret", 1)]);
      stubPrefetch(world, () => change);
      return JSON.stringify(await withToken(world, { scopes }, { everything: true, refill: 1 }));
    };
    const hidden = await shown(["purge"]);
    expect([hidden.includes("/album?..."), hidden.includes("secret")]).toEqual([true, false]);
    expect(await shown(["purge", "read"])).toContain("/album?share=secret");
  });

  test("a token's limits apply before the ranking, and other sites' URLs are no failure", async () => {
    const world = await Deployment.start();
    const news = { tags: tagCode("news") };
    world.requested("weur", [page("/a", 9, news), page("https://small.example/a", 1, news)]);
    const refill = await withToken(world, { hosts: ["small.example"], tags: ["news"] }, { tags: ["news"], refill: 1 });
    expect(refill).toMatchObject({ urls: 1, warm: 1, failures: [] });
    expect(visitsIn(world)).toEqual(["weur https://small.example/a"]);
  });
});

test("a dry run and a refused purge fetch nothing, and a bad count purges nothing", async () => {
  const world = await site();
  expect((await world.purge({ everything: true, refill: 9, dryRun: true })).status).toBe(200);
  expect((await world.purge({ everything: true, refill: 9 }, "shop")).status).toBe(403);
  for (const refill of [0, 1.5, 1_001, "9"]) expect((await world.purge({ everything: true, refill })).status).toBe(422);
  expect([world.prefetched, world.hub("weur").commands]).toEqual([[], []]);
});

describe("the purge holds, and the result names what is not cached", () => {
  const everything = { everything: true, keepImmutable: true, refill: 1 };

  test.each<[Partial<Prefetched> | undefined, string]>([
    [{ status: 503 }, "weur responded with status 503"],
    [{ status: 429 }, "weur responded with status 429"],
    [{ stored: false, cause: "settling" }, "not stored"],
    [undefined, "not fetched within the limits of a refill"],
  ])("after the visit %j", async (change, detail) => {
    const world = await site();
    const usual = world.respondToPrefetch;
    world.respondToPrefetch = (query) => (change && { ...usual(query), ...change }) as Prefetched;
    const receipt = await purged(world, everything);
    expect(receipt.refill).toMatchObject({ warm: 0, failures: [{ detail: expect.stringContaining(detail) }] });
    expect(world.meter("weur").ledger.popular(world.time)).toHaveLength(4);
    const keys = keySetSchema.parse(await (await world.request("/v1/keys")).json());
    expect(checkSignature(receipt, keys).kind).toBe("signed");
  });

  test("if a region's meter is lost", async () => {
    const world = await site();
    world.meter("apac").reachable = false;
    const { refill } = await purged(world, everything);
    expect(refill).toMatchObject({ warm: 1, failed: 1, failures: [{ url: "*", region: "apac" }] });
  });

  test("if a region's refiller is lost", async () => {
    const world = await site({ refiller: () => ({ fetch: () => Promise.reject(new TypeError("lost")) }) });
    const { refill } = await purged(world, everything);
    expect(refill?.failures).toEqual([{ url: `${SHOP}/`, region: "weur", detail: "weur cannot be reached" }]);
  });

  test("if the token may purge a tag, but not request or see its URLs", async () => {
    const world = await site();
    const refill = await withToken(world, { tags: ["blog"] }, { tags: ["blog"], refill: 9 });
    expect(refill?.failures).toEqual([{ url: "*", detail: expect.stringContaining("may not request 1 of") }]);
    expect(world.prefetched).toEqual([]);
  });
});

describe("the client", () => {
  const clientOf = (world: Deployment, refused = ""): MeridianClient =>
    new MeridianClient({
      api: "http://control.test",
      token: TOKENS.purge,
      fetch: async (url, init) => {
        const { pathname } = new URL(String(url));
        return pathname === refused ? new Response("", { status: 500 }) : world.request(pathname, init);
      },
    });

  test("refills once for several purges, each URL after the last one that matches it", async () => {
    const world = await site();
    const client = clientOf(world);
    const [first, second] = [await client.purge({ hosts: ["shop.example"] }), await client.purge({ urls: [SHOP] })];
    expect(await client.refill([first.id, second.id], 2)).toMatchObject({ urls: 2, warm: 2, failures: [] });
    expect(world.prefetched.map(({ after }) => after)).toEqual([first.id, second.id]);
  });

  test("returns the receipt with the refill's result, also if that request fails", async () => {
    const world = await site();
    expect((await clientOf(world).purge({ tags: ["blog"], refill: 9 })).refill).toMatchObject({ warm: 2 });
    const { state, refill } = await clientOf(world, "/v1/refills").purge({ tags: ["blog"], refill: 9 });
    expect([state, refill?.failed, refill?.failures[0]?.detail]).toEqual(["accepted", 1, expect.stringMatching(/500/)]);
  });

  test("purges nothing if the count is invalid, and fetches nothing for an unknown purge", async () => {
    const world = await site();
    await expect(clientOf(world).purge({ everything: true, refill: 0 })).rejects.toThrow("from 1 to 1000");
    expect((await clientOf(world).refill(["weur.abcd12.7"], 9)).failures[0]?.detail).toContain("no hub has a purge");
    expect([world.hub("weur").commands, world.prefetched]).toEqual([[], []]);
  });
});
