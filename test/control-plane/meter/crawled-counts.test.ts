// The counts of visitors' pages on their whole way, while a crawler and a scanner request many more URLs than any list
// holds: from edges through a shard to the meter's quarters, and to the API's response.

import { expect, test } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { TokenRecord } from "../../../control-plane/access/access.ts";
import { trafficResponse } from "../../../control-plane/api/observe/traffic.ts";
import { isOver, type Quarter, quarterToStore, sumTraffic } from "../../../control-plane/meter/history.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";
import { RequestSums } from "../../../edge/observe/count.ts";
import { SERIES_SENT_ALONG } from "../../../edge/observe/counters.worker.ts";
import { given, recorded } from "../../edge/observe/recorded.ts";
import { Chances } from "../../sim/chance.ts";

/** A quarter ends in the middle of the crawl. */
const START = Date.UTC(2026, 10, 20, 0, 14);
const SECONDS = 120;
const READER = { name: "reader", scopes: ["read"] } as unknown as TokenRecord;

test.each([1, 2, 3])("the most requested pages are counted within a tenth, with seed %i", (seed) => {
  const chance = new Chances(seed).of("requests");
  const edges = Array.from({ length: seed }, (_, index) => new Counters(`edge ${index}`, "weur")).map((counters) => ({
    counters,
    sums: new RequestSums(counters),
  }));
  const shard = new Counters("shard", "weur");
  const ledger = new MeterLedger(undefined, epochMillis(START), "meter");
  const quarters: Quarter[] = [];
  const visits = new Map<string, number>();
  let now = epochMillis(START);

  const request = (path: string, status: number, took: number): void => {
    const response = { ...given({}), status, respondedAt: epochMillis(now + took) };
    edges[Math.floor(chance.between(0, edges.length)) % edges.length]?.sums.add(
      recorded({ url: `https://shop.example${path}`, arrivedAt: now }, response),
    );
  };
  const send = (from: Counters, max: number | undefined, to: "shard" | "meter"): void => {
    const push = from.takeDeltas("meter", max);
    if (push === undefined) return;
    from.acknowledge(push.sequence);
    if (to === "meter" && ledger.quarter && isOver(ledger.quarter, now)) quarters.push(quarterToStore(ledger.quarter));
    (to === "shard" ? shard : ledger).add(push, now);
  };

  for (let second = 0; second < SECONDS; second += 1) {
    now = epochMillis(START + 1_000 * second);
    for (let index = 0; index < 40; index += 1) request(`/archive/${second}-${index}`, 200, 900);
    for (let index = 0; index < 20; index += 1) request(`/wp/${second}-${index}.php`, 404, 5);
    // Nothing but their number tells these from the crawler's: they are not cached, and they are faster.
    for (let page = 0; page < 20; page += 1) {
      if (chance.between(0, 100) >= 20 + 2 * page) continue;
      visits.set(`https://shop.example/page/${page}`, (visits.get(`https://shop.example/page/${page}`) ?? 0) + 1);
      request(`/page/${page}`, 200, 5);
    }
    for (const { counters, sums } of edges) {
      sums.flush();
      send(counters, SERIES_SENT_ALONG, "shard");
    }
    if (second % 5 === 4) send(shard, undefined, "meter");
  }
  for (const counters of [shard, ...edges.map((edge) => edge.counters)])
    while (counters.dirty) send(counters, undefined, "meter");

  const traffic = sumTraffic([sumTraffic([...quarters, ledger.stored().quarter as Quarter], now)], now);
  const { urls, total } = trafficResponse(
    { traffic, regions: [], missing: [], purges: [], activations: [], sites: [] },
    READER,
    24,
    now,
  );
  expect(total.clientErrors).toBe(20 * SECONDS);
  for (const [url, requests] of visits) {
    const counted = urls.find((row) => row.url === url)?.requests ?? 0;
    expect(counted, url).toBeGreaterThanOrEqual(0.9 * requests);
    expect(counted, url).toBeLessThanOrEqual(requests);
  }
});
