// The metrics of an origin: each change of its breaker is counted once, the gauge has the current state, and responses
// from another cache are counted.

import { expect, test } from "vitest";
import { Counters } from "../../config/runtime/metrics/counters.ts";
import { countReply, countTransition, showOrigin } from "../../origin/count.ts";

test("a breaker's transitions are counted by the new state, and no other event with them", () => {
  const counters = new Counters("isolate", "enam");
  for (const metric of [
    "breaker-opened",
    "breaker-half-open",
    "breaker-opened",
    "breaker-closed",
    "retry",
    "breaker-open",
  ] as const)
    countTransition(counters, "shop", metric);
  expect(counters.takeDeltas()?.deltas.counters).toEqual({
    "meridian_origin_breaker_transitions_total|shop|open": 2,
    "meridian_origin_breaker_transitions_total|shop|half-open": 1,
    "meridian_origin_breaker_transitions_total|shop|closed": 1,
  });
});

test.each([
  ["closed", 0],
  ["half-open", 1],
  ["open", 2],
] as const)("a breaker that is %s shows as %d", (state, value) => {
  const counters = new Counters("isolate", "enam");
  showOrigin(counters, "shop", 3, { breaker: state, limit: 1, max: 4 });
  expect(counters.takeDeltas()?.deltas.gauges).toEqual({
    "meridian_origin_breaker_state|shop|3": value,
    "meridian_origin_concurrency_ratio|shop|3": 0.25,
  });
});

test("a response from another cache's store is counted for its origin, and one that passed that cache is not", () => {
  const counters = new Counters("isolate", "enam");
  for (const said of ["HIT", "MISS"]) {
    countReply(
      counters,
      "shop",
      { status: 200, headers: { get: (name) => (name === "x-cache" ? said : undefined) } },
      0,
    );
  }
  expect(counters.takeDeltas()?.deltas.counters).toEqual({
    "meridian_origin_requests_total|shop|2xx": 2,
    "meridian_origin_answers_from_a_cache_total|shop": 1,
  });
});

test("only bodies count as bytes, and one of unknown length is counted as such", () => {
  const counters = new Counters("isolate", "enam");
  const reply = { status: 200, headers: new Map([["content-length", "500"]]) };
  for (const bodyBytes of [500, 0]) countReply(counters, "shop", reply, bodyBytes);
  countReply(counters, "shop", { status: 200, headers: new Map() }, undefined);
  expect(counters.takeDeltas()?.deltas.counters).toMatchObject({
    "meridian_origin_bytes_total|shop": 500,
    "meridian_origin_unsized_responses_total|shop": 1,
  });
});
