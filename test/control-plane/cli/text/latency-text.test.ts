// How a latency report shows a visit's first request beside the rest of its page.

import { expect, test } from "vitest";
import { processTerminal } from "../../../../control-plane/cli/terminal.node.ts";
import { latencyText } from "../../../../control-plane/cli/text/latency-text.node.ts";
import { compareRuns } from "../../../../control-plane/latency/compare/compare.ts";
import { reportOf, seriesOf } from "../../latency/report-of.ts";

const series = {
  warm: { ...seriesOf(4), hitsFrom: { edge: 29, confirmed: 0, region: 1 } },
  first: { ...seriesOf(115), hitsFrom: { edge: 0, confirmed: 30, region: 0 } },
};
const report = reportOf({}, { places: [{ name: "Brazil", series }] });

test("the table says where hits were served, and the summary names both times", () => {
  const text = latencyText(report, processTerminal());
  expect(text).toMatch(/warm.* edge 29, region 1/);
  expect(text).toMatch(/first.* confirmed 30/);
  expect(text).toContain("A later page takes 115 ms.\nA page's files take 4.0 ms each");
});

test("a saved run without first requests is compared by the series that it has", () => {
  const timed = { times: [4] };
  const run = (kinds: object) => ({ places: [{ name: "Brazil", series: kinds }] });
  const { changes, lost } = compareRuns(run({ warm: timed }), run({ warm: timed, first: timed }), [50]);
  expect([changes.map(({ kind }) => kind), lost]).toEqual([["warm"], []]);
});

test.each([
  ["placed", true],
  ["here", false],
] as const)("a report of %s clients says that distances are emulated: %s", (clients, isSaid) => {
  expect(latencyText({ ...report, clients }, processTerminal()).includes("are emulated")).toBe(isSaid);
});
