// The filters that a shard passes to edges for `meridian tail`.

import { expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { TailListeners } from "../../../edge/shard/tail-listeners.ts";

const NOW = epochMillis(1_800_000_000_000);

test("a shard names the listeners' filters, until the listeners have left", () => {
  const tail = new TailListeners();
  expect(tail.watch(NOW)).toBeUndefined();
  tail.listen({ lasts: millis(1_000), filters: [{ path: "/a" }] }, epochMillis(NOW - 400));
  expect(tail.watch(NOW)).toEqual({ lasts: 600, filters: [{ path: "/a" }] });
  tail.listen({ lasts: millis(1_000), filters: [{}] }, epochMillis(NOW - 1_000));
  expect(tail.watch(NOW)).toBeUndefined();
});
