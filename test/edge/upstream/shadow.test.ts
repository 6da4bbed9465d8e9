// Shadow traffic: the share of requests that is copied, and how two origins' statuses compare.

import { expect, test } from "vitest";
import type { UpstreamResult } from "../../../edge/tier/tier.ts";
import { compareStatus, hasRoomFor, isShadowed } from "../../../edge/upstream/shadow.ts";

test.each([0, 1, 25, 100])("%i percent of the requests are copied", (percent) => {
  const ids = Array.from({ length: 20_000 }, (_, index) => `id-${index}`);
  const share = ids.filter((id) => isShadowed({ origin: "new", percent }, id)).length / ids.length;
  expect(Math.abs(share - percent / 100)).toBeLessThan(percent % 100 === 0 ? 1e-9 : 0.01);
});

test.each([
  [200, 200, "same"],
  [304, 200, "same"],
  [206, 200, "same"],
  [404, 404, "same"],
  [200, 404, "different"],
  [302, 200, "different"],
])("a response with %i and a shadow's with %i are %s", (own, shadow, expected) => {
  expect(compareStatus(own, { kind: "response", status: shadow } as UpstreamResult)).toBe(expected);
});

test("a hanging shadow takes one of a shard's six connections, and an edge has enough of them", () => {
  const taken = (tier: "shard" | "shield" | "edge") =>
    [0, 1, 2, 3, 4].findIndex((running) => !hasRoomFor({ running, limit: 4 }, tier));
  expect([taken("shard"), taken("shield"), taken("edge")]).toEqual([1, 1, 4]);
});

test("a shadow without a response has failed", () => {
  expect(compareStatus(200, { kind: "failure", status: 502 } as UpstreamResult)).toBe("failed");
});
