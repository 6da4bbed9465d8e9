// Which requests are counted by URL, tag and route, and the causes of their misses.

import { describe, expect, test } from "vitest";
import type { Tops } from "../../../config/metrics/tops.ts";
import { validate } from "../../../config/schema/validate.ts";
import { epochMillis, millis } from "../../../config/units.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { causeOf } from "../../../edge/observe/cause.ts";
import type { CountedResponse } from "../../../edge/observe/count.ts";
import { noteTop } from "../../../edge/observe/note-top.ts";
import { Sampler } from "../../../edge/observe/sampler.ts";

type Given = Omit<CountedResponse, "took">;

/** A response with this member of Cache-Status. */
function response(cacheStatus: string, over: Partial<Given> = {}, fields: Record<string, string> = {}): Given {
  const answered = { outcome: "miss", by: "origin" } as const;
  const facts = { v: 1, answered, cacheStatus: ["meridian-shield;fwd=uri-miss", cacheStatus], timings: {} } as const;
  const given = { fields: Fields.from(Object.entries(fields)), facts, took: millis(1) };
  return { route: "all", status: 200, answered, bytes: 0, given, ...over };
}
test.each([
  ["a hit", "hit", "shard", "meridian-shard;hit;ttl=9", undefined],
  ["a hit from disk", "hit", "shard", "meridian-shard;hit;ttl=9;detail=shelf", undefined],
  [
    "a request that waited for another's fill",
    "collapsed",
    "origin",
    "meridian-shard;fwd=uri-miss;collapsed",
    undefined,
  ],
  ["a private response", "miss", "origin", "meridian-shard;fwd=uri-miss;fwd-status=200;detail=private", "private"],
  ["an origin's error", "miss", "origin", "meridian-shard;fwd=uri-miss;fwd-status=503;detail=no-store", "origin-error"],
  ["a cookie of bypassCookies", "bypass", "origin", "meridian-edge;fwd=bypass;detail=bypass-cookie", "bypass-cookie"],
  ["a bypassed route", "bypass", "origin", "meridian-edge;fwd=bypass", "bypass"],
  ["an expired response", "revalidated", "origin", "meridian-shard;fwd=stale;fwd-status=304;ttl=9", "stale"],
  ["another variant", "miss", "origin", "meridian-shard;fwd=vary-miss;stored", "vary-miss"],
  ["a response that the shield had stored", "miss", "shield", "meridian-shard;fwd=uri-miss;stored", "at-shield"],
  ["a new URL's scout", "miss", "origin", "meridian-shard;fwd=uri-miss;detail=scout", "new"],
  ["a stored URL's scout", "miss", "origin", "meridian-shard;fwd=vary-miss;detail=scout", "scout"],
  ["a new URL", "miss", "origin", "meridian-shard;fwd=uri-miss;stored", "new"],
] as const)("the cause of %s is found", (_, outcome, by, member, cause) => {
  expect(causeOf({ outcome, by }, [member], { hasQuery: false, isTooLarge: false })).toBe(cause);
});

test("if the shield got no response, the cause is the shield's", () => {
  const members = [
    "meridian-shield;fwd=miss;detail=origin-dns-error",
    "meridian-shard;fwd=uri-miss;fwd-status=502;detail=shield-error",
  ];
  const facts = { hasQuery: false, isTooLarge: false };
  expect(causeOf({ outcome: "miss", by: "none" }, members, facts)).toBe("origin-dns-error");
});

test("a new URL with a query, and one whose response is too large, have causes of their own", () => {
  const cause = (hasQuery: boolean, isTooLarge: boolean) =>
    causeOf({ outcome: "miss", by: "origin" }, ["meridian-shard;fwd=uri-miss;stored"], { hasQuery, isTooLarge });
  expect([cause(true, false), cause(false, true)]).toEqual(["query", "too-large"]);
});

test("a request is counted under its URL in the key, its route and its tags, and a miss under its path", () => {
  const checked = validate({
    origins: { shop: { url: "http://origin.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "shop", key: { query: { except: ["utm_*"] } } }],
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  const route = checked.config.routes[0] ?? expect.unreachable();
  const place = { coordinates: { latitude: 0, longitude: 0 }, source: "region" } as const;
  const tops: Tops = {};
  const url = "http://shop.example/search?q=a&utm_source=x";
  noteTop(tops, { url, route, place }, response("meridian-shard;fwd=uri-miss;stored", {}, { "cache-tag": "a,b" }), 5);
  const counts = { requests: 5, causes: { query: 5 }, before: 0 };
  expect(tops).toEqual({
    urls: { "http://shop.example/search?q=a": counts },
    missed: { "http://shop.example/search": counts },
    routes: { all: counts },
    tags: { a: counts, b: counts },
  });
});

describe("the sample", () => {
  /** The sum of weights, and the number of counted requests, in one second. */
  function second(sampler: Sampler, number: number, requests: number) {
    let [sum, counted] = [0, 0];
    for (let request = 0; request < requests; request += 1) {
      const weight = sampler.weigh(epochMillis(number * 1_000 + (request * 1_000) / requests));
      sum += weight;
      counted += weight > 0 ? 1 : 0;
    }
    return { sum, counted };
  }

  test("contains all requests while there are few", () => {
    const sampler = new Sampler(50, () => 0.99);
    expect(second(sampler, 1, 40)).toEqual({ sum: 40, counted: 40 });
    expect(second(sampler, 2, 40)).toEqual({ sum: 40, counted: 40 });
  });

  test("contains a bounded number of many, which stand for all", () => {
    let state = 1;
    const sampler = new Sampler(50, () => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return state / 2 ** 32;
    });
    expect(second(sampler, 1, 5_000).counted).toBe(200);
    const { sum, counted } = second(sampler, 2, 5_000);
    expect(counted).toBeLessThan(100);
    expect(sum).toBeGreaterThan(2_500);
    expect(sum).toBeLessThan(7_500);
    // After a quiet second it contains all again.
    expect(second(sampler, 4, 10)).toEqual({ sum: 10, counted: 10 });
  });
});
