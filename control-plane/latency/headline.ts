// The headline of a latency report, in the terminal and on its page: how long a visitor waits, with and without
// Meridian. A visit's first request pays for TCP and TLS on both sides, and its later pages on neither. Both use the
// `first` series, because a page follows a pause. The `warm` series stands in if there is no `first`, and for page views.
// Every place that is slower with Meridian is named, because a median would hide it.

import { millis } from "../../config/runtime/units.ts";
import { type LatencyReport, type PlaceReport, timesOf } from "./report.ts";
import { formatMillis, median, middleOf } from "./text.ts";

type ComparedKind = "first" | "warm" | "direct";
/** A place's time for one kind of series; undefined if it is unknown. */
type TimeOf = (place: PlaceReport, kind: ComparedKind) => number | undefined;

const formatTime = (time: number): string => formatMillis(millis(time));

/** The report's result in sentences; none if no request of the compared series succeeded. */
export function headlineOf(report: LatencyReport): string[] {
  const kind = report.places.some(({ series }) => series.first) ? "first" : "warm";
  const measured = report.places.filter(({ series }) => timesOf(series[kind]));
  const compared = measured.filter(({ series }) => timesOf(series.direct));
  // The medians with and without Meridian must cover the same places, so those with both times are preferred.
  const places = compared.length > 0 ? compared : measured;
  if (places.length === 0) return [];

  const later: TimeOf = ({ series }, one) => timesOf(series[one])?.p50;
  const opening: TimeOf = (place, one) => (later(place, one) ?? Number.NaN) + handshakesOf(report, place, one);
  const rows: [subject: string, requests: string, timeOf: TimeOf][] = report.page
    ? [["A later visitor's page view", "page views", later]]
    : [[kind === "first" ? "A later page" : "A repeated request", "later pages", later]];
  const sides: ComparedKind[] = compared.length > 0 ? [kind, "direct"] : [kind];
  if (!report.page && places.every((place) => sides.every((side) => Number.isFinite(opening(place, side)))))
    rows.unshift(["A visit's first request, with TCP and TLS,", "first requests", opening]);

  const sentences = rows.map(([subject, , timeOf]) => {
    const [wait, direct] = sides.map((side) =>
      formatTime(median(places.flatMap((place) => timeOf(place, side) ?? [])) ?? 0),
    );
    return `${subject} takes ${wait} ms${direct === undefined ? "" : `, against ${direct} ms without Meridian`}.`;
  });
  const [warm, cold] = (["warm", "cold"] as const).map((one) => middleOf({ ...report, places }, one));
  if (report.page && cold !== undefined) sentences.push(`A region's first visitor waits ${formatTime(cold)} ms.`);
  if (kind === "first" && warm !== undefined) sentences.push(`A page's files take ${formatTime(warm)} ms each.`);
  if (places.length > 1) sentences.push("Each time is the median over the places.");
  for (const [, requests, timeOf] of rows) {
    const slower = compared.flatMap((place) => {
      const [wait, direct] = sides.map((side) => formatTime(timeOf(place, side) ?? 0));
      return Number(wait) > Number(direct)
        ? `${place.name} (${wait} against ${direct} ms, ${whySlower(place, kind)})`
        : [];
    });
    if (slower.length > 0) sentences.push(`Slower with Meridian: ${requests} in ${slower.join(", ")}.`);
  }
  return sentences;
}

/** The time of TCP and TLS on one side. NaN if it is unknown, or if only one side has TLS. */
function handshakesOf(report: LatencyReport, { series }: PlaceReport, kind: ComparedKind): number {
  const { url, directUrl = url, clients } = report;
  const phases = kind === "direct" ? report.newDirectConnection : report.newConnection;
  const isComparable = clients === "here" && new URL(url).protocol === new URL(directUrl).protocol;
  return series[kind]?.handshakesP50 ?? (isComparable && phases ? (phases.tcp ?? 0) + (phases.tls ?? 0) : Number.NaN);
}

function whySlower({ series, region }: PlaceReport, kind: ComparedKind): string {
  const { edge = 0, confirmed = 0, region: fromRegion = 0 } = series[kind]?.hitsFrom ?? {};
  if (confirmed + fromRegion > edge) return `because each goes to the region ${region}`;
  return edge > 0 ? "because the origin is as near as the edge" : "because misses take a detour";
}
