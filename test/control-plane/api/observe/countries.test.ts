// Requests by country, from an edge's records through a shard and a meter to GET /v1/traffic.

import { expect, test } from "vitest";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { Counters, type MeterPush } from "../../../../config/runtime/metrics/counters.ts";
import { addCountry } from "../../../../config/runtime/metrics/country-counts.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { servedBy } from "../../../../control-plane/api/observe/country-text.ts";
import type { TrafficResponse } from "../../../../control-plane/api/observe/traffic.ts";
import { type Quarter, sumTraffic } from "../../../../control-plane/meter/history.ts";
import { MeterLedger } from "../../../../control-plane/meter/ledger.ts";
import { decodePush } from "../../../../control-plane/meter/push.ts";
import { RequestSums } from "../../../../edge/observe/count.ts";
import { SERIES_SENT_ALONG } from "../../../../edge/observe/counters.worker.ts";
import type { RecordedResponse } from "../../../../edge/observe/record.ts";
import { given, recorded } from "../../../edge/observe/recorded.ts";
import { Deployment } from "../deployment.ts";

const HIT = given({ answered: { outcome: "hit", by: "edge" } });
const ONE = { requests: 1, hits: 1, millis: 2, atEdge: 0 };

/** What a meter gets for these responses to Germany. The shard receives the edge's push twice. */
function pushOf(region: RegionId, responses: readonly Partial<RecordedResponse>[]): MeterPush {
  const [edge, shard] = [new Counters("an-edge-isolate", region), new Counters("a-shard-isolate", region)];
  const sums = new RequestSums(edge);
  for (const response of responses) sums.add(recorded({}, { region, ...response }));
  sums.flush();
  for (const _ of [1, 2]) shard.add(edge.takeDeltas(0, SERIES_SENT_ALONG) as MeterPush);
  return (decodePush(JSON.stringify(shard.takeDeltas())) as { push: MeterPush }).push;
}

async function countriesAfter(...pushes: MeterPush[]) {
  const world = await Deployment.start();
  for (const push of pushes) world.meter(push.region).ledger.add(push, world.time);
  return ((await (await world.request("/v1/traffic", { as: "read" })).json()) as TrafficResponse).countries ?? [];
}

test("a country has its requests, hits, mean time and regions, and the busiest comes first", async () => {
  const countries = await countriesAfter(
    { ...pushOf("apac", [HIT]), countries: { AU: ONE } },
    pushOf("enam", [{ ...given({}), respondedAt: epochMillis(95) }]),
    pushOf("weur", [HIT, HIT, HIT]),
  );
  expect(countries).toMatchObject([{ country: "DE", requests: 4, hits: 3, meanMillis: 25 }, { country: "AU" }]);
  expect(countries.map(servedBy)).toEqual(["weur 75 %, enam 25 %", "apac"]);
});

test("a region that only counted an edge's refusals has not served the country", async () => {
  const countries = await countriesAfter(pushOf("apac", [{ region: undefined, status: 403 }]));
  expect(countries.map((row) => [row.requests, servedBy(row)])).toEqual([[1, "the edge"]]);
});

test("countries add no series, and need no push of their own", () => {
  const edge = new Counters("an-edge-isolate", "weur");
  const sums = new RequestSums(edge);
  sums.add(recorded({}, HIT));
  sums.flush();
  const { deltas, countries, sequence } = edge.takeDeltas(0, SERIES_SENT_ALONG) as MeterPush;
  edge.acknowledge(sequence);
  expect([countries, edge.dirty]).toEqual([{ DE: ONE }, false]);
  expect(JSON.stringify(deltas)).not.toContain("DE");
});

test("invented codes count as unknown, and the whole world passes small headers without a loss", () => {
  const [edge, shard] = [new Counters("an-edge-isolate", "weur"), new Counters("a-shard-isolate", "weur")];
  const pairs = Array.from({ length: 36 ** 2 }, (_, index) => index.toString(36));
  const codes = [undefined, "__proto__", ...pairs, ...pairs.map((code) => code.toUpperCase())];
  for (const code of codes) addCountry(edge.countries, code, ONE);
  while (edge.dirty) {
    const push = edge.takeDeltas(0, SERIES_SENT_ALONG) as MeterPush;
    expect(JSON.stringify(push).length).toBeLessThan(3_000);
    shard.add(push);
    edge.acknowledge(push.sequence);
  }
  const { XX, ...known } = shard.takeDeltas()?.countries ?? {};
  expect(Object.keys(known).length).toBeGreaterThan(240);
  expect(Object.keys(known).length).toBeLessThan(260);
  expect(XX?.requests).toBe(codes.length - Object.keys(known).length);
});

test("histories and pushes without countries mix with those that have them, across restarts", () => {
  const [now, push] = [epochMillis(0), pushOf("weur", [HIT])];
  const { countries: _countries, ...earlier } = push;
  let ledger = new MeterLedger(undefined, now, "first");
  const quarters = [earlier, push, earlier, push].map((one, index) => {
    ledger.add({ ...one, sequence: index + 1 }, now);
    ledger = new MeterLedger(structuredClone(ledger.stored()), now, `isolate ${index}`);
    return ledger.quarter as Quarter;
  });
  expect(quarters.map(({ countries }) => countries?.DE?.requests)).toEqual([undefined, 1, 1, 2]);
  expect(sumTraffic(quarters, now).countries?.DE?.requests).toBe(4);
});
