// When the screens say that visitors get originals, from a shield's attempts to the API's response.

import { expect, test } from "vitest";
import { seriesKey } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { statsResponse } from "../../../control-plane/api/observe/stats.ts";
import { checkImages } from "../../../control-plane/doctor/cdn-checks.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";

const at = (second: number) => epochMillis(1_800_000_000_000 + second * 1_000);

/** A meter that got two attempts with each outcome in each of `seconds`. */
function meter(seconds: number[], ...outcomes: string[]): MeterLedger {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  const counters = Object.fromEntries(outcomes.map((image) => [seriesKey("meridian_images_total", { image }), 2]));
  const deltas = { counters, distributions: {}, gauges: {} };
  for (const second of seconds) ledger.add({ v: 1, region: "weur", source: "a", sequence: second, deltas }, at(second));
  return ledger;
}

function originalsAt(second: number, ...meters: MeterLedger[]) {
  const regions = meters.map((one) => ({ region: "weur" as const, totals: one.totals(at(second)) }));
  return statsResponse(regions, at(second)).originalImages;
}

test("the attempts of all regions count together for ten minutes, the most frequent reason first", () => {
  const meters = [meter([0], "failed", "per-day"), meter([1, 2], "per-day")];
  expect(originalsAt(599, ...meters)).toEqual([
    { reason: "per-day", attempts: 6 },
    { reason: "failed", attempts: 2 },
  ]);
  expect(originalsAt(600, ...meters)).toBeUndefined();
});

test.each(["made", "unchanged", "not-smaller", "no-transform", "settling", "status"])(
  "%s raises no alarm",
  (outcome) => {
    expect(originalsAt(1, meter([0], outcome))).toBeUndefined();
  },
);

test("a meter keeps ten spans for a reason, however long it lasts", () => {
  const seconds = Array.from({ length: 200 }, (_, index) => index * 10);
  expect(meter(seconds, "failed").stored().images).toHaveLength(10);
});

test("doctor gives the reason's advice, and names a reason of a later release", () => {
  const originalImages = ["per-day", "new-reason"].map((reason) => ({ reason, attempts: 1 }));
  const [known, unknown] = checkImages({ originalImages }).map((result) => JSON.stringify(result));
  expect(known).toMatch(/transformations is reached.*images\.perDay/);
  expect(unknown).toContain("because new-reason");
});
