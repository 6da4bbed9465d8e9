// How much of a slow response a shard takes for the origin's latency without a queue.

import { expect, test } from "vitest";
import { AdaptiveLimit } from "../../../origin/admission/adaptive-limit.ts";

test.each([
  [0, 3_000],
  [1, 3_000],
  [3, 1_500],
  [39, 400],
])("a response of 2 s beside %i other requests makes responses late above %i ms", (others, late) => {
  const [limit, at] = [new AdaptiveLimit(), 1e12];
  limit.begin({ at, mayBePoll: false })("responded", at + 100);
  for (let other = 0; other < others; other += 1) limit.begin({ at: at + 100, mayBePoll: false });
  limit.begin({ at: at + 100, mayBePoll: false })("responded", at + 2_100);
  expect(limit.lateAbove).toBe(late);
});
