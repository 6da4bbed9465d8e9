// The causes of misses, from the outcomes of the tiers.

import { expect, test } from "vitest";
import { causeOf } from "../../../edge/observe/cause.ts";
import { outcomesOf } from "./recorded.ts";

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
  expect(causeOf({ outcome, by }, outcomesOf([member]), { hasQuery: () => false, isTooLarge: false })).toBe(cause);
});

test("if the shield got no response, the cause is the shield's", () => {
  const members = [
    "meridian-shield;fwd=miss;detail=origin-dns-error",
    "meridian-shard;fwd=uri-miss;fwd-status=502;detail=shield-error",
  ];
  const info = { hasQuery: () => false, isTooLarge: false };
  expect(causeOf({ outcome: "miss", by: "none" }, outcomesOf(members), info)).toBe("origin-dns-error");
});

test("a new URL with a query, and one whose response is too large, have causes of their own", () => {
  const cause = (hasQuery: boolean, isTooLarge: boolean) =>
    causeOf({ outcome: "miss", by: "origin" }, outcomesOf(["meridian-shard;fwd=uri-miss;stored"]), {
      hasQuery: () => hasQuery,
      isTooLarge,
    });
  expect([cause(true, false), cause(false, true)]).toEqual(["query", "too-large"]);
});

test("a miss for which no tier reports an outcome is still counted", () => {
  expect(causeOf({ outcome: "miss", by: "origin" }, [], { hasQuery: () => false, isTooLarge: false })).toBe("other");
});
