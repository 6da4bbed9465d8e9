// RFC 9213: the route determines which header controls this cache.

import { describe, expect, test } from "vitest";
import { freshnessOf, policyWith, refusalOf } from "./exchange.ts";

const freshFor = (response: Record<string, string>, targets: string[]): number =>
  freshnessOf({ "last-modified": "Sat, 21 Nov 2026 12:00:00 GMT", ...response }, { policy: policyWith({ targets }) })
    .freshFor / 1000;

describe("RFC 9213 section 2.2: the target list", () => {
  test.each<[string, Record<string, string>, string[], number]>([
    [
      "a header of the list counts",
      { "acme-cache-control": "max-age=60", "cache-control": "max-age=1" },
      ["Acme-Cache-Control"],
      60,
    ],
    [
      "the first of the list counts",
      { "acme-cache-control": "max-age=60", "cdn-cache-control": "max-age=1" },
      ["Acme-Cache-Control", "CDN-Cache-Control"],
      60,
    ],
    [
      "an invalid one is passed over",
      { "acme-cache-control": "max-age=60, &&", "cdn-cache-control": "max-age=1" },
      ["Acme-Cache-Control", "CDN-Cache-Control"],
      1,
    ],
    [
      "ours comes first whatever the list",
      { "meridian-cdn-cache-control": "max-age=9", "cdn-cache-control": "max-age=1" },
      ["CDN-Cache-Control"],
      9,
    ],
    [
      "a header that is not in the list says nothing",
      { "cdn-cache-control": "max-age=60", "cache-control": "max-age=1" },
      [],
      1,
    ],
    [
      "Surrogate-Control has the place that the list gives it",
      { "surrogate-control": "max-age=60", "cdn-cache-control": "max-age=1" },
      ["Surrogate-Control", "CDN-Cache-Control"],
      60,
    ],
  ])("%s", (_name, response, targets, expected) => {
    expect(freshFor(response, targets)).toBe(expected);
  });

  test("a header outside the list cannot override Cache-Control", () => {
    const policy = policyWith({ targets: [] });
    expect(refusalOf({ "cdn-cache-control": "max-age=60", "cache-control": "no-store" }, { policy })).toBe("no-store");
  });
});

test.each([
  ["max-age=600; private", "private"],
  ["max-age=600;no-store", "no-store"],
  ["max-age=600, private=?0", "stored"],
  ['max-age=600, scope="private"', "stored"],
])("CDN-Cache-Control: %s gives %s, whatever Cache-Control allows", (value, refusal) => {
  expect(refusalOf({ "cdn-cache-control": value, "cache-control": "max-age=3600" })).toBe(refusal);
});

describe("Cloudflare-CDN-Cache-Control, by default", () => {
  test("keeps a response out of the cache that browsers may store", () => {
    expect(refusalOf({ "cloudflare-cdn-cache-control": "no-store", "cache-control": "max-age=3600" })).toBe("no-store");
  });

  test("comes before CDN-Cache-Control, and after Meridian's own header", () => {
    const response = { "cloudflare-cdn-cache-control": "max-age=60", "cdn-cache-control": "max-age=1" };
    expect(freshnessOf(response).freshFor).toBe(60_000);
    expect(freshnessOf({ ...response, "meridian-cdn-cache-control": "max-age=9" }).freshFor).toBe(9000);
  });
});

describe("RFC 5861: a route's limit", () => {
  test.each<[string, Record<string, string>]>([
    ["the origin's windows", { "cache-control": "max-age=60, stale-while-revalidate=600, stale-if-error=600" }],
    ["the route's own", { "cache-control": "max-age=60" }],
  ])("bounds %s", (_name, response) => {
    const ttl = { maxStaleSeconds: 10, staleWhileRevalidateSeconds: 600, staleIfErrorSeconds: 600 };
    const freshness = freshnessOf(response, { policy: policyWith({ ttl }) });
    expect(freshness.staleWhileRevalidateFor).toBe(10_000);
    expect(freshness.staleIfErrorFor).toBe(10_000);
  });
});
