// Which requests an edge counts as clients' requests.

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import type { MeterPush } from "../../../config/runtime/metrics/counters.ts";
import { MEASURING_AGENT, PROBE_HEADER } from "../../../config/runtime/metrics/measuring-agent.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { trafficEvidence } from "../../../control-plane/api/observe/traffic-evidence.ts";
import { decodePush } from "../../../control-plane/meter/push.ts";
import { edgeCounters, sendAlong } from "../../../edge/observe/counters.worker.ts";
import { RECORD_MILLIS, record } from "../../../edge/observe/record.worker.ts";
import { COUNTS_HEADER } from "../../../edge/tier/wire.ts";
import { given, recorded } from "./recorded.ts";

beforeAll(() => void vi.useFakeTimers());
afterAll(() => void vi.useRealTimers());

function envIn(region: string, { isLocal }: { readonly isLocal: boolean }): Environment {
  const config = compiledText({
    origins: { shop: { url: "https://shop.example" } },
    regions: { [region]: {} },
    routes: [{ name: "all", origin: "shop" }],
  });
  return { MERIDIAN_CONFIG: config, ...(isLocal && { MERIDIAN_REGION: region }) } as unknown as Environment;
}

const [LATENCY, DOCTOR] = [{ "user-agent": MEASURING_AGENT }, { "user-agent": "Mozilla/5.0", [PROBE_HEADER]: "?1" }];

test.each([
  ["a local run counts a probe of `latency`, but keeps it out of advice", LATENCY, "weur", true, false],
  ["a local run does the same with a request of `doctor`", DOCTOR, "eeur", true, false],
  ["a local run advises on other requests", { "user-agent": "curl/8" }, "apac", true, true],
  ["a deployment advises on every request, so that no client can hide", { ...DOCTOR, ...LATENCY }, "enam", false, true],
] as const)("%s", async (_, requestHeaders, region, isLocal, isAdvised) => {
  const env = envIn(region, { isLocal });
  const { request, response } = recorded({ headers: requestHeaders }, { ...given({}), region });
  record(request, response, { env, waitUntil: () => undefined });
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  expect(Object.keys(edgeCounters(region).tops.urls ?? {})).toHaveLength(1);
  const evidence = trafficEvidence(edgeCounters(region).tops, {
    routes: [],
    isPurged: false,
    now: response.respondedAt,
  });
  expect(evidence.requests).toBe(isAdvised ? 1 : 0);
  const { headers } = sendAlong({ region, shard: 0 }, {}).init;
  const { deltas } = JSON.parse(new Headers(headers).get(COUNTS_HEADER) ?? "") as MeterPush;
  const requests = Object.entries(deltas.counters).filter(([key]) => key.startsWith("meridian_requests_total"));
  expect(requests.map(([, count]) => count)).toEqual([1]);
});

test.each([
  ["a local run counts a made-up port of `latency` under the real host", "sam", true, "shop.example"],
  ["a deployment lets no client name another host", "afr", false, "shop.example:34567"],
] as const)("%s", async (_, region, isLocal, host) => {
  const env = envIn(region, { isLocal });
  const sent = { url: "https://shop.example:34567/a", headers: { [PROBE_HEADER]: "host=shop.example" } };
  const { request, response } = recorded(sent, { ...given({}), region });
  record(request, response, { env, waitUntil: () => undefined });
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  const { headers } = sendAlong({ region, shard: 0 }, {}).init;
  const { tops = {} } = JSON.parse(new Headers(headers).get(COUNTS_HEADER) ?? "") as MeterPush;
  const names = [tops.hosts, tops.paths, tops.urls, tops.missed].flatMap((list) => Object.keys(list ?? {}));
  expect(names).toEqual([host, ...Array(3).fill(`https://${host}/a`)]);
});

test("a flood of refusals neither hides visitors' misses from advice and `explain`, nor lowers their share", async () => {
  const region = "oc";
  const env = envIn(region, { isLocal: false });
  const answered = { outcome: "refused", by: "edge" } as const;
  const refusal = recorded({ arrivedAt: 9_000 }, { region, status: 429, code: "rate-limited", answered });
  const cacheStatus = ["meridian-shard;fwd=uri-miss;detail=private"];
  const miss = recorded({ arrivedAt: 9_000 }, { ...given({ cacheStatus }), region });
  for (const { request, response } of [...Array.from({ length: 300 }, () => refusal), miss])
    record(request, response, { env, waitUntil: () => undefined });
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  const { push } = decodePush(JSON.stringify(edgeCounters(region).takeDeltas())) as { push: MeterPush };
  const evidence = trafficEvidence(push.tops ?? {}, { routes: [], isPurged: false, now: miss.response.respondedAt });
  expect([evidence.requests, evidence.misses.length]).toEqual([1, 1]);
  expect(push.tops?.missed?.["https://shop.example/a"]?.causes).toEqual({ private: 1 });
});
