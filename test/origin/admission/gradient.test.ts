// When an origin's latency counts as rising with its concurrency.

import { expect, test } from "vitest";
import { Gradient } from "../../../origin/admission/gradient.ts";

const NOW = 1e12;
const LATE_ABOVE = 1_000;

/** A gradient that has seen responses at the concurrencies 1, 2, 3 and so on. */
function afterResponses(latencies: readonly number[]): Gradient {
  const gradient = new Gradient();
  for (const [index, waited] of latencies.entries()) {
    const request = { at: NOW - waited };
    gradient.begin(request, index + 1);
    gradient.end(request, { waited, hasResponded: true });
  }
  return gradient;
}

const series = (count: number, latencyAt: (index: number) => number): number[] =>
  Array.from({ length: count }, (_, index) => latencyAt(index));

test.each([
  ["a queue", series(12, (index) => 2_000 + 1_000 * index), true],
  ["a queue with too few responses", series(7, (index) => 2_000 + 1_000 * index), false],
  ["a queue that is not late", series(12, (index) => 50 * index), false],
  ["equally slow responses", series(40, () => 8_000), false],
  ["a step from quick to equally slow responses", series(40, (index) => (index < 20 ? 100 : 8_000)), false],
  ["responses that vary by themselves", series(40, (index) => 3_000 + ((index * 7) % 5) * 1_200), false],
  ["responses that become quicker", series(12, (index) => 20_000 - 1_500 * index), false],
  ["no response", [], false],
])("latency rises with %s: %j", (_, latencies, rises) => {
  expect(afterResponses(latencies).rises(LATE_ABOVE, NOW)).toBe(rises);
});

test("pending requests count with their wait so far, unless they are left out", () => {
  const gradient = afterResponses(series(6, () => 2_000));
  const pending = series(10, () => NOW - 5_000).map((at) => ({ at }));
  for (const [index, request] of pending.entries()) gradient.begin(request, 7 + index);
  expect(gradient.rises(LATE_ABOVE, NOW)).toBe(true);
  for (const request of pending) gradient.forget(request);
  expect(gradient.rises(LATE_ABOVE, NOW)).toBe(false);
});
