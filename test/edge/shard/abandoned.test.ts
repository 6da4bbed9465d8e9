// Clients that disconnect before they get a response: their fetch is cancelled, unless another request needs it.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { Cancellation } from "../../../edge/coalescing/in-flight.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { ABANDONED_AFTER_MILLIS } from "../../../edge/shard/fetch/flights.ts";
import type { TierResponse } from "../../../edge/tier/tier.ts";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";
import { contextWith } from "../tier/messages.ts";

const FRESH = { "cache-control": "max-age=60" };

function send(world: ShardWorld, path: string, { method = "GET", cookie = "" } = {}) {
  const gone = new Cancellation();
  const passes = method !== "GET" && method !== "HEAD";
  const url = `http://site.test${path}`;
  const context = contextWith({ url, passes, ring: "test", requestId: "0".repeat(32), budgetMillis: millis(10_000) });
  const headers = HeadersList.from(cookie === "" ? [] : [["cookie", cookie]]);
  const response = world.shard.handle({ method, headers, context }, gone) as Promise<TierResponse>;
  return { gone, response };
}

describe("a fill without a response header yet", () => {
  test("is cancelled a moment after its last client has left, and not before", async () => {
    const world = new ShardWorld();
    const [first, second] = [send(world, "/slow"), send(world, "/slow")];
    const { request } = await world.only();
    first.gone.abort();
    await world.pass(ABANDONED_AFTER_MILLIS);
    expect(request.signal?.aborted).toBe(false);
    second.gone.abort();
    await world.settle();
    await world.pass(ABANDONED_AFTER_MILLIS - 1);
    expect(request.signal?.aborted).toBe(false);
    await world.pass(1);
    expect(request.signal?.aborted).toBe(true);
  });

  test("is joined by a client that tries again in that moment", async () => {
    const world = new ShardWorld();
    const leaving = send(world, "/slow");
    const call = await world.only();
    leaving.gone.abort();
    await world.pass(ABANDONED_AFTER_MILLIS / 2);
    const again = send(world, "/slow");
    await world.pass(ABANDONED_AFTER_MILLIS);
    expect(call.request.signal?.aborted).toBe(false);
    call.respond(200, FRESH, "late");
    expect(await textOf(await again.response)).toBe("late");
  });

  test("is started again for a client that arrives after it was cancelled", async () => {
    const world = new ShardWorld();
    send(world, "/slow").gone.abort();
    await world.only();
    await world.pass(ABANDONED_AFTER_MILLIS);
    const next = send(world, "/slow");
    (await world.only()).respond(200, FRESH, "new");
    expect(await textOf(await next.response)).toBe("new");
  });

  test("is cancelled at once if no other request may join it", async () => {
    const world = new ShardWorld();
    const own = send(world, "/account", { cookie: "session=1" });
    const { request } = await world.only();
    own.gone.abort();
    await world.settle();
    expect(request.signal?.aborted).toBe(true);
  });
});

test("a response that has begun is stored even if every client has left", async () => {
  const world = new ShardWorld();
  const gone = send(world, "/a");
  const call = await world.only();
  gone.gone.abort();
  const pipe = call.stream(200, FRESH);
  await world.pass(ABANDONED_AFTER_MILLIS);
  pipe.write("whole");
  pipe.end();
  await world.settle();
  expect(call.request.signal?.aborted).toBe(false);
  expect(await textOf(await world.send("/a"))).toBe("whole");
  expect(world.requests).toHaveLength(0);
});

test("the body of a response that is not stored is cancelled when its client has left", async () => {
  const world = new ShardWorld();
  const gone = send(world, "/a");
  const call = await world.only();
  gone.gone.abort();
  const pipe = call.stream(200, { "cache-control": "no-store" });
  await world.settle();
  expect(pipe.cancelled).toBe(true);
});

test("an unsafe request is carried out even if its client has left", async () => {
  const world = new ShardWorld();
  const post = send(world, "/cart", { method: "POST" });
  const call = await world.only();
  post.gone.abort();
  await world.pass(ABANDONED_AFTER_MILLIS);
  expect(call.request.signal?.aborted ?? false).toBe(false);
});

test("a request that has already passed through here is refused if it would wait for a fill that may wait for it", async () => {
  const world = new ShardWorld();
  const outer = world.send("/a");
  const first = await world.only();
  expect((await world.send("/a", { "cdn-loop": "meridian" })).status).toBe(508);
  first.respond(200, FRESH, "outer");
  expect(await textOf(await outer)).toBe("outer");
});

test("a request that has already passed through here is served normally if no fill is in flight", async () => {
  const world = new ShardWorld();
  const stacked = world.send("/a", { "cdn-loop": "meridian" });
  (await world.only()).respond(200, FRESH, "page");
  expect(await textOf(await stacked)).toBe("page");
});
