// An origin's response is normalized once, on arrival.

import { describe, expect, test } from "vitest";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { fetchWith } from "../shard/steps.ts";

const FRESH = { "cache-control": "max-age=60" };

test("headers that a response's Connection names are neither stored nor forwarded", async () => {
  const world = new ShardWorld();
  const first = await fetchWith(world, "/a", { ...FRESH, connection: "x-hop", "x-hop": "1", "x-end": "2" }, "body");
  expect(first.headers.has("x-hop")).toBe(false);
  await world.settle();
  const second = await world.send("/a");
  expect(second.headers.has("x-hop")).toBe(false);
  expect(second.headers.has("connection")).toBe(false);
  expect(second.headers.get("x-end")).toBe("2");
});

test("the same applies to responses without the cache", async () => {
  const world = new ShardWorld();
  const response = world.send("/a", {}, {}, "POST");
  (await world.only()).respond(200, { connection: "x-hop", "x-hop": "1" });
  expect((await response).headers.has("x-hop")).toBe(false);
});

test.each([undefined, "yesterday"])(
  "a response whose Date is %s gets that of its receipt, and keeps it",
  async (date) => {
    const world = new ShardWorld();
    const first = world.send("/a");
    const call = await world.only();
    const receivedAt = new Date(world.now).toUTCString();
    call.respond(200, { ...FRESH, ...(date === undefined ? { date: "" } : { date }) }, "body");
    expect((await first).headers.get("date")).toBe(receivedAt);
    await world.pass(30_000);
    expect((await world.send("/a")).headers.get("date")).toBe(receivedAt);
  },
);

test("the origin's Date is not changed", async () => {
  const world = new ShardWorld();
  const given = new Date(world.now - 5_000).toUTCString();
  const first = await fetchWith(world, "/a", { ...FRESH, date: given }, "body");
  expect(first.headers.get("date")).toBe(given);
});

test("a shield's response is not changed", async () => {
  const world = new ShardWorld();
  const first = world.send("/a");
  const meta = { v: 1, answered: { outcome: "miss", by: "origin" }, cacheStatus: [], timings: {}, seen: {} } as const;
  (await world.only()).respond(200, { ...FRESH, date: "" }, "body", { meta });
  expect((await first).headers.get("date")).toBe("");
});

describe("a response that does not fit the request", () => {
  const passing = { passes: true };
  test.each([
    ["GET", {}],
    ["HEAD", {}],
    ["GET", passing],
  ] as const)("is a 502 where it is a 304, to %s (%j), and nothing is stored of it", async (method, context) => {
    const world = new ShardWorld();
    const first = world.send("/a", {}, context, method);
    (await world.only()).respond(304, { ...FRESH, etag: '"a"' });
    expect((await first).status).toBe(502);
    if (method === "GET") expect(await textOf(await first)).toContain("origin-not-modified-unasked");
    await world.settle();
    expect(world.entries.held.items).toBe(0);
  });

  test.each<Record<string, string>>([{ "content-range": "bytes 0-3/10" }, { "content-range": "bytes 0-3/*" }, {}])(
    "is a 502 where it is a part (%j)",
    async (headers) => {
      const world = new ShardWorld();
      const first = await fetchWith(world, "/a", { ...FRESH, ...headers }, "body", { status: 206 });
      expect(await textOf(first)).toContain("origin-part-unasked");
    },
  );

  test("becomes a 200 if the part is the whole object", async () => {
    const world = new ShardWorld();
    const first = world.send("/a");
    (await world.only()).respond(206, { ...FRESH, "content-range": "bytes 0-3/4" }, "body");
    const response = await first;
    expect([response.status, response.headers.has("content-range"), await textOf(response)]).toEqual([
      200,
      false,
      "body",
    ]);
    await world.settle();
    expect((await world.send("/a")).status).toBe(200);
  });

  test("is accepted if the client sent the conditions or range itself", async () => {
    const world = new ShardWorld();
    const confirmed = world.send("/a", { "if-none-match": '"a"' }, passing);
    (await world.only()).respond(304, { etag: '"a"' });
    expect((await confirmed).status).toBe(304);
    const dated = world.send("/a", { "if-modified-since": new Date(world.now).toUTCString() }, passing);
    (await world.only()).respond(304, {});
    expect((await dated).status).toBe(304);
    const part = world.send("/a", { range: "bytes=0-3" }, passing);
    (await world.only()).respond(206, { "content-range": "bytes 0-3/10" }, "body");
    expect((await part).status).toBe(206);
  });

  test("does not replace stored responses that may be served stale", async () => {
    const world = new ShardWorld();
    await fetchWith(world, "/a", { "cache-control": "max-age=60, stale-if-error=600" }, "body");
    await world.pass(61_000);
    const second = await fetchWith(world, "/a", FRESH, "", { status: 304 });
    expect(await textOf(second)).toBe("body");
  });
});

describe.each([
  ["an edge", {}],
  ["a shard", { residency: ["weur"] }],
])("an updater's own 304 at %s", (_, route) => {
  test.each(["GET", "HEAD"])("serves a %s on a bypassed route", async (method) => {
    const cdn = new TwoTiers({ ...route, mode: "bypass" }, () => ({ status: 304 }));
    expect((await cdn.get("/update", {}, method)).status).toBe(304);
  });

  test("is a 502 that names the remedy if only a cookie bypasses the cache", async () => {
    const cdn = new TwoTiers({ ...route, bypassCookies: ["member"] }, () => ({ status: 304 }));
    const { status, text } = await cdn.get("/update", { cookie: "member=1" });
    expect([status, JSON.parse(text).detail]).toEqual([502, expect.stringContaining('mode: "bypass"')]);
  });
});
