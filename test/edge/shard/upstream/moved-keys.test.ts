// After a change of the ring, a shard gets from the earlier owner of a key what it lacks, and forwards requests for
// keys that it does not own to the owner.

import { expect, test } from "vitest";
import type { Scope } from "../../../../control-plane/purge/event.ts";
import type { RegionRing } from "../../../../control-plane/purge/wire.ts";
import type { OtherShards } from "../../../../edge/hashing/own-ring.ts";
import { OwnRing } from "../../../../edge/hashing/own-ring.ts";
import { SEGMENT_BYTES } from "../../../../edge/segments/segments.ts";
import type { ShardReply, TierRequest, TierResponse } from "../../../../edge/tier/tier.ts";
import type { RequestContext } from "../../../../edge/tier/wire.ts";
import { CONFIG, ShardWorld, statusOf, streamed, textOf } from "../../../fixtures/shard-world.ts";
import { fetchWith } from "../steps.ts";

const PAGE = { "cache-control": "max-age=600, stale-while-revalidate=600", "cache-tag": "news", etag: '"1"' };
const MOVED: RegionRing = { weights: [0, 1], before: [1], shards: 2, isChanging: true };
const SETTLED: RegionRing = { weights: [1], shards: 1 };

/** Shard 0 owned everything, and shard 1 does from `move` on. Each learns the same purges. */
class Region {
  ring = SETTLED;
  readonly shards: readonly [ShardWorld, ShardWorld] = [this.#world(0), this.#world(1)];
  /** How shards called each other. */
  readonly requests: RequestContext["askedAs"][] = [];
  reply: ShardReply | Promise<ShardReply> | undefined;

  #world(shard: number): ShardWorld {
    const { config } = new ShardWorld();
    const ring = new OwnRing({ config, region: "weur", shard }, () => this.ring);
    const fetchFrom: OtherShards["fetchFrom"] = (to, request) => this.#fetchFrom(to, request);
    return new ShardWorld(CONFIG, undefined, undefined, { ring, fetchFrom, tell: () => undefined });
  }

  async #fetchFrom(to: number, request: TierRequest): Promise<ShardReply> {
    this.requests.push(request.context.askedAs);
    if (this.reply !== undefined) return this.reply;
    const { shard, now } = this.shards[to] as ShardWorld;
    const response = await shard.handle(request);
    if (!("status" in response)) return { kind: "lost" };
    const { timings } = response.meta;
    const upstream = { ...response, body: streamed(response.body), requestAt: now, responseAt: now, timings };
    return { kind: "response", response: { kind: "response", ...upstream } };
  }

  /** Stores a page in the first shard, which then loses all its keys. */
  async moveWith(path: string, headers: Record<string, string> = PAGE): Promise<void> {
    await textOf(await fetchWith(this.shards[0], path, headers, "page"));
    await this.shards[0].settle();
    this.ring = MOVED;
  }

  purge(scope: Scope, severity: "hard" | "soft" = "hard"): void {
    for (const world of this.shards) world.purge(scope, severity);
  }

  async pass(duration: number): Promise<void> {
    for (const world of this.shards) await world.pass(duration);
  }
}

/** A response that needs no request to the next tier. */
async function stored(world: ShardWorld, path: string): Promise<TierResponse> {
  const sent = world.send(path);
  await world.settle();
  expect(world.requests).toHaveLength(0);
  return sent;
}

test("a response moves to the new owner with its age when it is requested, and is then a hit there", async () => {
  const region = new Region();
  await region.moveWith("/a");
  await region.pass(100_000);
  const response = await stored(region.shards[1], "/a");
  expect(await textOf(response)).toBe("page");
  expect(response.meta.cacheStatus).toEqual([
    "meridian-shard;hit;ttl=500;detail=earlier-owner",
    "meridian-shard;fwd=uri-miss;fwd-status=200;stored;ttl=500",
  ]);
  await region.shards[1].settle();
  expect(statusOf(await stored(region.shards[1], "/a"))).toBe("meridian-shard;hit;ttl=500");
  expect(region.requests).toEqual(["earlier-owner"]);
});

test("a purge invalidates a response that has not moved yet, or is on its way", async () => {
  const region = new Region();
  await region.moveWith("/a");
  region.purge({ kind: "tag", tag: "news" });
  await region.pass(3_000);
  const sent = await fetchWith(region.shards[1], "/a", PAGE, "new page");
  expect(await textOf(sent)).toBe("new page");

  const late = new Region();
  await late.moveWith("/a");
  const released = Promise.withResolvers<void>();
  const { shard } = late.shards[0];
  const handle = shard.handle.bind(shard);
  shard.handle = async (request) => {
    const response = await handle(request);
    await released.promise;
    return response;
  };
  const moving = late.shards[1].send("/a");
  await late.shards[1].settle();
  late.purge({ kind: "tag", tag: "news" });
  late.shards[1].push();
  released.resolve();
  await late.shards[1].settle();
  (await late.shards[1].only()).respond(200, PAGE, "new page");
  expect(await textOf(await moving)).toBe("new page");
});

test("an earlier owner gives away nothing that is stale, and fetches nothing", async () => {
  const region = new Region();
  await region.moveWith("/a");
  await region.pass(700_000);
  for (const path of ["/a", "/never-stored"]) {
    const sent = await fetchWith(region.shards[1], path, PAGE, "new page");
    expect(await textOf(sent)).toBe("new page");
  }
  expect(region.shards[0].requests).toHaveLength(0);
});

test("a request for a key that the shard does not own any more gets the owner's response, with the new ring", async () => {
  const region = new Region();
  await region.moveWith("/a");
  const response = await stored(region.shards[0], "/a");
  expect(region.requests).toEqual(["owner", "earlier-owner"]);
  expect(response.meta.ring).toEqual([0, 1]);
  expect(await textOf(response)).toBe("page");
});

test("a shard serves requests for an owner that is lost, but not for one that is overloaded", async () => {
  const region = new Region();
  await region.moveWith("/a");
  region.reply = { kind: "lost" };
  expect(statusOf(await stored(region.shards[0], "/a"))).toMatch(/^meridian-shard;hit/);
  region.reply = { kind: "overloaded" };
  expect((await stored(region.shards[0], "/a")).status).toBe(503);
});

test("a shard that has waited for a lost owner beyond its lease renews that before it responds", async () => {
  const region = new Region();
  await region.moveWith("/a");
  const lost = Promise.withResolvers<ShardReply>();
  region.reply = lost.promise;
  const [world] = region.shards;
  const sent = world.send("/a");
  await world.settle();
  region.purge({ kind: "tag", tag: "news" });
  await region.pass(3_000);
  lost.resolve({ kind: "lost" });
  (await world.only()).respond(200, PAGE, "new");
  expect(await textOf(await sent)).toBe("new");
});

test("the segments of a large object move like objects", async () => {
  const region = new Region();
  const size = SEGMENT_BYTES;
  const set = { total: 3 * size, size, etag: '"1"', variant: "", tags: [] };
  const headers = { ...PAGE, "content-range": `bytes 0-${size - 1}/${3 * size}` };
  const bytes = "s".repeat(size);
  const context = { segment: { ...set, index: 0 } };
  await textOf(await fetchWith(region.shards[0], "/film", headers, bytes, { context, status: 206 }));
  await region.shards[0].settle();
  region.ring = MOVED;

  const moved = region.shards[1].send("/film", {}, context);
  await region.shards[1].settle();
  expect(region.shards[1].requests).toHaveLength(0);
  expect((await textOf(await moved)).length).toBe(size);
  const next = region.shards[1].send("/film", {}, { segment: { ...set, index: 1 } });
  const range = { ...headers, "content-range": `bytes ${size}-${2 * size - 1}/${3 * size}` };
  (await region.shards[1].only()).respond(206, range, bytes);
  expect((await next).status).toBe(206);
  expect(region.shards[0].requests).toHaveLength(0);
});
