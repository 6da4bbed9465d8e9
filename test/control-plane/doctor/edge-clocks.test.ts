import { expect, test } from "vitest";
import { checkEdgeClocks } from "../../../control-plane/doctor/edge-clocks.ts";

/** A clock that is an hour and `ahead` milliseconds ahead of this machine's, read in the middle of its request. */
const reading = (isolate: string, ahead: number, { colo = "GRU", sentAt = 0, took = 40 } = {}) => ({
  isolate,
  colo,
  now: 3_600_000 + ahead + sentAt + took / 2,
  sentAt,
  receivedAt: sentAt + took,
});

test.each([
  [
    "equal clocks, read at different times",
    [reading("a", 0), reading("b", 0, { sentAt: 9_000 })],
    /^ok: .* 40 ms among 2/,
  ],
  ["a difference just below the bound", [reading("a", 0), reading("b", 4_950)], /^ok: .* 4990 ms/],
  ["a clock that is too far behind", [reading("a", 0), reading("b", -5_050), reading("c", 0)], /^problem: .* 5010 ms/],
  ["responses too slow to tell", [reading("a", 0), reading("b", 4_000, { took: 3_000 })], /^warning: .* were slow/],
  ["one isolate", [reading("a", 0), reading("a", 0)], /^warning: .* no two isolates/],
  ["two data centres", [reading("a", 0), reading("b", 9_000, { colo: "GIG" })], /^warning: .* no two isolates/],
  ["edges that do not respond", [], /^warning: .* no edge told its time/],
])("doctor evaluates %s", (_what, readings, expected) => {
  const { severity, detail } = checkEdgeClocks(readings);
  expect(`${severity}: ${detail}`).toMatch(expected);
});
