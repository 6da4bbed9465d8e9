// Which requests an edge counts as clients' requests.

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { MEASURING_AGENT } from "../../../config/runtime/metrics/measuring-agent.ts";
import type { MeterPush } from "../../../config/runtime/metrics/tally.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { RECORD_MILLIS, record } from "../../../edge/observe/record.worker.ts";
import { sendAlong } from "../../../edge/observe/tally.worker.ts";
import { COUNTS_FIELD } from "../../../edge/tier/wire.ts";

beforeAll(() => void vi.useFakeTimers());
afterAll(() => void vi.useRealTimers());

const NOW = epochMillis(1_000_000);

/** How many requests the edge has counted for `region`, after one by this user agent. */
async function countAfter(userAgent: string, region: RegionId, env: object): Promise<number> {
  const config = compiledText({
    origins: { shop: { url: "https://shop.example" } },
    regions: { [region]: {} },
    routes: [{ name: "all", origin: "shop" }],
  });
  const request = {
    env: { MERIDIAN_CONFIG: config, ...env } as unknown as Environment,
    requestId: "1",
    arrivedAt: NOW,
    waitUntil: () => undefined,
    received: { method: "GET", url: "https://shop.example/", fields: Fields.from([["user-agent", userAgent]]) },
    admitted: { kind: "refused", status: 400, code: "bad-url", title: "Bad request", detail: "" },
  } as const;
  const response = { route: "all", status: 400, answered: undefined, bytes: 0 } as const;
  record(request as never, { ...response, answeredAt: NOW, cacheStatus: undefined, region }, request);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  const { headers } = sendAlong({ region, shard: 0 }, {}).init;
  const counts = new Headers(headers).get(COUNTS_FIELD);
  const { counters = {} } = counts === null ? {} : (JSON.parse(counts) as MeterPush).deltas;
  return Object.entries(counters).reduce((sum, [key, count]) => sum + (/^meridian_requests/.test(key) ? count : 0), 0);
}

test("a local run does not count the requests of `meridian latency` as clients' requests", async () => {
  expect(await countAfter(MEASURING_AGENT, "weur", { MERIDIAN_REGION: "weur" })).toBe(0);
  expect(await countAfter("curl/8", "weur", { MERIDIAN_REGION: "weur" })).toBe(1);
});

test("a deployment counts every request, so that no client can hide", async () => {
  expect(await countAfter(MEASURING_AGENT, "enam", {})).toBe(1);
});
