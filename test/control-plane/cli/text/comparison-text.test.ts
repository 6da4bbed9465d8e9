// How the comparison of two latency runs is summed up.

import { expect, test } from "vitest";
import { processTerminal } from "../../../../control-plane/cli/terminal.node.ts";
import { comparisonText } from "../../../../control-plane/cli/text/comparison-text.node.ts";
import type { QuantileChange } from "../../../../control-plane/latency/compare/compare.ts";

const change: QuantileChange = {
  place: "Japan",
  kind: "warm",
  percentile: 50,
  before: 60,
  after: 110,
  least: null,
  most: null,
  verdict: "unclear",
};
const textOf = (one: QuantileChange) => comparisonText({ changes: [one], lost: [] }, "before.json", processTerminal());

test("runs with too few samples for any range are not called unchanged", () => {
  expect(textOf(change)).toContain("too few samples");
  expect(textOf(change)).not.toContain("No clear change");
  const known = { ...change, least: { before: 60, after: 50 }, most: { before: 60, after: 130 } };
  expect(textOf(known)).toContain("No clear change.");
});
