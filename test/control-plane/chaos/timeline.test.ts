// What clients noticed of each fault.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { type ChaosSample, type Received, receivedOf, reportOn } from "../../../control-plane/chaos/timeline.ts";

const sample = (at: number, took: number, received: Received, place = "London"): ChaosSample => ({
  place,
  at: millis(at),
  took: millis(took),
  received,
});
const PHASES = [
  { name: undefined, from: millis(0), to: millis(1_000) },
  { name: "kill:weur", from: millis(1_000), to: millis(2_000) },
  { name: "origin-down", from: millis(3_000), to: millis(4_000) },
];

describe("a fault's report", () => {
  const samples = [
    sample(500, 10, "cache"),
    sample(1_100, 20, "cache"),
    sample(1_200, 4_000, "origin", "Kyiv"),
    sample(2_500, 10, "nothing"),
    sample(2_900, 30, "stale"),
    sample(3_000, 10, "error"),
  ];
  const [healthy, killed, down] = reportOn(samples, PHASES);

  test("includes the recovery afterwards", () => {
    expect([healthy?.requests, killed?.requests, down?.requests]).toEqual([1, 4, 1]);
    expect(killed?.received).toEqual({ cache: 1, stale: 1, origin: 1, error: 0, nothing: 1 });
    expect(killed).toMatchObject({ median: 30, slowest: { took: 4_000, place: "Kyiv" } });
  });

  test("includes requests that waited for a response when it began, unless another fault may have delayed them", () => {
    const waiting = [sample(990, 5_000, "nothing"), sample(1_990, 5_000, "nothing"), sample(2_990, 5_000, "nothing")];
    expect(reportOn(waiting, PHASES).map(({ received }) => received.nothing)).toEqual([0, 2, 1]);
  });

  test("says how long requests failed or were slow", () => {
    expect([healthy, killed, down].map((phase) => phase?.disturbedFor)).toEqual([0, 4_200, 10]);
  });
});

test.each([
  [200, { kind: "hit", tier: "shard", stale: false }, "cache"],
  [200, { kind: "hit", tier: "shard", stale: true }, "stale"],
  [200, { kind: "miss", reason: "uri-miss" }, "origin"],
  [404, { kind: "bypass" }, "origin"],
  [503, { kind: "hit", tier: "shard", stale: false }, "error"],
] as const)("status %i with %o counts as %s", (status, outcome, received) => {
  expect(receivedOf(status, outcome)).toBe(received);
});
