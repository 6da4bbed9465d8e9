// The headline of a latency report, in the terminal and on its page: how long a visitor waits, with and without
// Meridian. It compares the `first` series with the origin, because a page is a visit's first request. The `warm`
// series is the best case, and is used only if there is no `first`. Every place that is slower with Meridian is named,
// because a median would hide it. For page views, it compares `warm`: a later visitor.

import { millis } from "../../config/runtime/units.ts";
import { type LatencyReport, type PlaceReport, timesOf } from "./report.ts";
import { formatMillis, middleOf } from "./text.ts";

const SUBJECTS = { first: "A visit's first request", warm: "A repeated request" } as const;
type ComparedKind = keyof typeof SUBJECTS;

const formatTime = (time: number): string => `${formatMillis(millis(time))} ms`;

/** The report's result in sentences; none if no request of the compared series succeeded. */
export function headlineOf(report: LatencyReport): string[] {
  const kind = report.places.some(({ series }) => series.first) ? "first" : "warm";
  const measured = report.places.filter(({ series }) => timesOf(series[kind]));
  const compared = measured.filter(({ series }) => timesOf(series.direct));
  // The medians with and without Meridian must cover the same places, so those with both times are preferred.
  const places = compared.length > 0 ? compared : measured;
  const [wait, direct, warm, cold] = ([kind, "direct", "warm", "cold"] as const).map((one) =>
    middleOf({ ...report, places }, one),
  );
  if (wait === undefined) return [];

  const against = direct === undefined ? "" : `, against ${formatTime(direct)} without Meridian`;
  const subject = report.page ? "A later visitor's page view" : SUBJECTS[kind];
  const sentences = [`${subject} takes ${formatTime(wait)}${against}.`];
  if (report.page && cold !== undefined) sentences.push(`A region's first visitor waits ${formatTime(cold)}.`);
  if (kind === "first" && warm !== undefined) sentences.push(`Later requests take ${formatTime(warm)} each.`);
  if (places.length > 1) sentences.push("Each time is the median over the places.");
  const slower = compared.flatMap((place) => lossOf(place, kind) ?? []);
  if (slower.length > 0) sentences.push(`Slower with Meridian: ${slower.join(", ")}.`);
  return sentences;
}

/**
 * Formats a place that is slower with Meridian: `Brazil (128 against 112 ms)`. Undefined unless the rounded times show
 * that.
 */
function lossOf({ name, series }: PlaceReport, kind: ComparedKind): string | undefined {
  const [wait, direct] = [series[kind], series.direct].map((one) => formatMillis(timesOf(one)?.p50));
  return Number(wait) > Number(direct) ? `${name} (${wait} against ${direct} ms)` : undefined;
}
