// The headers by which a cache in front of an origin gives itself away, and those that look similar.

import { expect, test } from "vitest";
import { signOfCache } from "../../../../config/runtime/http/sign-of-cache.ts";

const signOf = (name: string, value: string) =>
  signOfCache({ get: (requestedName) => (requestedName === name ? value : undefined) });

test.each([
  ["cf-cache-status", "HIT"],
  ["cf-cache-status", "STALE"],
  ["cf-cache-status", "UPDATING"],
  ["cf-cache-status", "REVALIDATED"],
  ["x-cache", "HIT"],
  ["x-cache", "MISS, HIT"],
  ["x-cache", "HIT, MISS"],
  ["x-cache", "Hit from cloudfront"],
  ["x-cache", "RefreshHit from cloudfront"],
  ["x-cache", "TCP_HIT from a23-1-2-3 (AkamaiGHost/11.0) (-)"],
  ["x-cache", "TCP_MEM_HIT"],
  ["x-cache", "TCP_REFRESH_HIT"],
  ["x-cache-status", "UPDATING"],
  ["cache-status", "ExampleCache; hit"],
  ["cache-status", "ExampleCache;hit=?1;ttl=30"],
  ["cache-status", '"Netlify Edge"; fwd=miss, "Netlify Durable"; hit; ttl=3600'],
  ["cache-status", "ExampleCache; fwd=stale; fwd-status=304; stored"],
  ["age", "1"],
  ["age", "86400"],
])("%s: %s comes from a cache's store", (name, value) => {
  expect(signOf(name, value)).toBe(`${name}: ${value}`);
});

test.each([
  ["cf-cache-status", "DYNAMIC"],
  ["cf-cache-status", "BYPASS"],
  ["cf-cache-status", "EXPIRED"],
  ["cf-cache-status", "MISS"],
  ["x-cache", "MISS"],
  ["x-cache", "Miss from cloudfront"],
  ["x-cache", "TCP_MISS"],
  ["x-cache", "CONFIG_NOCACHE"],
  ["x-cache", "MISS from hit.example"],
  ["x-cache-status", "BYPASS"],
  ["cache-status", "ExampleCache; fwd=uri-miss; stored"],
  ["cache-status", "ExampleCache; hit=?0; fwd=miss"],
  ["cache-status", "ExampleCache; fwd=stale; fwd-status=200"],
  ["cache-status", "ExampleCache; fwd=miss; fwd-status=304"],
  ["cache-status", 'ExampleCache; fwd=miss; detail="no; hit, sorry"'],
  ["age", "0"],
  ["age", ""],
  ["age", "-5"],
  ["age", "unknown"],
  ["date", "HIT"],
])("%s: %s may be the origin's own", (name, value) => {
  expect(signOf(name, value)).toBeUndefined();
});
