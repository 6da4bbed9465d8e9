// Which requests share a fill, and when a fill without requests is cancelled. The test controls the clock and the next
// tier.

import { describe, expect, test } from "vitest";
import { millis } from "../../../../config/runtime/units.ts";
import { Cancellation } from "../../../../edge/coalescing/in-flight.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { ABANDONED_AFTER_MILLIS, Flights } from "../../../../edge/shard/fetch/flights.ts";
import { BURST_SCOUTS, POSTPONED_MILLIS } from "../../../../edge/shard/fetch/spare-fills.ts";
import { type ShardRequest, shardRequestOf } from "../../../../edge/shard/request/shard-request.ts";
import { ReuseCheck } from "../../../../edge/shard/reuse-check.ts";
import { digesterWith } from "../../../../edge/sharing/content.worker.ts";
import { FillAllowance } from "../../../../edge/sharing/fill-allowance.ts";
import { Predictor } from "../../../../edge/sharing/predictor.ts";
import { navigationHeaders } from "../../../fixtures/browser-headers.ts";
import { ShardWorld } from "../../../fixtures/shard-world.ts";
import { contextWith } from "../../tier/messages.ts";
import { pushPurge } from "../steps.ts";

const TIMEOUT = millis(10_000);
const SHARED = { confirm: undefined, flightKind: "shared-fill" } as const;

function begin() {
  const world = new ShardWorld();
  const ports = {
    config: world.config,
    store: world.store,
    predictor: new Predictor(),
    allowance: new FillAllowance().lift(),
    digester: digesterWith(() => undefined),
    purgeState: world.purgeState,
    upstream: (request) => world.upstream(request),
    now: () => world.now,
    after: (delay, act) => world.after(delay, act),
    // No object here is large enough for segments.
    large: undefined as never,
    hold: () => undefined,
  };
  const flights = new Flights(ports, new ReuseCheck(ports));
  const requestFor = (path: string, headers: Record<string, string> = {}): ShardRequest => {
    const context = contextWith({ url: `http://site.test${path}`, requestId: "0".repeat(32), budgetMillis: TIMEOUT });
    const request = { method: "GET", headers: HeadersList.from(Object.entries(headers)), context };
    const route = world.config.routes.find(({ name }) => name === "pages") ?? expect.unreachable();
    return shardRequestOf(world.config, { request, route, leaseState: { kind: "leased" }, arrivedAt: world.now });
  };
  const join = (request: ShardRequest) => flights.joinOrBegin(request, SHARED) ?? expect.unreachable();
  return { world, flights, requestFor, join };
}

describe("a request", () => {
  test("joins the flight for its key, and the next tier gets one request", async () => {
    const { world, flights, requestFor, join } = begin();
    const [first, second] = [join(requestFor("/a")), join(requestFor("/a"))];
    expect([first.isLeader, second.isLeader]).toEqual([true, false]);
    expect(second.flight).toBe(first.flight);
    (await world.only()).respond(200, { "cache-control": "max-age=60" }, "body");
    const results = await Promise.all([first, second].map((joined) => flights.wait(joined, TIMEOUT)));
    expect(results.map((result) => result?.kind)).toEqual(["stored", "stored"]);
  });

  test.each([
    ["another URL", "/b", {}],
    ["a request that insists on a new response", "/a", { "cache-control": "no-cache" }],
    ["a header that may select a variant", "/a", { "accept-encoding": "br" }],
  ])("begins a flight of its own for %s", async (_what, path, headers) => {
    const { requestFor, join } = begin();
    join(requestFor("/a"));
    expect(join(requestFor(path, headers as Record<string, string>)).isLeader).toBe(true);
  });

  test("does not join a flight from before a purge of its URL, but joins one from before another purge", async () => {
    const { world, requestFor, join } = begin();
    join(requestFor("/a"));
    pushPurge(world, { kind: "url", url: "http://site.test/b" });
    expect(join(requestFor("/a")).isLeader).toBe(false);
    pushPurge(world, { kind: "url", url: "http://site.test/a" });
    expect(join(requestFor("/a")).isLeader).toBe(true);
  });

  test("does not join a flight whose resource an unsafe method has changed, and that flight stores nothing", async () => {
    const { world, flights, requestFor, join } = begin();
    const first = join(requestFor("/a"));
    flights.invalidate({ urls: ["http://site.test/a"], site: "http://site.test/", groups: [] });
    expect(join(requestFor("/a")).isLeader).toBe(true);
    await world.settle();
    world.requests[0]?.respond(200, { "cache-control": "max-age=60" }, "old");
    await flights.wait(first, TIMEOUT);
    await world.settle();
    expect([...world.entries.of("shard:weur:0")]).toEqual([]);
  });

  test("that must not share gets its own flight, even if one for its key exists", () => {
    const { flights, requestFor, join } = begin();
    join(requestFor("/a"));
    expect(flights.joinOrBegin(requestFor("/a"), { confirm: undefined, flightKind: "own-fill" })?.isLeader).toBe(true);
    expect(flights.size).toBe(2);
  });

  test("that has already passed through here cannot join a flight, which may be waiting for it", () => {
    const { flights, requestFor, join } = begin();
    join(requestFor("/a"));
    expect(flights.joinOrBegin(requestFor("/a", { "cdn-loop": "meridian" }), SHARED)).toBeUndefined();
  });
});

describe("a flight without a response header yet", () => {
  test("is cancelled, with its request, some time after its last client has left", async () => {
    const { world, flights, requestFor, join } = begin();
    const joined = join(requestFor("/a"));
    const { request } = await world.only();
    const gone = new Cancellation();
    const waiting = flights.wait(joined, TIMEOUT, gone);
    gone.abort();
    expect(await waiting).toBeUndefined();
    await world.pass(ABANDONED_AFTER_MILLIS - 1);
    expect(request.signal?.aborted).toBe(false);
    await world.pass(1);
    expect(request.signal?.aborted).toBe(true);
    expect(join(requestFor("/a")).isLeader).toBe(true);
  });

  test("continues if a client tries again within that time", async () => {
    const { world, flights, requestFor, join } = begin();
    const joined = join(requestFor("/a"));
    const { request } = await world.only();
    const gone = new Cancellation();
    const waiting = flights.wait(joined, TIMEOUT, gone);
    gone.abort();
    await waiting;
    expect(join(requestFor("/a")).isLeader).toBe(false);
    await world.pass(2 * ABANDONED_AFTER_MILLIS);
    expect(request.signal?.aborted).toBe(false);
  });

  test("continues without clients if it is a refresh for all", async () => {
    const { world, flights, requestFor } = begin();
    flights.refresh(requestFor("/a"));
    const { request } = await world.only();
    await world.pass(10 * ABANDONED_AFTER_MILLIS);
    expect(request.signal?.aborted).toBe(false);
    expect(flights.size).toBe(1);
  });
});

test("fails if the next tier rejects against its contract, and cannot be joined any more", async () => {
  const { world, flights, requestFor, join } = begin();
  const joined = join(requestFor("/a"));
  (await world.only()).break();
  expect(await flights.wait(joined, TIMEOUT)).toMatchObject({ kind: "failed", failure: { code: "fill-broken" } });
  await world.settle();
  expect(flights.size).toBe(0);
});

test.each(["the last scout", "a bounded time"])("in a burst of cold pages, fills wait for %s", async (end) => {
  const world = new ShardWorld();
  for (let page = 0; page <= BURST_SCOUTS; page += 1) void world.send(`/${page}`, navigationHeaders(page));
  await world.settle();
  const [last, ...others] = world.requests.splice(0);
  for (const scout of others) {
    scout.respond(200, { "cache-control": "max-age=60" });
    await world.settle();
  }
  expect(world.requests).toHaveLength(0);
  if (end === "the last scout") last?.respond(200, { "cache-control": "private" });
  await world.pass(end === "the last scout" ? 0 : POSTPONED_MILLIS);
  expect(world.requests).toHaveLength(others.length);
});
