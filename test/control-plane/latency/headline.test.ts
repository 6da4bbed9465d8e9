// The headline of a latency report never flatters: it compares what a visitor waits for, and names the losses.

import { expect, test } from "vitest";
import { headlineOf } from "../../../control-plane/latency/headline.ts";
import type { PlaceReport } from "../../../control-plane/latency/report.ts";
import { reportOf, seriesOf } from "./report-of.ts";

const { timeToFirstByte: _, ...FAILED } = { ...seriesOf(0), count: 0, errors: 30 };
const place = (name: string, first: number | undefined, direct: number): PlaceReport => ({
  name,
  series: { warm: seriesOf(7), first: first === undefined ? FAILED : seriesOf(first), direct: seriesOf(direct) },
});
const headlineFor = (...places: PlaceReport[]): string[] => headlineOf(reportOf({}, { places }));

test("a slower place is named, although the median place gains", () => {
  expect(headlineFor(place("Japan", 20, 170), place("Brazil", 128, 112), place("Germany", 15, 90))).toEqual([
    "A later page takes 20.0 ms, against 112 ms without Meridian.",
    "A page's files take 7.0 ms each.",
    "Each time is the median over the places.",
    "Slower with Meridian: later pages in Brazil (128 against 112 ms, because misses take a detour).",
  ]);
});

test("times that are printed alike are no loss", () => {
  expect(headlineFor(place("Brazil", 112.3, 112.1)).join()).not.toContain("Slower");
});

test("a place whose first requests failed does not raise the direct time", () => {
  expect(headlineFor(place("Japan", undefined, 900), place("Brazil", 128, 112))[0]).toContain("against 112 ms");
});

test("warm requests stand in for first ones that were not sent, but not for those that failed", () => {
  expect(headlineOf(reportOf({ warm: 7 }))).toEqual(["A repeated request takes 7.0 ms."]);
  expect(headlineFor(place("Japan", undefined, 170))).toEqual([]);
});

test("a visit's first request pays for handshakes on both sides, so only later pages can lose", () => {
  const first = { ...seriesOf(128), handshakesP50: 12, hitsFrom: { edge: 0, confirmed: 30, region: 0 } };
  const series = { first, direct: { ...seriesOf(112), handshakesP50: 218 } };
  expect(headlineFor({ name: "Brazil", region: "enam", series })).toEqual([
    "A visit's first request, with TCP and TLS, takes 140 ms, against 330 ms without Meridian.",
    "A later page takes 128 ms, against 112 ms without Meridian.",
    "Slower with Meridian: later pages in Brazil (128 against 112 ms, because each goes to the region enam).",
  ]);
});

test.each([
  ["https://origin.test/", "A visit's first request, with TCP and TLS, takes 30.0 ms, against 290 ms"],
  ["http://origin.test/", "A later page takes 20.0 ms"],
])("a deployment's new connections are compared with those to %s only under one scheme", (directUrl, start) => {
  const connections = { newConnection: { tcp: 4, tls: 6 }, newDirectConnection: { tcp: 90, tls: 100 } };
  const own = { url: "https://www.test/", directUrl, clients: "here", places: [place("here", 20, 100)] };
  expect(headlineOf(reportOf({}, { ...own, ...connections }))[0]).toContain(start);
});
