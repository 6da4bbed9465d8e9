// Requests that are cached by their content, in a shard: the content goes wherever their fill goes, and its memory is
// counted.

import { expect, test } from "vitest";
import { MiB, millis } from "../../../config/runtime/units.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import type { OtherShards } from "../../../edge/hashing/own-ring.ts";
import { OwnRing } from "../../../edge/hashing/own-ring.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { TierResponse } from "../../../edge/tier/tier.ts";
import type { KeyedContent } from "../../../edge/tier/wire.ts";
import { CONFIG, ShardWorld, statusOf, textOf } from "../../fixtures/shard-world.ts";
import { contextWith } from "../tier/messages.ts";

const PAGE = { "cache-control": "max-age=60, stale-while-revalidate=600", etag: '"1"' };

/** Sends a POST with this content, as an edge does. */
function post(world: ShardWorld, text: string, cancelled?: AbortSignal): Promise<TierResponse> {
  const content = new TextEncoder().encode(text);
  const keyed: KeyedContent = { method: "POST", digest: text.slice(0, 64), length: content.byteLength };
  const context = contextWith({
    url: "http://site.test/search",
    ring: "test",
    requestId: "0".repeat(32),
    budgetMillis: millis(10_000),
    content: keyed,
  });
  return world.shard.handle(
    { method: "GET", headers: new HeadersList(), context, content },
    cancelled,
  ) as Promise<TierResponse>;
}

const contentOf = ({ content }: { readonly content?: Uint8Array | undefined }): string =>
  new TextDecoder().decode(content);

test("a fill and a refresh in the background send the content, and other contents have fills of their own", async () => {
  const world = new ShardWorld();
  const [red, blue] = [post(world, "red"), post(world, "blue")];
  await world.settle();
  expect(world.requests.map(({ request }) => contentOf(request)).sort()).toEqual(["blue", "red"]);
  for (const call of world.requests.splice(0)) call.respond(200, PAGE, contentOf(call.request));
  expect([await textOf(await red), await textOf(await blue)]).toEqual(["red", "blue"]);
  await world.pass(61_000);
  expect(await textOf(await post(world, "red"))).toBe("red");
  const { request } = await world.only();
  expect([contentOf(request), request.headers.get("if-none-match")]).toEqual(["red", '"1"']);
});

test("the content is counted until its fill ends, even if no request waits for it", async () => {
  const world = new ShardWorld();
  const before = flightMemory.held;
  const client = new AbortController();
  const sent = post(world, "x".repeat(50_000), client.signal);
  const call = await world.only();
  client.abort();
  await sent;
  expect(flightMemory.held - before).toBe(50_000);
  call.respond(200, PAGE, "result");
  await world.settle();
  expect(flightMemory.held).toBe(before);
});

test("a large response is stored whole, because no part of it could be fetched without the content", async () => {
  const world = new ShardWorld();
  const result = "r".repeat(3 * MiB);
  const first = post(world, "all");
  (await world.only()).respond(200, PAGE, result);
  expect((await textOf(await first)).length).toBe(result.length);
  await world.settle();
  expect(world.entries.heldBy("shard:weur:0").entries).toBe(1);
  const again = await post(world, "all");
  expect(statusOf(again)).toContain("hit");
  expect((await textOf(again)).length).toBe(result.length);
});

test("an earlier owner of the key gets the content, too, because it may refresh its response", async () => {
  const { config } = new ShardWorld();
  const ring = new OwnRing({ config, region: "weur", shard: 1 }, () => ({ weights: [0, 1], before: [1], shards: 2 }));
  const contents: string[] = [];
  const fetchFrom: OtherShards["fetchFrom"] = async (_shard, request) => {
    contents.push(contentOf(request));
    return { kind: "lost" };
  };
  const world = new ShardWorld(CONFIG, undefined, undefined, { ring, fetchFrom, tell: () => undefined });
  const sent = post(world, "red");
  (await world.only()).respond(200, PAGE, "result");
  await sent;
  expect(contents).toEqual(["red"]);
});
