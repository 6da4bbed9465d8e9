// Valid traces are continued. Otherwise a new one begins, which depends only on the request id.

import { expect, test } from "vitest";
import { SPANS, spanId, traceOf, traceparent } from "../../../edge/request/trace.ts";

const TRACE = "0af7651916cd43dd8448eb211c80319c";
const CALLER = "b7ad6b7169203331";
const ID = "5f0c8a2be1d94c7fa3b6e2d81c0947aa";

test.each([
  ["a trace", `00-${TRACE}-${CALLER}-01`, 1],
  ["a trace that is not sampled", `00-${TRACE}-${CALLER}-00`, 0],
  ["a later version with more parts", `cc-${TRACE}-${CALLER}-09-what-the-future-brings`, 1],
])("%s is continued under a span of ours, whatever the percentage", (_, incoming, flags) => {
  expect(traceOf(incoming, ID, 0.1)).toEqual({ traceId: TRACE, parentId: CALLER, flags });
  expect(traceparent(incoming, ID, 0.1)).toBe(`00-${TRACE}-${spanId(ID, "origin")}-0${flags}`);
});

test.each([
  ["nothing", undefined],
  ["version ff", `ff-${TRACE}-${CALLER}-01`],
  ["a trace of zeros", `00-${"0".repeat(32)}-${CALLER}-01`],
  ["a caller of zeros", `00-${TRACE}-${"0".repeat(16)}-01`],
  ["capital letters", `00-${TRACE.toUpperCase()}-${CALLER}-01`],
  ["two headers", `00-${TRACE}-${CALLER}-01, 00-${TRACE}-${CALLER}-01`],
])("%s gives a new trace with the request's id", (_, incoming) => {
  expect(traceOf(incoming, ID)).toEqual({ traceId: ID, flags: 1 });
  expect(traceparent(incoming, ID)).toBe(`00-${ID}-${spanId(ID, "origin")}-01`);
});

test("each span of a request has its own id", () => {
  const ids = SPANS.map((name) => spanId(ID, name));
  expect(new Set(ids).size).toBe(SPANS.length);
  for (const id of ids) expect(id).toMatch(/^[0-9a-f]{16}$/);
});

test.each([
  ["00000000", 1, 1],
  ["028f5c28", 1, 1],
  ["028f5c29", 1, 0],
  ["ffffffff", 99.9, 0],
  ["ffffffff", 100, 1],
])("an id that ends with %s, at %d percent, has the flags %d", (end, percent, flags) => {
  expect(traceOf(undefined, ID.slice(0, -8) + end, percent).flags).toBe(flags);
});
