// The race's tables for one phase: each contestant's figures, and their ratios to those of nginx.

import { quantile } from "../../../control-plane/latency/compare/quantiles.ts";
import { RESPONDERS, type View } from "./browser.node.ts";
import type { Origin } from "./site.node.ts";

/** One contestant's phase. The origin's load and the processor time include the prefetch, and the uncounted views. */
export interface Played {
  readonly views: readonly View[];
  readonly counted: readonly View[];
  readonly origin: Origin["load"];
  readonly cpuMicros: Readonly<Record<string, number>>;
}

/** The mean, the median and the p95. */
export function figuresOf({ counted }: Played, time: "tripMillis" | "clockMillis"): number[] {
  const times = counted.map((view) => view[time]).sort((one, other) => one - other);
  return [times.reduce((sum, one) => sum + one, 0) / times.length, quantile(times, 0.5), quantile(times, 0.95)];
}

const rounded = (figures: readonly number[]): string => figures.map(Math.round).join(" / ");

function rowOf(played: Played) {
  const verdicts = played.views.flatMap((view) => view.verdicts);
  const responders = played.counted.flatMap((view) => view.responders);
  const shares = RESPONDERS.map((tier) => (100 * responders.filter((one) => one === tier).length) / responders.length);
  return {
    "trips alone": rounded(figuresOf(played, "tripMillis")),
    "processor ms a request": Object.entries(played.cpuMicros)
      .map(([program, micros]) => `${program} ${(micros / 1_000 / verdicts.length).toFixed(1)}`)
      .join(", "),
    "by the clock": rounded(figuresOf(played, "clockMillis")),
    [`${RESPONDERS.join(" / ")}, %`]: rounded(shares),
    "origin requests": `${played.origin.requests} of ${verdicts.length}`,
    "error statuses": verdicts.filter((verdict) => verdict === "error").length,
    "wrong bodies": verdicts.filter((verdict) => verdict === "wrong").length,
  };
}

/** Prints a phase's tables. Returns how many responses were not right. */
export function printPhase(title: string, results: ReadonlyMap<string, Played>): number {
  const table = (row: (played: Played) => object): void =>
    console.table(Object.fromEntries([...results].map(([name, played]) => [name, row(played)])));
  const compared = (played: Played): number[] => [...figuresOf(played, "clockMillis"), played.origin.requests];
  const rivals = [...results].filter(([name]) => name.startsWith("nginx"));
  console.log(`\n${title}:`);
  table(rowOf);
  console.log("Ratios by the clock, as mean / median / p95 / origin requests:");
  table((played) => {
    const ratiosTo = (rival: Played): string[] =>
      compared(rival).map((theirs, at) => (theirs === 0 ? "-" : ((compared(played)[at] ?? 0) / theirs).toFixed(2)));
    return Object.fromEntries(rivals.map(([name, rival]) => [`to ${name}`, ratiosTo(rival).join(" / ")]));
  });
  const verdicts = [...results.values()].flatMap(({ views }) => views.flatMap((view) => view.verdicts));
  return verdicts.filter((verdict) => verdict !== "right").length;
}
