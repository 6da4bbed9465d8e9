// Percentiles, which probes are counted, and the notes.

import { describe, expect, it } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { completeness, hitShare, notesOn } from "../../../control-plane/latency/notes.ts";
import type { Observation } from "../../../control-plane/latency/observation.ts";
import type { ProbeKind } from "../../../control-plane/latency/plan.ts";
import type { LatencyReport } from "../../../control-plane/latency/report.ts";
import { Collector, type ProbeResult } from "../../../control-plane/latency/summary.ts";
import { formatSources } from "../../../control-plane/latency/text.ts";

const probe = (kind: ProbeKind, place = 0, round = 1) => ({ place, kind, round, sequence: 0 });
const resultOf = (milliseconds: number, observation: Partial<Observation> = {}): ProbeResult => ({
  kind: "responded",
  timeToFirstByte: millis(milliseconds),
  observation: { status: 200, outcome: { kind: "unknown" }, timings: {}, ...observation },
});
const failed: ProbeResult = { kind: "failed", reason: "connection refused" };
const hit: Partial<Observation> = { outcome: { kind: "hit", tier: "shard", stale: false } };
const miss: Partial<Observation> = { outcome: { kind: "miss", reason: "uri-miss" } };

function collect(results: [ProbeKind, ProbeResult][]) {
  const collector = new Collector([{ name: "JP", from: "JP" }]);
  for (const [kind, result] of results) collector.add(probe(kind), result);
  return collector.reports();
}
const reportOf = (results: [ProbeKind, ProbeResult][], changes: Partial<LatencyReport> = {}): LatencyReport => ({
  v: 1,
  url: "http://h/",
  directUrl: "http://o/",
  startedAt: epochMillis(0),
  tookMillis: millis(1),
  samples: 100,
  concurrency: 1,
  machineBusy: 0.2,
  clients: "placed",
  places: collect(results),
  notes: [],
  ...changes,
});

describe("percentiles", () => {
  it("are those of the times, by nearest rank, and never beyond the extremes", () => {
    const results = Array.from({ length: 100 }, (_, index): [ProbeKind, ProbeResult] => ["warm", resultOf(index + 1)]);
    expect(collect(results)[0]?.series.warm).toMatchObject({
      count: 100,
      timeToFirstByte: { min: 1, p50: 50, p90: 90, p99: 99, max: 100, mean: 50.5 },
    });
    expect(collect([["warm", resultOf(7)]])[0]?.series.warm?.timeToFirstByte).toMatchObject({ p50: 7, p99: 7 });
  });

  it("are absent where there was no response", () => {
    expect(collect([["cold", failed]])[0]?.series.cold).toMatchObject({ count: 0, errors: 1 });
    expect(collect([["cold", failed]])[0]?.series.cold).not.toHaveProperty("timeToFirstByte");
  });
});

describe("a place's report", () => {
  it("separates the kinds and counts no probe of round 0", () => {
    const collector = new Collector([{ name: "JP" }, { name: "DE" }]);
    collector.add(probe("warm", 0, 0), resultOf(999));
    collector.add(probe("warm", 0), resultOf(5));
    collector.add(probe("direct", 1), resultOf(50));
    const [first, second] = collector.reports();
    expect(first?.series.warm).toMatchObject({ count: 1, timeToFirstByte: { max: 5 } });
    expect(first?.series).not.toHaveProperty("direct");
    expect(second?.series.direct?.count).toBe(1);
  });

  it("names the region that responded most often through the CDN, whatever the origin calls itself", () => {
    const results: [ProbeKind, ProbeResult][] = [
      ["warm", resultOf(1, { region: "apac" })],
      ["cold", resultOf(1, { region: "apac" })],
      ["warm", resultOf(1, { region: "oc" })],
      ["direct", resultOf(1, { region: "me" })],
      ["direct", resultOf(1, { region: "me" })],
      ["direct", resultOf(1, { region: "me" })],
    ];
    expect(collect(results)[0]).toMatchObject({ region: "apac", series: { warm: { regions: { apac: 1, oc: 1 } } } });
  });

  it("gives the median of each tier's part", () => {
    const parts = [1, 2, 90].map((origin): [ProbeKind, ProbeResult] => [
      "cold",
      resultOf(100, { timings: { origin } }),
    ]);
    expect(collect(parts)[0]?.series.cold?.serverTimingP50.origin).toBeCloseTo(2, 2);
  });

  it("gives the shard no time if the edge responded alone, and no part of the origin's own responses", () => {
    const [place] = collect([
      ["warm", resultOf(5, { timings: { edge: 1 } })],
      ["first", resultOf(9, { timings: { edge: 1, shard: 3 } })],
      ["direct", resultOf(90, { timings: {} })],
    ]);
    const kinds = ["warm", "first", "direct"] as const;
    expect(kinds.map((kind) => place?.series[kind]?.serverTimingP50.shard)).toEqual([0, 3, undefined]);
  });
});

describe("notes", () => {
  it("are empty if every series is what its name implies", () => {
    expect(
      notesOn(
        reportOf([
          ["cold", resultOf(9, miss)],
          ["warm", resultOf(1, hit)],
          ["direct", resultOf(5)],
        ]),
      ),
    ).toEqual([]);
  });

  it.each<[string, [ProbeKind, ProbeResult][], Partial<LatencyReport>, string]>([
    ["a cold probe that was a hit", [["cold", resultOf(1, hit)]], {}, "1 of 1 cold probes were served from a cache"],
    [
      "a cold probe that was revalidated",
      [["cold", resultOf(1, { outcome: { kind: "revalidated", tier: "shard" } })]],
      {},
      "1 of 1 cold",
    ],
    ["a warm probe that was a miss", [["warm", resultOf(1, miss)]], {}, "1 of 1 warm responses were not hits"],
    ["a warm probe that bypassed", [["warm", resultOf(1, { outcome: { kind: "bypass" } })]], {}, "bypassed the cache"],
    ["responses without Cache-Status", [["warm", resultOf(1)]], {}, "no Cache-Status"],
    ["failures, with the first reason", [["cold", failed]], {}, "1 of 1 cold probes failed (connection refused)"],
    [
      "an origin that is down",
      [["cold", { kind: "failed", reason: "status 502", status: 502 }]],
      {},
      "meridian doctor",
    ],
    ["a missing comparison", [], { directUrl: undefined } as never, "--direct"],
    ["a deployment that places nobody", [], { clients: "here" }, "from this machine"],
    ["few samples", [], { samples: 99 }, "p99 is the slowest"],
  ])("name %s", (_name, results, changes, words) => {
    expect(notesOn(reportOf(results, changes)).join("\n")).toContain(words);
  });

  it.each([
    [400, resultOf(1, hit), true],
    [301, resultOf(1, hit), true],
    [502, resultOf(1, hit), false],
    [400, failed, false],
  ])("blame meridian-probe only if it alone explains the cold probes' %i", (status, warm, expected) => {
    const cold = { kind: "failed", reason: `status ${status}`, status } as const;
    expect(
      notesOn(
        reportOf([
          ["cold", cold],
          ["warm", warm],
        ]),
      )
        .join()
        .includes("meridian-probe"),
    ).toBe(expected);
  });
});

it("distinguishes complete, partial and failed measurements", () => {
  expect(completeness(collect([["cold", resultOf(1)]]))).toBe("all");
  expect(
    completeness(
      collect([
        ["cold", resultOf(1)],
        ["warm", failed],
      ]),
    ),
  ).toBe("some");
  expect(completeness(collect([["cold", failed]]))).toBe("none");
});

it("counts a response from the shield's cache as a miss, but does not take it for a cold one", () => {
  const fromShield = resultOf(1, { outcome: { kind: "hit", tier: "shield", stale: false } });
  const report = reportOf([
    ["cold", fromShield],
    ["warm", fromShield],
    ["warm", resultOf(1, hit)],
  ]);
  const series = report.places[0]?.series.warm;
  expect(series && [hitShare(series), formatSources(series)]).toEqual([0.5, "region 1, shield 1 (miss)"]);
  expect(notesOn(report).join()).toContain("1 of 1 cold probes were served from a cache");
});

it("counts stale hits as hits, and omits responses without Cache-Status", () => {
  const stale: Partial<Observation> = { outcome: { kind: "hit", tier: "edge", stale: true } };
  const series = collect([
    ["warm", resultOf(1, hit)],
    ["warm", resultOf(1, stale)],
    ["warm", resultOf(1, miss)],
    ["warm", resultOf(1)],
  ])[0]?.series.warm;
  expect(series && hitShare(series)).toBeCloseTo(2 / 3);
});
