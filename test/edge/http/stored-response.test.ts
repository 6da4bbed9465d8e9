// RFC 9111 section 4.2.3: a response's age on arrival and afterwards; and the policy that a route's configuration
// results in.

import * as fc from "fast-check";
import { describe, expect, it, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { ageAt, bornAt } from "../../../edge/http/stored-response.ts";
import { dateIn, headersOf, NOW, policyWith } from "./exchange.ts";

/** The age in seconds of a response that arrives at `NOW`, `delay` seconds after its request. */
const ageOnArrival = (headers: Record<string, string | string[]>, delay = 0): number =>
  (NOW - bornAt({ headers: headersOf(headers), requestAt: epochMillis(NOW - delay * 1000), responseAt: NOW })) / 1000;

describe("RFC 9111 section 4.2.3: age on arrival", () => {
  test.each<[string, Record<string, string | string[]>, number, number]>([
    ["nothing known", {}, 0, 0],
    ["the time that the exchange took", {}, 2, 2],
    ["a Date from a slow clock", { date: dateIn(-3600) }, 0, 0],
    ["a Date from a fast clock", { date: dateIn(3600) }, 0, 0],
    ["a Date that is none", { date: "foo" }, 0, 0],
    ["an Age and the time it took", { age: "10", date: dateIn(0) }, 2, 12],
    ["an Age beside a Date from a slow clock", { age: "10", date: dateIn(-3600) }, 2, 12],
    ["a clock set back during the exchange", {}, -5, 0],
  ])("%s", (_name, headers, delay, expected) => {
    expect(ageOnArrival(headers, delay)).toBe(expected);
  });

  test.each<[string | string[], number]>([
    ["7200", 7200],
    ["007", 7],
    [" 7 ", 7],
    ["7200, 0", 7200],
    ["0, 7200", 0],
    ["0,7200", 0],
    [["7200", "0"], 7200],
    [["0", "7200"], 0],
    ["abc", 0],
    ["-7200", 0],
    ["7200.0", 0],
    ["7200;foo=bar", 0],
    ["", 0],
    ["2147483649", 2_147_483_648],
    ["99999999999999999999", 2_147_483_648],
  ])("RFC 9111 section 5.1: Age %j is %d", (value, expected) => {
    expect(ageOnArrival({ age: value })).toBe(expected);
  });
});

describe("properties", () => {
  it("no response is born after it arrived, and no age is negative", async () => {
    const headers = fc.record({
      age: fc.oneof(fc.string(), fc.nat().map(String)),
      date: fc.oneof(fc.string(), fc.integer({ min: -99999, max: 99999 }).map(dateIn)),
    });
    await fc.assert(
      fc.property(
        headers,
        fc.integer({ min: -9999, max: 9999 }),
        fc.integer({ min: -9999, max: 9999 }),
        (values, delay, later) => {
          const born = bornAt({ headers: headersOf(values), requestAt: epochMillis(NOW - delay), responseAt: NOW });
          expect(born).toBeLessThanOrEqual(NOW);
          expect(ageAt(epochMillis(NOW + later), born)).toBeGreaterThanOrEqual(0);
        },
      ),
    );
  });
});

describe("the policy of a route", () => {
  it("contains the settings for storing and reusing", () => {
    expect(
      policyWith({
        ttl: { edgeSeconds: 5, maxSeconds: 9, byStatus: { 404: 7 } },
        clientCacheControl: "ignore",
        storeSetCookie: "never",
      }),
    ).toEqual({
      edgeSeconds: 5,
      maxSeconds: 9,
      defaultSeconds: undefined,
      fileSeconds: undefined,
      byStatus: { 404: 7 },
      staleWhileRevalidateSeconds: 0,
      staleIfErrorSeconds: 300,
      maxStaleSeconds: 604_800,
      clientCacheControl: "ignore",
      storeSetCookie: "never",
      storePersonal: "never",
      targets: ["meridian-cdn-cache-control", "cloudflare-cdn-cache-control", "cdn-cache-control", "surrogate-control"],
      notModified: "strict",
      maxRetentionSeconds: 604_800,
    });
  });
});
