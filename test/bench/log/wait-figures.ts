// The figures of the visitors' waits, by kind of request and for page views. Only counted steps enter them, and a row
// without any has no figures. A request without a response is left out here, and fails the run as a wrong response.

import { quantile } from "../../../control-plane/latency/compare/quantiles.ts";
import type { Waits } from "./browsers.node.ts";
import { isPageView, KINDS, type Step } from "./traffic.ts";

/** A request counts as slower than without a CDN if it waits more than this much longer. */
export const NOTICED_MILLIS = 20;

/** The rows of the table, in order. */
export const ROWS = [...KINDS, "all requests", "page view"] as const;
export type Row = (typeof ROWS)[number];

/** Times are in milliseconds. */
export interface Figures {
  readonly count: number;
  readonly median: number;
  readonly p95: number;
  readonly mean: number;
  /** From 0 to 1. */
  readonly slowerShare: number;
}

/** One row's figures for `waits`, where `direct` has the waits without a CDN; undefined if the row is empty. */
export function figuresOf(row: Row, steps: readonly Step[], waits: Waits, direct: Waits): Figures | undefined {
  const counted = steps.filter(({ isCounted }) => isCounted);
  const without = timesOf(row, counted, direct);
  const completed = timesOf(row, counted, waits).flatMap((millis, index) =>
    millis === undefined ? [] : [{ millis, isSlower: millis > (without[index] ?? millis) + NOTICED_MILLIS }],
  );
  const count = completed.length;
  if (count === 0) return undefined;
  const sorted = completed.map(({ millis }) => millis).sort((one, other) => one - other);
  return {
    count,
    median: quantile(sorted, 0.5),
    p95: quantile(sorted, 0.95),
    mean: sorted.reduce((sum, millis) => sum + millis) / count,
    slowerShare: completed.filter(({ isSlower }) => isSlower).length / count,
  };
}

function timesOf(row: Row, steps: readonly Step[], { ofRequest, ofStep }: Waits): (number | undefined)[] {
  if (row === "page view") return steps.filter(isPageView).map((step) => ofStep.get(step));
  const has = (kind: Row): boolean => row === kind || row === "all requests";
  return steps
    .flatMap(({ kind, request, files }) => [...(has(kind) ? [request] : []), ...(has("file") ? files : [])])
    .map((request) => ofRequest.get(request));
}
