// Which requests a refill may repeat, and their way from an edge to a meter.

import { expect, test } from "vitest";
import {
  POPULAR_TAGS,
  POPULAR_URL_CHARACTERS,
  type PopularUrl,
  PopularUrls,
  tagCode,
  tagCodesOf,
} from "../../../config/runtime/metrics/popular-urls.ts";
import { Tally } from "../../../config/runtime/metrics/tally.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";
import { decodePush } from "../../../control-plane/meter/push.ts";
import { popularUrlOf } from "../../../edge/observe/popular-url.ts";
import { given, recorded, type SentRequest } from "./recorded.ts";

const HIT = { answered: { outcome: "hit", by: "edge" } } as const;
const ofHit = (request: SentRequest, fields: Record<string, string> = {}, status = 200) =>
  popularUrlOf(recorded(request, { ...given(HIT, fields), status }), 1);

test.each([
  [["meridian-shard;fwd=uri-miss;fwd-status=200;stored"], true],
  [["meridian-shard;fwd=uri-miss;fwd-status=200;detail=scout"], true],
  [["meridian-shard;fwd=vary-miss;fwd-status=200;detail=compared"], true],
  [["meridian-shard;fwd=uri-miss;collapsed"], true],
  [["meridian-shard;fwd=uri-miss;fwd-status=200;detail=private"], false],
  [["meridian-shard;fwd=uri-miss;fwd-status=200;detail=no-freshness"], false],
  [["meridian-shard;fwd=uri-miss;collapsed;detail=no-store", "meridian-edge;fwd=uri-miss;collapsed"], false],
  [["meridian-edge;fwd=bypass;detail=bypass-cookie"], false],
])("a miss with %j counts: %s", (cacheStatus, counts) => {
  expect(popularUrlOf(recorded({}, given({ cacheStatus })), 1) !== undefined).toBe(counts);
});

test("errors, redirects, unsafe requests and overlong URLs do not count", () => {
  const long = `https://shop.example/${"a".repeat(POPULAR_URL_CHARACTERS)}`;
  const all = [ofHit({}, {}, 404), ofHit({}, {}, 301), ofHit({ method: "POST" }), ofHit({ url: long })];
  expect(all.filter(Boolean)).toEqual([]);
});

test("a URL counts as it is in the cache key, with its response's tags, type and immutability", () => {
  const fields = { "content-type": "Text/CSS; charset=utf-8", "cache-control": "immutable", "surrogate-key": "A b" };
  expect(ofHit({ url: "https://shop.example/caf%c3%a9?v=1&utm_source=mail" }, fields)).toEqual({
    url: "https://shop.example/caf%c3%a9?v=1",
    requests: 1,
    tags: tagCode("a") + tagCode("b"),
    type: "text/css",
    isImmutable: true,
  });
  expect(ofHit({}, { "content-type": "image/avif", vary: "Accept" })?.type).toBeUndefined();
});

test("a 304, which has no tags, leaves those of the page", () => {
  const seen = [ofHit({}, { "surrogate-key": "a" }), ofHit({}, {}, 304)] as PopularUrl[];
  const { all } = new PopularUrls({ urls: 9, characters: 999 }, seen);
  expect(all.map((one) => [one.requests, tagCodesOf(one)])).toEqual([[2, [tagCode("a")]]]);
});

test.each([
  { urls: 10, characters: 10_000 },
  { urls: 1_000, characters: 800 },
])("a table of %j keeps a popular URL and the latest ones in a flood", (limits) => {
  const table = new PopularUrls(limits, [{ url: "/popular", requests: 2 }]);
  for (let index = 0; index < 500; index += 1) table.add({ url: `/${index}`, requests: 1 });
  expect(table.all.length).toBeLessThanOrEqual(11);
  expect(table.all.map(({ url }) => url)).toEqual(expect.arrayContaining(["/popular", "/499"]));
});

test("every URL of an edge reaches the meter through small pushes, also the largest, and outlasts its restart", () => {
  const [edge, shard] = [new Tally("edge-one", "weur"), new Tally("shard-one", "weur")];
  const tags = tagCode("a").repeat(POPULAR_TAGS);
  edge.popular.add({ url: "u".repeat(POPULAR_URL_CHARACTERS), tags, type: "t".repeat(113), requests: 2 });
  for (let index = 0; index < 300; index += 1) edge.popular.add({ url: `https://h/${index}`, requests: 1 });
  for (let pushes = 0; pushes < 20; pushes += 1) {
    const push = edge.takeDeltas(0, 12);
    if (push === undefined) break;
    expect(JSON.stringify(push).length).toBeLessThan(2_200);
    shard.add(push);
    edge.acknowledge(push.sequence);
  }
  const decoded = decodePush(JSON.stringify(shard.takeDeltas()));
  const now = epochMillis(1_000);
  const ledger = new MeterLedger(undefined, now, "isolate");
  if (decoded.kind === "push") ledger.add(decoded.push, now);
  expect(new MeterLedger(ledger.stored(), now, "another").popular(now)).toHaveLength(301);
});
