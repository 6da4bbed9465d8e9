// How long a fetch waits for a connection before its edge takes it over. The shield is in Virginia.

import { expect, test } from "vitest";
import { TokenBucket } from "../../../../config/runtime/time/token-bucket.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { CATCH_UP_RATE } from "../../../../edge/shard/fetch/catch-up.ts";
import { OriginQueue } from "../../../../edge/shard/fetch/origin-queue.ts";
import { type FetchPurpose, urgencyOf, urgencyToShield } from "../../../../edge/shard/fetch/urgency.ts";
import type { UpstreamRequest } from "../../../../edge/tier/tier.ts";

interface FetchOptions {
  readonly purpose?: FetchPurpose;
  readonly visitors?: number;
  readonly takesSlot?: boolean;
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly context?: object;
}

/** By default, a lone visitor's shared fill of an image, from Sydney. */
function requestOf({
  purpose = "fill",
  visitors = 1,
  takesSlot = true,
  method = "GET",
  headers,
  context,
}: FetchOptions) {
  return {
    method,
    headers: HeadersList.from(Object.entries({ "user-agent": "Mozilla/5.0", ...headers })),
    context: { url: "https://site.test/a.png", colo: "SYD", fill: { cookies: [] }, ...context },
    urgency: () => urgencyOf(purpose, visitors, { takesSlot }),
  } as UpstreamRequest;
}

const PAGE = { headers: { "sec-fetch-mode": "navigate" }, context: { url: "https://site.test/news" } };

test.each<[string, FetchOptions, number]>([
  ["a lone visitor's file", {}, 0],
  ["a file for two visitors", { visitors: 2 }, 800],
  ["a page", PAGE, 200],
  ["a range", { headers: { range: "bytes=0-9" } }, 200],
  ["a HEAD", { method: "HEAD" }, 200],
  ["a fill with credentials", { context: { fill: undefined } }, 200],
  ["a refresh", { visitors: 0, takesSlot: false }, 200],
])("the wait for a connection to the shield: %s", (_, options, timeout) => {
  expect(urgencyToShield(requestOf(options))?.().queueTimeout).toBe(timeout);
});

/** A scout's timeout at the shield, if the origin's last response has come `movedAfter` milliseconds after it. */
function timeoutOf(options: FetchOptions, movedAfter: number): number | undefined {
  let now = 1_000;
  const queue = new OriginQueue("enam", () => epochMillis(now));
  const urgency = queue.urgencyOf(requestOf({ purpose: "own", ...options }));
  now += movedAfter;
  queue.moved();
  return urgency?.().queueTimeout;
}

test("a far visitor's file waits briefly on a stalled queue, and at most two round trips on one that moves", () => {
  const [stalled = 0, moving, endless] = [0, 100, 60_000].map((movedAfter) => timeoutOf({}, movedAfter));
  expect(stalled).toBeGreaterThan(50);
  expect(stalled).toBeLessThan(100);
  expect(moving).toBe(stalled + 100);
  expect(endless).toBeGreaterThan(450);
  expect(endless).toBeLessThan(500);
});

test("a near visitor's file hardly waits, but a fill keeps its usual timeout", () => {
  expect(timeoutOf({ context: { colo: "IAD" } }, 60_000)).toBeLessThan(20);
  expect(timeoutOf({ context: { colo: "IAD" }, purpose: "fill" }, 60_000)).toBe(200);
});

test.each<[string, FetchOptions]>([
  ["a page", PAGE],
  ["a file from an edge that names no data centre", { context: { colo: undefined } }],
  ["a file from an unknown data centre", { context: { colo: "???" } }],
])("the scout for %s leaves the shield at once", (_, options) => {
  expect(timeoutOf(options, 100)).toBe(0);
});

test("a shard fetches 16 files after their handovers, and then two a minute", () => {
  const allowance = new TokenBucket(CATCH_UP_RATE);
  const takenAt = (now: number) => Array.from({ length: 100 }).filter(() => allowance.take(epochMillis(now))).length;
  expect([0, 29_999, 60_000, 86_400_000].map(takenAt)).toEqual([16, 0, 2, 16]);
});
