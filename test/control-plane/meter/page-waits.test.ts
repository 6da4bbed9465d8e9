// When an origin counts as slow.

import { expect, test } from "vitest";
import { Counters, type PageWaits } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { addPageWaits, slowOriginsOf, TIMED_ORIGINS } from "../../../control-plane/meter/page-waits.ts";

const at = (minute: number) => epochMillis(1_800_000_000_000 + minute * 60_000);
const pages = (count: number, seconds: number): number[] => Array(count).fill(seconds);

function add(before: readonly PageWaits[], times: number[], minute: number, origin = "shop"): readonly PageWaits[] {
  const counters = new Counters("test", "weur");
  for (const seconds of times) counters.observe("meridian_origin_page_wait_seconds", { origin }, seconds);
  return addPageWaits(before, counters.takeDeltas()?.deltas ?? { distributions: {} }, at(minute));
}
const USUAL = add([], pages(20, 0.5), 0);
const SLOW = [{ origin: "shop", pageMillis: 17_000, usualPageMillis: 500 }];

test.each([
  ["its pages are always slow", pages(20, 5), pages(20, 6)],
  ["its pages are still quick", pages(20, 0.1), pages(20, 1.5)],
  ["one page is very slow", pages(20, 0.5), [...pages(5, 0.5), 60]],
  ["few pages are slow", pages(20, 0.5), pages(4, 17)],
  ["few pages were quick", pages(4, 0.03), pages(20, 5)],
])("an origin is not slow if %s", (_, earlier, recent) => {
  expect(slowOriginsOf(add(add([], earlier, 0), recent, 1), at(1))).toEqual([]);
});

test("the slow pages of all regions count together, for a minute, and for their own origin", () => {
  const regions = [...add(USUAL, pages(3, 17), 1), ...add(add([], pages(2, 17), 1), pages(9, 17), 1, "reports")];
  expect(slowOriginsOf(regions, at(1.9))).toEqual(SLOW);
  expect(slowOriginsOf(regions, at(2))).toEqual([]);
});

test("an overload becomes usual only after a day", () => {
  let waits = USUAL;
  for (let minute = 1; minute < 1_440; minute += 1) waits = add(waits, pages(20, 17), minute);
  expect(slowOriginsOf(waits, at(1_439))).toEqual(SLOW);
  expect(slowOriginsOf(add(waits, pages(20, 17), 1_440), at(1_440))).toEqual([]);
});

test("a meter keeps a limited number of origins and spans", () => {
  let waits = USUAL;
  for (let second = 0; second < 200; second += 1) waits = add(add(waits, [1], 0, `o${second}`), [1], second / 60);
  expect(waits).toHaveLength(TIMED_ORIGINS);
  expect(waits.at(-1)?.recent).toHaveLength(6);
});
