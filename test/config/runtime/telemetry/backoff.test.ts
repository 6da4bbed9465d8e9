// How long a receiver of telemetry is left alone after it has failed.

import { expect, test } from "vitest";
import { Backoff, retryAfterOf } from "../../../../config/runtime/telemetry/backoff.ts";

/** The pauses in seconds after so many failures in a row, each at the end of the pause before. */
const pauses = (backoff: Backoff, failures: number, random: number, retryAfterMillis?: number): number[] =>
  Array.from({ length: failures }, () => {
    const now = backoff.until;
    backoff.failed(now, random, retryAfterMillis);
    return (backoff.until - now) / 1_000;
  });

test("the pause doubles up to a minute, half of it is random, and a response makes the next one short", () => {
  const backoff = new Backoff();
  expect(pauses(backoff, 6, 1)).toEqual([5, 10, 20, 40, 60, 60]);
  expect(pauses(backoff, 2_000, 0).at(-1)).toBe(30);
  backoff.responded();
  expect(pauses(backoff, 1, 0)).toEqual([2.5]);
});

test.each([
  ["90", 90],
  ["Thu, 01 Jan 1970 00:02:00 GMT", 120],
  ["86400", 600],
  ["1", 5],
  ["-70", 5],
  ["soon GMT", 5],
  [null, 5],
])("Retry-After: %s makes a first pause of %d seconds", (value, seconds) => {
  expect(pauses(new Backoff(), 1, 1, retryAfterOf(value, 0))).toEqual([seconds]);
});
