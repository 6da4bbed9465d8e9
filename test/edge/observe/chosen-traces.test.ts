// Which requests are traced.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { ChosenTraces } from "../../../edge/observe/chosen-traces.ts";

const NOW = 1_000_000;
const OWN = { traceId: "a", flags: 1 };
const CLIENTS = { ...OWN, parentId: "b" };

test("clients cannot have any number of requests traced, and do not displace Meridian's own choice", () => {
  const traces = new ChosenTraces();
  const count = (context: typeof OWN, now: number) =>
    Array.from({ length: 1_000 }, () => traces.includes(context, epochMillis(now))).filter(Boolean).length;
  expect(count(CLIENTS, NOW)).toBe(EDGE_LIMITS.clientTracesBurst);
  expect(count(OWN, NOW)).toBe(1_000);
  expect(count(CLIENTS, NOW + 1_000)).toBe(EDGE_LIMITS.clientTracesPerSecond);
  expect(count({ ...OWN, flags: 0 }, NOW)).toBe(0);
});
