// Which responses an edge reports, what a report leaves out, and how it reaches the meter with the counts.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { type MeterPush, Tally } from "../../../config/metrics/tally.ts";
import type { Route } from "../../../config/schema/schema.ts";
import type { TracedResponse } from "../../../config/traced-response.ts";
import { epochMillis, millis } from "../../../config/units.ts";
import { decodePush } from "../../../control-plane/meter/push.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import type { CountedResponse } from "../../../edge/observe/count.ts";
import { responseReport } from "../../../edge/observe/response-report.ts";
import type { Answered } from "../../../edge/tier/wire.ts";

const PAGE = "https://shop.example/a";
const REQUEST = { requestId: "1", answeredAt: epochMillis(5), received: { method: "GET" } };
const REFUSAL = {
  route: "all",
  status: 403,
  answered: { outcome: "refused", by: "none" },
  bytes: 0,
  code: "country-denied",
} as const;

const report = (response: Omit<CountedResponse, "took">, url = PAGE, route: Partial<Route> = {}) =>
  responseReport({ ...REQUEST, admitted: { kind: "admitted", url, route: route as Route } }, response, "weur");

test("a refusal is reported with its code", () => {
  expect(report(REFUSAL)).toMatchObject({ tier: "edge", url: PAGE, status: 403, cause: "country-denied" });
});

test.each<[member: string, isReported: boolean, answered: Answered]>([
  ["meridian-edge;fwd=method;fwd-status=200", true, { outcome: "bypass", by: "origin" }],
  ["meridian-shard;fwd=method;fwd-status=200", false, { outcome: "bypass", by: "origin" }],
  ["meridian-edge;hit;ttl=5", false, { outcome: "hit", by: "edge" }],
])("a response with %s is reported: %s", (member, isReported, answered) => {
  const facts = { v: 1, answered, cacheStatus: [member], vector: {}, drained: [], timings: {} } as const;
  const given = { fields: new Fields(), facts, took: millis(1) };
  expect(report({ route: "all", status: 200, answered, bytes: 1, given }) !== undefined).toBe(isReported);
});

test("a URL goes to no region that its route excludes, or might exclude", () => {
  expect(report(REFUSAL, PAGE, { residency: ["weur"] })).toBeDefined();
  expect(report(REFUSAL, PAGE, { residency: ["apac"] })).toBeUndefined();
  expect(responseReport({ ...REQUEST, admitted: { kind: "refused" } }, REFUSAL, "weur")).toBeUndefined();
});

test("a report has no signature, and a URL of limited length", () => {
  expect(report(REFUSAL, `${PAGE}?b=1&meridian-signature=secret`)?.url).not.toContain("secret");
  expect(report(REFUSAL, PAGE + "a".repeat(5_000))?.url).toHaveLength(EDGE_LIMITS.reportedUrlCharacters);
});

describe("on the way to the meter", () => {
  function tallyWith(statuses: readonly number[]): Tally {
    const tally = new Tally("an-edge-isolate", "weur");
    tally.count("meridian_client_bytes_total", { route: "all" });
    for (const status of statuses) tally.responses.add(report({ ...REFUSAL, status }) as TracedResponse);
    return tally;
  }

  test("a report passes a shard unchanged, and once although its push is repeated", () => {
    const push = tallyWith([403]).takeDeltas(0) as MeterPush;
    const shard = new Tally("a-shard-isolate", "weur");
    shard.add(push);
    shard.add(push);
    expect(decodePush(JSON.stringify(shard.takeDeltas()))).toMatchObject({ push: { responses: [report(REFUSAL)] } });
  });

  test("a flood of refusals is bounded, and neither displaces nor delays a server error", () => {
    const flood = new Array<number>(1_000).fill(429);
    const statuses = [200, ...flood, 502, ...flood];
    const sentAlong = tallyWith(statuses).takeDeltas(0, EDGE_LIMITS.seriesSentAlong);
    expect(sentAlong?.responses?.map(({ status }) => status)).toEqual([502, 429, 429, 429]);
    expect(tallyWith(statuses).takeDeltas()?.responses).toHaveLength(LIMITS.talliedResponses + 2);
  });
});
