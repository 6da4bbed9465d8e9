// When the screens say that purges were widened, from a shard's counter to the API's response.

import { expect, test } from "vitest";
import { seriesKey } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis, instant } from "../../../config/runtime/units.ts";
import { statsResponse } from "../../../control-plane/api/observe/stats.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";

const at = (minute: number) => epochMillis(1_800_000_000_000 + minute * 60_000);

/** A meter that was told of so many folds in each minute, and has restarted since. */
function meter(...folds: number[]): MeterLedger {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  for (const [sequence, count] of folds.entries()) {
    const counters = { [seriesKey("meridian_purge_folds_total", { into: "tags" })]: count };
    const deltas = { counters, distributions: {}, gauges: {} };
    ledger.add({ v: 1, region: "weur", source: "a", sequence, deltas }, at(sequence));
  }
  return new MeterLedger(ledger.stored(), at(folds.length), "another");
}

function widenedAt(minute: number, ...meters: MeterLedger[]) {
  const regions = meters.map((one) => ({ region: "weur" as const, totals: one.totals(at(minute)) }));
  return statsResponse(regions, at(minute)).purgesWidenedAt;
}

test("the latest widening in any region is reported for half an hour", () => {
  const meters = [meter(1), meter(1, 0, 2, 0), meter()];
  expect([31, 32].map((minute) => widenedAt(minute, ...meters))).toEqual([instant(at(2)), undefined]);
});

test("shards that have widened nothing raise no alarm", () => {
  expect(widenedAt(2, meter(0, 0))).toBeUndefined();
});
