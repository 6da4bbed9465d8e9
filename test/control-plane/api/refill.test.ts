// Refills through the control API: which URLs are fetched in which regions, and that no failure is lost or becomes the
// purge's.

import { describe, expect, test } from "vitest";
import { type PopularUrl, tagCode } from "../../../config/runtime/metrics/popular-urls.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { Warmed } from "../../../config/runtime/warming.ts";
import { keySetSchema, receiptSchema } from "../../../control-plane/api/schemas.ts";
import { MeridianClient } from "../../../control-plane/client/client.web.ts";
import { checkSignature } from "../../../control-plane/tools/cli/purge/receipt-signature.node.ts";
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
  world.warmed.map(({ url, region }) => `${region} ${url.replace(SHOP, "")}`).sort();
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
    expect(world.warmed.filter(({ after }) => after !== id)).toEqual([]);
    expect(refill?.warm).toBe("refill" in body ? visits.length : undefined);
  });
});

test("a quiet site's single requests count for a day, and recent ones count more", async () => {
  const world = await Deployment.start();
  world.requested("weur", [page("/morning", 1), page("/rush", 100)]);
  world.time = epochMillis(world.time + 23 * HOUR);
  world.requested("weur", [page("/now", 1)]);
  await purged(world, { everything: true, refill: 9 });
  expect(world.warmed.splice(0).map(({ url }) => url)).toEqual([`${SHOP}/now`, `${SHOP}/rush`, `${SHOP}/morning`]);
  world.time = epochMillis(world.time + 2 * HOUR);
  await purged(world, { everything: true, refill: 9 });
  expect(visitsIn(world)).toEqual(["weur /now", "weur /rush"]);
});

test("a URL is fetched for each country in its keys, and must get the type that visitors got", async () => {
  const world = await Deployment.start();
  world.requested("weur", [page("/", 1, { country: "DE", type: "text/html" }), page("/", 1, { country: "FR" })]);
  expect((await purged(world, { everything: true, refill: 1 })).refill).toMatchObject({ urls: 1, warm: 2 });
  expect(world.warmed.map(({ from, like }) => [from, like])).toEqual([
    ["DE", { type: "text/html" }],
    ["FR", {}],
  ]);
});

test("a region makes twenty requests at a time, and no warmer more than five", async () => {
  const world = await Deployment.start();
  world.requested(
    "weur",
    Array.from({ length: 300 }, (_, index) => page(`/${index}`, 1)),
  );
  expect((await purged(world, { everything: true, refill: 200 })).refill).toMatchObject({ urls: 200, warm: 200 });
  expect(world.orders.map(({ concurrency }) => concurrency)).toEqual([5, 5, 5, 5]);
});

test("a dry run and a refused purge fetch nothing, and a bad count purges nothing", async () => {
  const world = await site();
  expect((await world.purge({ everything: true, refill: 9, dryRun: true })).status).toBe(200);
  expect((await world.purge({ everything: true, refill: 9 }, "shop")).status).toBe(403);
  for (const refill of [0, 1.5, 1_001, "9"]) expect((await world.purge({ everything: true, refill })).status).toBe(422);
  expect([world.warmed, world.hub("weur").commands]).toEqual([[], []]);
});

describe("the purge holds, and the result names what is not warm", () => {
  const everything = { everything: true, keepImmutable: true, refill: 1 };

  test.each<[Partial<Warmed> | undefined, string]>([
    [{ status: 503 }, "weur answered with status 503"],
    [{ stored: false, cause: "settling" }, "not stored"],
    [undefined, "not fetched within the limits of a refill"],
  ])("after the visit %j", async (change, detail) => {
    const world = await site();
    const usual = world.warming;
    world.warming = (query) => (change && { ...usual(query), ...change }) as Warmed;
    const receipt = await purged(world, everything);
    expect(receipt.refill).toMatchObject({ warm: 0, failures: [{ detail: expect.stringContaining(detail) }] });
    const keys = keySetSchema.parse(await (await world.request("/v1/keys")).json());
    expect(checkSignature(receipt, keys).kind).toBe("signed");
  });

  test("if a region's meter is lost", async () => {
    const world = await site();
    world.meter("apac").reachable = false;
    const { refill } = await purged(world, everything);
    expect(refill).toMatchObject({ warm: 1, failed: 1, failures: [{ url: "*", region: "apac" }] });
  });

  test("if a region's warmer is lost", async () => {
    const world = await site({ warmer: () => ({ fetch: () => Promise.reject(new TypeError("lost")) }) });
    const { refill } = await purged(world, everything);
    expect(refill?.failures).toEqual([{ url: `${SHOP}/`, region: "weur", detail: "weur cannot be reached" }]);
  });

  test("if the token may purge a tag, but not request or see its URLs", async () => {
    const world = await site();
    const body = JSON.stringify({ name: "editor", scopes: ["purge"], tags: ["blog"] });
    const post = { method: "POST", headers: { "content-type": "application/json" } };
    const created = await world.request("/v1/tokens", { ...post, as: "admin", body });
    const { secret: bearer } = (await created.json()) as { secret: string };
    const answer = await world.request("/v1/purges", { ...post, bearer, body: '{"tags":["blog"],"refill":9}' });
    const { refill } = receiptSchema.parse(await answer.json());
    expect(refill?.failures).toEqual([{ url: "*", detail: expect.stringContaining("may not request 1 of") }]);
    expect(world.warmed).toEqual([]);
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
    expect(world.warmed.map(({ after }) => after)).toEqual([first.id, second.id]);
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
    expect([world.hub("weur").commands, world.warmed]).toEqual([[], []]);
  });
});
