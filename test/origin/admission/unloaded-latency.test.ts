// Which slow responses a shard takes for the origin's latency without a queue.

import { expect, test } from "vitest";
import { AdaptiveLimit } from "../../../origin/admission/adaptive-limit.ts";

test.each([
  ["a visitor's", { isCrawl: false, apart: 300 }, 3_000],
  ["a slow crawler's", { isCrawl: true, apart: 500 }, 3_000],
  ["a fast crawler's", { isCrawl: true, apart: 499 }, 400],
  ["a fast crawler's lone", { isCrawl: true, apart: 499, isAlone: true }, 3_000],
])("%s slow response after two quick ones: %j makes responses late above %i ms", (_, request, late) => {
  const { isCrawl, apart, isAlone } = request;
  const limit = new AdaptiveLimit();
  if (!isAlone) limit.begin({ at: 1e12, isCrawl: false, mayBePoll: false });
  for (const [index, took] of [100, 100, 2_000].entries()) {
    const at = 1e12 + index * apart;
    limit.begin({ at, isCrawl, mayBePoll: false })("responded", at + took);
  }
  expect(limit.lateAbove).toBe(late);
});
