// The meter's buffer for listeners: each gets every line once, and what is missing is counted.

import { expect, test } from "vitest";
import type { TailFilter, TailLine, TailPosition } from "../../../config/runtime/metrics/tail.ts";
import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import {
  TAIL_LINES,
  TAIL_LINES_PER_SECOND,
  TAIL_REPORTS_PER_SECOND,
  TailBuffer,
  WATCH_RENEWED_MILLIS,
} from "../../../control-plane/meter/tail-buffer.ts";

const T0 = epochMillis(1_800_000_000_000);
const at = (time: number): EpochMillis => epochMillis(T0 + time);
const line = (path: string): TailLine => ({
  at: T0,
  requestId: path,
  method: "GET",
  host: "h",
  path,
  status: 200,
  outcome: "hit",
  route: "all",
  took: millis(1),
});
const report = (paths: readonly string[], omitted = 0, source = "edge") =>
  ({ v: 1, source, lines: paths.map(line), omitted }) as const;

function read(buffer: TailBuffer, after?: TailPosition, filter: TailFilter = {}, listener = "one", now = T0) {
  const { lines, omitted, next } = buffer.read({ v: 1, listener, filter, ...(after && { after }) }, now);
  return { paths: lines.map(({ path }) => path), omitted, next };
}

test("a listener gets what arrives after it began, once", () => {
  const buffer = new TailBuffer("a");
  buffer.add(report(["/before"]), T0);
  const begun = read(buffer);
  expect(begun.paths).toEqual([]);
  buffer.add(report(["/1", "/2"], 3), T0);
  const first = read(buffer, begun.next);
  expect(first).toMatchObject({ paths: ["/1", "/2"], omitted: 3 });
  expect(read(buffer, first.next)).toMatchObject({ paths: [], omitted: 0 });
});

test("two listeners get their own requests", () => {
  const buffer = new TailBuffer("a");
  const one = read(buffer, undefined, { path: "/1" }, "one");
  const two = read(buffer, undefined, { path: "/2" }, "two");
  expect(buffer.watchUpdate(T0)?.filters).toEqual([{ path: "/1" }, { path: "/2" }]);
  buffer.add(report(["/1", "/2"]), T0);
  expect(read(buffer, one.next, { path: "/1" }, "one").paths).toEqual(["/1"]);
  expect(read(buffer, two.next, { path: "/2" }, "two").paths).toEqual(["/2"]);
});

test("long filters, such as those of a token with many hosts, are not sent to edges, and apply all the same", () => {
  const buffer = new TailBuffer("a");
  const host = Array.from({ length: 200 }, (_, index) => `shop-${index}.example`);
  const { next } = read(buffer, undefined, { host });
  expect(buffer.watchUpdate(T0)?.filters).toEqual([{}]);
  buffer.add(report(["/1"]), T0);
  expect(read(buffer, next, { host }).paths).toEqual([]);
});

test("lines that had to make room are counted as omitted", () => {
  const buffer = new TailBuffer("a");
  const { next } = read(buffer);
  const many = Array.from({ length: TAIL_LINES + 5 }, (_, index) => `/${index}`);
  buffer.add(report(many), T0);
  const { paths, omitted } = read(buffer, next);
  expect([paths.length, paths[0], omitted]).toEqual([TAIL_LINES, "/5", 5]);
});

test("after a restart of the meter a listener gets what has arrived since", () => {
  const before = new TailBuffer("a");
  before.add(report(["/1", "/2", "/3"]), T0);
  const { next } = read(before);
  const buffer = new TailBuffer("b");
  buffer.add(report(["/4"]), T0);
  expect(read(buffer, next)).toMatchObject({ paths: ["/4"], omitted: 0 });
});

test("shards are told at once of a new listener, then every few seconds, and not after the last one has left", () => {
  const buffer = new TailBuffer("a");
  read(buffer);
  expect(buffer.watchUpdate(T0)).toEqual({ lasts: 3 * WATCH_RENEWED_MILLIS, filters: [{}] });
  expect(buffer.watchUpdate(at(1_000))).toBeUndefined();
  read(buffer, undefined, { status: ["5xx"] }, "two", at(1_000));
  expect(buffer.watchUpdate(at(1_000))?.filters).toEqual([{}, { status: ["5xx"] }]);
  expect(buffer.watchUpdate(at(1_000 + WATCH_RENEWED_MILLIS))).toBeDefined();
  expect(buffer.wanted(at(5_000))?.filters).toHaveLength(2);
  expect(buffer.wanted(at(30_000))).toBeUndefined();
  read(buffer, undefined, {}, "three", at(30_000));
  expect(buffer.watchUpdate(at(30_000))?.filters).toEqual([{}]);
});

test("the more isolates report, the less often and the less each may report", () => {
  const buffer = new TailBuffer("a");
  expect(buffer.add(report([]), T0)).toEqual({ v: 1, pause: 1_000, lines: TAIL_LINES_PER_SECOND });
  let rate = buffer.add(report([]), T0);
  for (let edge = 0; edge < 1_000; edge += 1) rate = buffer.add(report([], 0, `edge ${edge}`), T0);
  const reports = 1_001 / (rate.pause / 1_000);
  expect(reports).toBeLessThanOrEqual(TAIL_REPORTS_PER_SECOND);
  expect(reports * rate.lines).toBeLessThanOrEqual(TAIL_LINES_PER_SECOND);
  // Isolates that have stopped do not count any more.
  expect(buffer.add(report([]), at(60_000)).pause).toBe(1_000);
});
