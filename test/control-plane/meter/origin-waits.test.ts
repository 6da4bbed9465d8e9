// A meter's last minute of waits: its room, and the meters that earlier releases stored.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";
import { originWaitsOf, STORED_WAITS } from "../../../control-plane/meter/origin-waits.ts";

const at = (second) => epochMillis(1_800_000_000_000 + 1_000 * second);
const push = (sequence, counters, awaited) => ({
  v: 1,
  source: "an-isolate",
  sequence,
  region: "weur",
  deltas: { counters, distributions: {}, gauges: {} },
  tops: { awaited },
});

test("waits for many long URLs fit into a meter's row, and the newest outlast its eviction", () => {
  const ledger = new MeterLedger(undefined, at(0), "isolate");
  for (let second = 0; second < 60; second += 1) {
    const urls = Array.from({ length: 20 }, (_, index) => `shop https://a.test/${second}/${index}${"/tea".repeat(60)}`);
    const awaited = Object.fromEntries(urls.map((url) => [url, { requests: 1, causes: { page: 1 }, before: 0 }]));
    ledger.add(push(second + 1, { "meridian_origin_waits_total|shop|3": 20 }, awaited), at(second));
  }
  expect(originWaitsOf(ledger.totals(at(59)).waits, at(59))).toMatchObject([{ waited: 1_200 }]);
  const { waits } = ledger.stored();
  expect(JSON.stringify(waits).length).toBeLessThanOrEqual(STORED_WAITS);
  expect(originWaitsOf(waits, at(59))).toMatchObject([{ waited: 400 }]);
});

test("a meter of release 0.28 keeps all its counts, and drops only its last minute's waits", () => {
  const totals = {
    counters: { "meridian_origin_waiting_pages_total|shop|10": 7 },
    distributions: { "meridian_origin_page_wait_seconds|shop": { buckets: [1], sum: 1 } },
    gauges: {},
  };
  const unchanged = { v: 1, since: at(0), totals, gaugesAt: {}, sources: {}, samples: [] };
  const old = structuredClone({ ...unchanged, pageWaits: [{ origin: "shop" }], waiting: [{ origin: "shop" }] });
  expect(new MeterLedger(old, at(9), "isolate").stored()).toEqual({ ...unchanged, isolate: "isolate" });
});
