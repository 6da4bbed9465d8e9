// Whether an explanation expects copies at the edge, for every reason against them.

import { expect, test } from "vitest";
import { routeSchema } from "../../../../config/schema/schema.ts";
import type { Admitted } from "../../../../edge/request/admit.ts";
import type { Inspection } from "../../../../edge/shard/inspect.ts";
import { edgeTier } from "../../../../edge/tools/explain/edge-tier.ts";

const on = (settings: object = {}, handling: Admitted["handling"] = "lookup") => ({
  handling,
  route: routeSchema.parse({ name: "all", origin: "site", ...settings }) as Admitted["route"],
});
const report = (over: Partial<Inspection> = {}): Inspection => ({
  v: 1,
  trust: "full",
  drained: [],
  stored: [],
  lookup: "fresh",
  isInAnyCoding: true,
  ...over,
});

test.each([
  ["uncached", on({}, "pass-at-edge"), undefined],
  ["route", on({ edgeCache: "never" }), undefined],
  ["residency", on({ residency: ["weur"] }), report()],
  ["private", on(), report({ lookup: "unshared" })],
  ["cut-off", on(), report({ trust: "serve" })],
  ["large", on(), report({ notCopied: "large" })],
  ["changed", on(), report({ notCopied: "changed" })],
])("there is no copy for the reason %s", (because, admitted, inspected) => {
  expect(edgeTier(admitted, inspected)).toMatchObject({ copies: false, because });
});

test("a fresh hit is copied, a fill only by the hit after it", () => {
  expect(edgeTier(on(), report()).text).toMatch(/^Keeps a copy of the next response/);
  expect(edgeTier(on(), report({ lookup: "absent" })).text).toMatch(/^Fetches from the region/);
});

test("without a report only the route is evaluated", () => {
  for (const inspected of [undefined, "silent"] as const) {
    expect(edgeTier(on(), inspected)).toMatchObject({ copies: true, leaseSeconds: 1 });
  }
  expect(edgeTier(on({ edgeLeaseSeconds: 30 })).text).toContain("for up to 30 s");
});
