// A route may serve stored responses for a minute while its region gets no purges. These responses always say so, in
// addition to any other detail (found by the simulator: a stale response did not).

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../../../edge/limits.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { metaOf } from "../../tier/messages.ts";
import { fetchWith } from "../steps.ts";

const ROUTE = { name: "pages", origin: "shop", whenCutOff: "serve" } as const;
const SHIELDED = metaOf({ outcome: "hit", by: "shield" }, { cacheStatus: ["meridian-shield;hit"], seen: {} });

/** A shard that holds a page and can no longer reach its hub. */
async function cutOff(cacheControl: string, headers: Record<string, string> = {}) {
  const world = new ShardWorld({ ...CONFIG, routes: [ROUTE] });
  await fetchWith(world, "/page", { "cache-control": cacheControl, ...headers }, "page");
  world.hubReachable = false;
  await world.pass(5_000);
  return world;
}

test("a fresh response without a lease reports it", async () => {
  const world = await cutOff("max-age=60");
  expect(statusOf(await world.send("/page"))).toContain("detail=cut-off");
});

test("a stale response that is being refreshed reports the missing lease", async () => {
  const world = await cutOff("max-age=1, stale-while-revalidate=60");
  expect(statusOf(await world.send("/page"))).toContain("detail=cut-off");
});

test("a response that was just fetched reports the missing lease", async () => {
  const world = await cutOff("max-age=1", { etag: '"1"' });
  const again = await fetchWith(world, "/page", { "cache-control": "max-age=60", etag: '"1"' }, "", { status: 304 });
  expect(statusOf(again)).toContain("detail=cut-off");
});

test("a relayed response keeps its own reason", async () => {
  const world = await cutOff("max-age=60");
  const other = await fetchWith(world, "/other", { "cache-control": "private" }, "mine");
  expect(statusOf(other)).toContain("detail=private");
});

describe("a route that revalidates while it is cut off", () => {
  const revalidating = async (headers: Record<string, string>) => {
    const world = new ShardWorld({ ...CONFIG, routes: [{ ...ROUTE, whenCutOff: "revalidate" }] });
    await fetchWith(world, "/page", { "cache-control": "max-age=60", ...headers }, "old");
    world.hubReachable = false;
    await world.pass(5_000);
    const again = world.send("/page");
    return { world, again, call: await world.only() };
  };

  test("revalidates responses with a strong tag", async () => {
    const { call } = await revalidating({ etag: '"1"' });
    expect(call.request.headers.get("if-none-match")).toBe('"1"');
  });

  // A purge that is unknown here may have invalidated the stored body, and two versions can have the same date or weak
  // tag.
  test.each([
    ["a date", { "last-modified": "Wed, 31 Dec 2025 00:00:00 GMT" }],
    ["a weak tag", { etag: 'W/"1"' }],
  ])("does not take %s for proof", async (_what, headers) => {
    const { world, again, call } = await revalidating(headers);
    expect(call.request.headers.has("if-modified-since")).toBe(false);
    expect(call.request.headers.has("if-none-match")).toBe(false);
    call.respond(200, { "cache-control": "max-age=60", ...headers }, "new");
    expect(await textOf(await again)).toBe("new");
    expect(world.requests).toHaveLength(0);
  });

  test("fetches again if only a date was revalidated by an earlier request", async () => {
    const dated = { "last-modified": "Wed, 31 Dec 2025 00:00:00 GMT" };
    const world = new ShardWorld({ ...CONFIG, routes: [{ ...ROUTE, whenCutOff: "revalidate" }] });
    await fetchWith(world, "/page", { "cache-control": "max-age=0", ...dated }, "old");
    // Late enough for the lease to expire before the response, and early enough not to renew it.
    await world.pass(900);
    const again = world.send("/page");
    const call = await world.only();
    expect(call.request.headers.has("if-modified-since")).toBe(true);
    world.hubReachable = false;
    await world.pass(1_200);
    call.respond(304, { "cache-control": "max-age=60", ...dated });
    const anew = await world.only();
    expect(anew.request.headers.has("if-modified-since")).toBe(false);
    anew.respond(200, { "cache-control": "max-age=60", ...dated }, "new");
    expect(await textOf(await again)).toBe("new");
  });

  test("does not serve stored responses if the lease expired while the next tier failed", async () => {
    const world = new ShardWorld({ ...CONFIG, routes: [{ ...ROUTE, whenCutOff: "revalidate" }] });
    await fetchWith(world, "/page", { "cache-control": "max-age=0, stale-if-error=600", etag: '"1"' }, "old");
    await world.pass(900);
    const again = world.send("/page");
    const call = await world.only();
    world.hubReachable = false;
    await world.pass(5_000);
    call.fail({ status: 503 });
    expect((await again).status).toBe(503);
  });

  // Found by the simulator: a distant edge released such a response after a purge that it ignored was complete.
  test("reports for how long a just fetched response may be released", async () => {
    const { world, again, call } = await revalidating({ etag: '"1"' });
    await world.pass(700);
    call.respond(200, { "cache-control": "max-age=60", etag: '"2"' }, "new");
    expect((await again).meta.validFor).toBe(700 + SHARD_LIMITS.sentValidMillis);
  });

  test("relays a shield's response only as long as the shield's own lease lasts", async () => {
    const { world, again, call } = await revalidating({ etag: '"1"' });
    await world.pass(700);
    const validFor = millis(900);
    call.respond(200, { "cache-control": "max-age=60", etag: '"2"' }, "new", { meta: { ...SHIELDED, validFor } });
    expect((await again).meta.validFor).toBe(validFor);
  });

  test("fetches again if a response arrived after the shield's lease", async () => {
    const { world, again, call } = await revalidating({ etag: '"1"' });
    await world.pass(700);
    const validFor = millis(600);
    call.respond(200, { "cache-control": "max-age=60", etag: '"2"' }, "old", { meta: { ...SHIELDED, validFor } });
    (await world.only()).respond(200, { "cache-control": "max-age=60", etag: '"3"' }, "new");
    expect(await textOf(await again)).toBe("new");
  });

  // Found by the simulator: a request that arrived during such a fill joined it three times, and then got a 503.
  test("joins no fill that is too old to be released", async () => {
    const { world, again, call } = await revalidating({ etag: '"1"' });
    const pipe = call.stream(200, { "cache-control": "max-age=60", etag: '"2"' });
    await again;
    await world.pass(LIMITS.leaseMillis + 1);
    const later = await fetchWith(world, "/page", { "cache-control": "max-age=60", etag: '"3"' }, "newer");
    expect(await textOf(later)).toBe("newer");
    pipe.end();
  });
});

// Found by the simulator: the shard's first sync was lost, and the next purges left a gap. Every fetch was then stamped
// as if it were older than that purge, so all clients got errors until the hub could be reached.
test("a purge known behind a gap does not invalidate later fetches", async () => {
  const world = new ShardWorld({ ...CONFIG, routes: [{ ...ROUTE, whenCutOff: "revalidate" }] });
  world.hubReachable = false;
  world.purge({ kind: "tag", tag: "before" });
  const since = world.hub.vector;
  world.purge({ kind: "everything" });
  expect(world.purgeState.apply(world.hub.deltaSince(since))).toBe("gap");
  const response = await fetchWith(world, "/page", { "cache-control": "max-age=60" }, "new");
  expect(await textOf(response)).toBe("new");
});

test("purges missing behind a gap are given up once a hub that grants leases has lacked them for long", async () => {
  const world = new ShardWorld(CONFIG);
  const lost = { hub: "weur.lost", counter: 3 };
  const delta = { v: 1, since: { [lost.hub]: 2 }, vector: { [lost.hub]: lost.counter }, records: [] } as const;
  expect(world.purgeState.apply(delta)).toBe("gap");
  await world.purgeState.ensure({});
  expect(world.purgeState.vector[lost.hub]).toBeUndefined();
  await world.pass(LIMITS.hearingMillis + LIMITS.leaseMillis + 1);
  const response = world.send("/page");
  const call = await world.only();
  expect(call.request.vector[lost.hub]).toBe(lost.counter);
  expect(world.purgeState.vector[lost.hub]).toBe(lost.counter);
  call.respond(200, { "cache-control": "max-age=60" }, "page");
  expect(await textOf(await response)).toBe("page");
});
