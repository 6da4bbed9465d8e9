// Responses that are no success: who shares an origin's error, and how an expired 404 or redirect is refreshed.

import { describe, expect, test } from "vitest";
import { flightMemory } from "../../../../edge/body/flight-memory.ts";
import { SHARED_ERROR_BYTES, SHARED_ERROR_MILLIS } from "../../../../edge/shard/fetch/error-body.ts";
import { CONFIG, ShardWorld, textOf } from "../../../fixtures/shard-world.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

/** A page that everybody shares has expired, its fill has failed, and three requests wait for the next one. */
async function waitingForFill(route: object = {}) {
  const world = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", ...route }] });
  const send = () => world.send("/a", {}, { fill: { cookies: [] } });
  const first = send();
  (await world.only()).respond(200, { "cache-control": "s-maxage=1", etag: '"1"' }, "page");
  await textOf(await first);
  await world.settle();
  await world.pass(2_000);
  const failed = send();
  (await world.only()).respond(503, {});
  await textOf(await failed);
  const leader = send();
  const fill = await world.only();
  const all = [leader, send(), send()] as const;
  await world.settle();
  return { world, all, fill };
}

describe("the error of a shared fill", () => {
  test.each([
    [503, {}],
    [503, { "cache-control": "no-store" }],
    [500, { "cache-control": "no-cache", etag: '"error"' }],
    [429, { "cache-control": "no-cache, no-store, must-revalidate" }],
  ])("reaches all waiting requests when it comes in chunks: %i with %j", async (status, headers) => {
    const { world, all, fill } = await waitingForFill();
    const pipe = fill.stream(status, headers);
    pipe.write("back ");
    await world.settle();
    pipe.write("soon");
    pipe.end();
    await world.settle();
    expect(world.requests).toEqual([]);
    for (const response of await Promise.all(all)) {
      expect([response.status, await textOf(response)]).toEqual([status, "back soon"]);
    }
  });

  test("is shared up to the limit of its size, and counted only while it arrives", async () => {
    const before = flightMemory.held;
    const { world, all, fill } = await waitingForFill();
    const pipe = fill.stream(503, {});
    pipe.write("x".repeat(SHARED_ERROR_BYTES));
    await world.settle();
    expect(flightMemory.held - before).toBeGreaterThanOrEqual(SHARED_ERROR_BYTES);
    pipe.end();
    for (const response of await Promise.all(all)) expect(await textOf(response)).toHaveLength(SHARED_ERROR_BYTES);
    await world.settle();
    expect(flightMemory.held).toBe(before);
  });

  test.each([
    ["too large", "x".repeat(SHARED_ERROR_BYTES + 1), 0],
    ["too slow", "x", SHARED_ERROR_MILLIS],
  ])("reaches the first request whole if it is %s, and the others retry", async (_, start, pause) => {
    const { world, all, fill } = await waitingForFill();
    const pipe = fill.stream(503, {});
    pipe.write(start);
    await world.settle();
    await world.pass(pause);
    expect(world.requests).toHaveLength(2);
    pipe.write("end");
    pipe.end();
    expect((await textOf(await all[0])) === `${start}end`).toBe(true);
  });

  test.each([
    ["breaks off", undefined, "break"],
    ["is shorter than announced", 100, "end"],
  ] as const)("is a failure for all if it %s", async (_, length, ending) => {
    const { all, fill } = await waitingForFill();
    const pipe = fill.stream(503, {}, length);
    pipe.write("back ");
    pipe[ending]();
    for (const response of await Promise.all(all)) expect(await textOf(response)).toContain("origin-body-broken");
  });

  test.each([
    ["private", {}, { "cache-control": "private, no-store" }],
    ["sets a cookie", {}, { "set-cookie": "id=1" }],
    ["no-store, and made from a client's headers", { forward: "all" }, { "cache-control": "no-store" }],
  ])("reaches no other request if it is %s", async (_, route, headers) => {
    const { world, fill } = await waitingForFill(route);
    fill.respond(503, headers, "yours");
    await world.settle();
    expect(world.requests.length).toBeGreaterThanOrEqual(2);
  });
});

describe("a stored response that is no success", () => {
  const DATED = { "last-modified": "Tue, 01 Sep 2020 00:00:00 GMT", etag: '"build"' };

  test.each([
    [404, "s-maxage=2"],
    [410, "max-age=2, must-revalidate"],
    [301, "s-maxage=2"],
    [404, "max-age=2, stale-while-revalidate=60"],
  ])("gives way to a page with the same validators: %i with %s", async (before, control) => {
    const headers = { ...DATED, "cache-control": control, location: "/b" };
    let status = before;
    const world = new TwoTiers({}, (seen) => {
      const isConditional = seen.headers.has("if-none-match") || seen.headers.has("if-modified-since");
      return status === 200 && isConditional ? { status: 304, headers } : { status, headers, body: `${status}` };
    });
    await world.get("/a");
    await world.get("/a");
    const hit = await world.get("/a", { "if-none-match": DATED.etag });
    expect([hit.status, hit.cache]).toEqual([before, expect.stringContaining("hit")]);
    status = 200;
    await world.pass(3_000);
    await world.get("/a");
    expect(await world.get("/a")).toMatchObject({ status: 200, text: "200" });
  });
});
