// Counts by host, from an edge through a shard and a meter to the API's responses. No table grows with the hosts.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { PATH_LISTS, type Tops } from "../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { SHOWN_TOPS, topsResponse } from "../../../control-plane/api/observe/top.ts";
import { HISTORY_NAMES, sumTraffic } from "../../../control-plane/meter/history.ts";
import { MeterLedger } from "../../../control-plane/meter/ledger.ts";
import { POPULAR_URLS } from "../../../control-plane/meter/popularity.ts";
import { decodePush } from "../../../control-plane/meter/push.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { countHost, countTop, RequestSums } from "../../../edge/observe/count.ts";
import { popularUrlOf } from "../../../edge/observe/popular-url.ts";
import { Sampler } from "../../../edge/observe/sampler.ts";
import { given, recorded } from "./recorded.ts";

const NOW = epochMillis(1);
const HIT = given({ answered: { outcome: "hit", by: "edge" } });
const FAILED = { status: 503, code: "origin-unavailable" } as const;
const hostsIn = (tops: Tops) =>
  topsResponse({ tops, missing: [], routes: [] }, { name: "owner", sha256: "", scopes: ["read"] }).hosts ?? [];

function expectBounded(tops: Tops, max: number, ofPaths: Readonly<Record<string, number>> = PATH_LISTS): void {
  for (const [list, names] of Object.entries(tops))
    expect(Object.keys(names).length, list).toBeLessThanOrEqual(ofPaths[list] ?? max);
}

test("a host has its hits and errors, but a waiting room is no error, and residency holds", () => {
  const counters = new Counters("an-edge-1", "apac");
  const waiting = { status: 503, code: "waiting-room", answered: { outcome: "refused", by: "edge" } } as const;
  for (const response of [HIT, { ...HIT, status: 404 }, FAILED, waiting])
    countHost(counters, recorded({}, response), 2);
  countHost(counters, recorded({ url: "https://bank.example/eu/a" }), 2);
  countHost(counters, recorded({ url: 'https://no"site.example/' }), 2);
  expect(hostsIn(counters.tops)).toEqual([
    { name: "shop.example", requests: 8, excluded: 2, hitRatio: 2 / 3, errors: 2, clientErrors: 2 },
  ]);
});

test("a host's hit ratio counts its hits, and not its misses", () => {
  const counters = new Counters("an-edge-1", "apac");
  countHost(counters, recorded({}, HIT), 3);
  countHost(counters, recorded({}, FAILED), 1);
  expect(hostsIn(counters.tops)).toMatchObject([{ requests: 4, hitRatio: 0.75 }]);
});

test.each([5_000, 50_000])("with %i hosts, every table keeps its limit, and the busiest host is first", (hosts) => {
  const [edge, shard] = [new Counters("an-edge-1", "weur"), new Counters("a-shard-1", "weur")];
  const [sums, ledger] = [new RequestSums(edge), new MeterLedger(undefined, NOW, "isolate")];
  const sampler = Object.assign(new Sampler(), { weigh: () => 1 });
  const taken = (counters: Counters) => {
    const decoded = decodePush(JSON.stringify(counters.takeDeltas()));
    if (decoded.kind === "invalid") return expect.unreachable(decoded.detail);
    counters.acknowledge(decoded.push.sequence);
    return decoded.push;
  };
  const crawled = recorded({ url: "https://crawled.example/" }, FAILED);
  for (let index = 1; index <= hosts; index += 1) {
    const record = recorded({ url: `https://site-${index}.example/` }, index % 7 === 0 ? FAILED : HIT);
    sums.add(record);
    countHost(edge, record, 1);
    const popular = popularUrlOf(record, 1);
    if (popular !== undefined) edge.popular.add(popular);
    if (index % 10 > 0) continue;
    countTop(edge.tops, record, sampler);
    countHost(edge, crawled, 1);
    if (index % (hosts / 5) > 0) continue;
    sums.flush();
    expectBounded(edge.tops, EDGE_LIMITS.topNames);
    shard.add(taken(edge));
    expectBounded(shard.tops, LIMITS.topNames);
    ledger.add(taken(shard), NOW);
  }
  const quarter = ledger.quarter ?? expect.unreachable();
  expectBounded({ ...ledger.tops, ...quarter.tops }, LIMITS.topNames);
  const { paths, failures } = HISTORY_NAMES;
  expectBounded(sumTraffic([quarter], NOW).tops, 0, { paths: paths + failures, failures });
  expect(ledger.popular(NOW).length).toBeLessThanOrEqual(POPULAR_URLS);
  expect(JSON.stringify(ledger.totals(NOW))).not.toContain(".example");
  const shown = hostsIn(ledger.tops);
  expect(shown).toHaveLength(SHOWN_TOPS);
  expect(shown[0]).toMatchObject({ name: "crawled.example", requests: hosts / 10, errors: hosts / 10 });
});
