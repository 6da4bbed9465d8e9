// A `Cache-Control` with wrong separators, case or spaces is never cached for longer than the header that was meant.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { dateIn, decide, policyWith } from "./exchange.ts";

const OLD_FILE = { "last-modified": dateIn(-30 * 86_400), "accept-ranges": "bytes" };
const RESPONSES = [
  { ...OLD_FILE, "content-type": "image/png" },
  { ...OLD_FILE, "content-type": "text/css", expires: dateIn(86_400) },
  { "content-type": "text/html" },
];
const TTLS = [
  {},
  { defaultSeconds: 3600 },
  { fileSeconds: 3600 },
  { pageSeconds: 300, assetSeconds: 300 },
  { byStatus: { 200: 3600 } },
  { edgeSeconds: 3600 },
];

/** For how many seconds a response is served without the origin. */
function cachedSeconds(cacheControl: string, headers: object, ttl: object): number {
  const decision = decide({ ...headers, "cache-control": cacheControl }, { policy: policyWith({ ttl }) });
  if (decision.kind === "refuse" || decision.freshness.alwaysRevalidate) return 0;
  return decision.freshness.freshFor / 1000;
}

const seconds = fc.constantFrom(0, 1, 60, 600, 31_536_000);
const directives = fc.uniqueArray(
  fc.oneof(
    fc.tuple(fc.constantFrom("public", "private", "no-store", "no-cache", "must-revalidate", "immutable")),
    fc.tuple(fc.constantFrom("max-age", "s-maxage", "stale-if-error", "stale-while-revalidate"), seconds),
  ),
  { selector: ([name]) => name, minLength: 1, maxLength: 4 },
);
const slips = fc.array(
  fc.record({
    separator: fc.constantFrom(", ", ",", ";", "; ", " ; ", " ", "\t", ",;"),
    equals: fc.constantFrom("=", "=", "=", " =", "= ", " = ", ":", ": "),
    isUpper: fc.boolean(),
  }),
  { minLength: 4, maxLength: 4 },
);

test("a header with wrong separators, case or spaces is never cached for longer than its valid form", async () => {
  const inputs = [directives, slips, fc.constantFrom(...RESPONSES), fc.constantFrom(...TTLS)] as const;
  await fc.assert(
    fc.property(...inputs, (meant, slipped, headers, ttl) => {
      const valid = meant.map((directive) => directive.join("=")).join(", ");
      const written = meant.map((directive, index) => {
        const { separator, equals, isUpper } = slipped[index];
        const text = directive.join(equals) + separator;
        return isUpper ? text.toUpperCase() : text;
      });
      expect(cachedSeconds(written.join(""), headers, ttl)).toBeLessThanOrEqual(cachedSeconds(valid, headers, ttl));
    }),
    { numRuns: 3000 },
  );
});

test.each([
  ["public; max-age=31536000", 86_400],
  ["public; max-age=60", 60],
  ["max-age=600, public; s-maxage=60", 60],
  ["s-maxage=600, public; max-age=0", 600],
  ["max-age=86400, private;", 0],
])("an old picture with %j is cached for %i seconds", (value, expected) => {
  expect(cachedSeconds(value, RESPONSES[0], {})).toBe(expected);
});

test("a malformed lifetime does not make a page cacheable", () => {
  expect(cachedSeconds("public; max-age=600", { "content-type": "text/html" }, {})).toBe(0);
});
