// The spans that a collector receives, in the encoding that OTLP demands.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { Outcome } from "../../../edge/http/cache-status.ts";
import type { RecordedResponse } from "../../../edge/observe/record.ts";
import { exportRequest, spansOf } from "../../../edge/observe/spans.ts";
import { spanId, type TraceContext } from "../../../edge/request/trace.ts";
import { given, recorded } from "./recorded.ts";

const ID = "5f0c8a2be1d94c7fa3b6e2d81c0947aa";
const START = 1_796_000_000_000;

/** The spans of a miss that took 100 milliseconds. */
function traceOf(
  response: Partial<RecordedResponse> = {},
  { method = "GET", context = { traceId: ID, flags: 1 } }: { method?: string; context?: TraceContext } = {},
): string {
  const request = { requestId: ID, arrivedAt: START, method, url: "https://shop.example:8787/products/7?who=ann" };
  const missed = {
    respondedAt: epochMillis(START + 100),
    route: "pages",
    answered: { outcome: "miss", by: "origin" },
    cacheStatus: "meridian-shard;fwd=uri-miss",
  } as const;
  return spansOf(recorded(request, { ...missed, ...response }), context, "apac");
}

interface Span {
  readonly name: string;
  readonly kind: number;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly { readonly key: string; readonly value: object }[];
  readonly status?: object;
}
const read = (trace: string): Span[] => JSON.parse(`[${trace}]`);
const valuesOf = ([span]: Span[]) => Object.fromEntries((span?.attributes ?? []).map(({ key, value }) => [key, value]));

test("a batch is one request of spans, whose server span has the attributes of the conventions", () => {
  const attributes = {
    "http.request.method": { stringValue: "GET" },
    "http.response.status_code": { intValue: "200" },
    "url.scheme": { stringValue: "https" },
    "url.path": { stringValue: "/products/7" },
    "server.address": { stringValue: "shop.example" },
    "http.response.header.cache-status": { arrayValue: { values: [{ stringValue: "meridian-shard;fwd=uri-miss" }] } },
    "meridian.request_id": { stringValue: ID },
    "meridian.route": { stringValue: "pages" },
    "meridian.outcome": { stringValue: "miss" },
    "meridian.cause": { stringValue: "other" },
    "meridian.region": { stringValue: "apac" },
  };
  const span = {
    traceId: ID,
    spanId: spanId(ID, "edge"),
    startTimeUnixNano: "1796000000000000000",
    endTimeUnixNano: "1796000000100000000",
    name: "GET pages",
    kind: 2,
    attributes: Object.entries(attributes).map(([key, value]) => ({ key, value })),
  };
  const resource = {
    attributes: [
      { key: "service.name", value: { stringValue: "meridian" } },
      { key: "deployment.environment.name", value: { stringValue: "staging.example" } },
    ],
  };
  const trace = traceOf();
  expect(JSON.parse(exportRequest([trace, trace], "staging.example"))).toEqual({
    resourceSpans: [{ resource, scopeSpans: [{ scope: { name: "meridian" }, spans: [span, span] }] }],
  });
});

test.each([
  ["a miss", 90, { shard: 5, shield: 15, origin: 20 }, ["route 5-95", "shard 30-70", "shield 33-68", "origin 40-60"]],
  ["a hit", 10, { shard: 0 }, ["route 45-55", "shard 50-50"]],
  ["a bypass", 40, { origin: 40 }, ["route 30-70", "origin 30-70"]],
  ["clocks that disagree", 50, { shard: 30, origin: 90 }, ["route 25-75", "shard 25-75", "origin 25-75"]],
])("%s has a span for each tier, each in the middle of its parent", (_, took, timings, expected) => {
  const [edge, ...tiers] = read(traceOf(given({ timings: timings as object }, {}, took)));
  const since = (time: string): number => Math.round(Number(BigInt(time) / 1_000n - BigInt(START) * 1_000n) / 1_000);
  const shown = tiers.map((span) => `${span.name} ${since(span.startTimeUnixNano)}-${since(span.endTimeUnixNano)}`);
  expect(shown).toEqual(expected);
  const parents = [edge, ...tiers.slice(0, -1)].map((span) => span?.spanId);
  expect(tiers.map(({ parentSpanId }) => parentSpanId)).toEqual(parents);
  for (const { attributes } of tiers) expect(attributes).toBeInstanceOf(Array);
});

test("a hit at the edge has no other span", () => {
  const spans = read(traceOf(given({ answered: { outcome: "hit", by: "edge" } }, {}, 0)));
  expect(spans.map(({ name }) => name)).toEqual(["GET pages"]);
});

test("a client's trace is continued under its own span", () => {
  const context = { traceId: "0af7651916cd43dd8448eb211c80319c", parentId: "b7ad6b7169203331", flags: 1 };
  expect(read(traceOf({}, { context }))[0]).toMatchObject({ traceId: context.traceId, parentSpanId: context.parentId });
});

test.each([
  [404, undefined, undefined],
  [500, { code: 2 }, { stringValue: "500" }],
])("the status %d sets the span's status to %o", (status, expected, type) => {
  const spans = read(traceOf({ status }));
  expect([spans[0]?.status, valuesOf(spans)["error.type"]]).toEqual([expected, type]);
});

/** The origin's span of a request that its client got 200 for, after the shield has reported this. */
function originSpan(outcome: Outcome): Span[] {
  const outcomes = [outcome, { kind: "forwarded", reason: "stale", status: 200, stored: false }];
  return read(traceOf(given({ outcomes, timings: { origin: 1 } as object }))).slice(-1);
}
const FORWARDED = { kind: "forwarded", reason: "uri-miss", stored: false } as const;

test("the origin's span is a client's, with the origin's own status and address", () => {
  const spans = originSpan({ ...FORWARDED, status: 304 });
  expect([spans[0]?.kind, spans[0]?.status]).toEqual([3, undefined]);
  expect(valuesOf(spans)).toEqual({
    "http.request.method": { stringValue: "GET" },
    "http.response.status_code": { intValue: "304" },
    "server.address": { stringValue: "origin.test" },
    "server.port": { intValue: "80" },
    "url.full": { stringValue: "http://origin.test/products/7" },
    "meridian.origin": { stringValue: "shop" },
  });
});

test.each<[Outcome, string, string]>([
  [{ ...FORWARDED, status: 400 }, "400", "shop"],
  [{ ...FORWARDED, status: 500, origin: "backup" }, "500", "backup"],
  [{ kind: "failed", detail: "origin-connection-refused" }, "origin-connection-refused", "shop"],
])("after %j, the origin's span has the error %s of %s", (outcome, type, origin) => {
  const spans = originSpan(outcome);
  expect(spans[0]?.status).toEqual({ code: 2 });
  expect(valuesOf(spans)).toMatchObject({
    "error.type": { stringValue: type },
    "meridian.origin": { stringValue: origin },
  });
});

test("a method that clients invent is not a name in the collector", () => {
  const spans = read(traceOf({}, { method: "BREW" }));
  expect([spans[0]?.name, valuesOf(spans)["http.request.method"]]).toEqual(["HTTP pages", { stringValue: "_OTHER" }]);
});
