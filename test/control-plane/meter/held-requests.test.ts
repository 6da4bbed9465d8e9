// When an origin's requests count as held back, from a limiter's waits to the API's response.

import { expect, test } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { statsResponse } from "../../../control-plane/api/observe/stats.ts";
import { HELD_SPANS } from "../../../control-plane/meter/held-requests.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";
import { countWait } from "../../../origin/count.ts";

const at = (second: number) => epochMillis(1_800_000_000_000 + second * 1_000);

/** A meter that got a push in each of `seconds`. */
function meter(seconds: number[], { requests = 5, wait = 4_000, isCrawler = false, origins = ["api"] } = {}) {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  for (const second of seconds) {
    const counters = new Counters(`shard ${second}`, "weur");
    for (const origin of origins)
      for (let n = 0; n < requests; n += 1) countWait(counters, origin, millis(wait), isCrawler ? "crawl" : "data");
    const push = counters.takeDeltas();
    if (push) ledger.add(push, at(second));
  }
  return ledger;
}

function heldAt(second: number, ...meters: MeterLedger[]) {
  const regions = meters.map((one) => ({ region: "weur" as const, totals: one.totals(at(second)) }));
  return statsResponse(regions, at(second)).heldOrigins;
}

test("the waits of all regions count together for a minute, and those of crawlers apart", () => {
  const meters = [meter([0, 5]), meter([10], { wait: 1_000 }), meter([20], { wait: 9_000, isCrawler: true })];
  expect(heldAt(59, ...meters)).toEqual([
    { origin: "api", visitors: { requests: 15, waitMillis: 3_000 }, crawlers: { requests: 5, waitMillis: 9_000 } },
  ]);
  expect(heldAt(60, ...meters)).toBeUndefined();
});

test.each([
  ["one short burst", [meter([9, 14, 19], { requests: 500 }), meter([9, 14])]],
  ["short waits", [meter([0, 10, 20], { wait: 999 })]],
  ["a few requests", [meter([0, 10, 20], { requests: 3 })]],
  ["bursts at different origins", [meter([0, 10]), meter([20], { origins: ["shop"] })]],
])("nothing is said of %s", (_, meters) => {
  expect(heldAt(25, ...meters)).toBeUndefined();
});

test("a meter keeps a limited number of spans", () => {
  const origins = Array.from({ length: 30 }, (_, n) => `o${n}`);
  expect(meter([0, 10, 20, 30], { origins }).stored().held).toHaveLength(HELD_SPANS);
});
