// The state of the live tail, which shows requests as they happen: its filters, whether it listens, and the latest
// requests. `stream.browser.ts` starts and stops the stream.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import { instantOf, type PageProblem, type PageTailEvent } from "./model.ts";

export type PageTailRequest = Extract<PageTailEvent, { kind: "request" }>;

/** The filters of the live tail, as in the query of `GET /v1/tail`. An empty one matches every request. */
export interface TailFilters {
  readonly status: string;
  readonly outcome: string;
  readonly host: string;
  readonly path: string;
  readonly region: string;
}

export interface TailState {
  readonly filters: TailFilters;
  /**
   * The state of the stream. `paused`: the user stopped it. `suspended`: it stopped because the page is idle, and
   * resumes when the user returns.
   */
  readonly stream:
    | { readonly kind: "paused" | "suspended" | "connecting" | "listening" }
    | { readonly kind: "failed"; readonly problem: PageProblem };
  /** Regions whose meters do not respond, so that their requests are missing. */
  readonly silent: readonly RegionId[];
  /** The latest requests, newest first. */
  readonly requests: readonly PageTailRequest[];
  /** Matching requests that are not shown because there were too many. */
  readonly omitted: number;
  /**
   * Whether the stream was ever suspended by an idle page. The list then has a gap that the user may not have noticed.
   */
  readonly wasSuspended: boolean;
}

export const NO_FILTERS: TailFilters = { status: "", outcome: "", host: "", path: "", region: "" };

export const EMPTY_TAIL: TailState = {
  filters: NO_FILTERS,
  stream: { kind: "paused" },
  silent: [],
  requests: [],
  omitted: 0,
  wasSuspended: false,
};

/** Converts what the user typed to the API's spelling: `404, 5XX` to `404,5xx`, and `products/*` to `/products/`. */
export function filtersFrom(typed: (name: keyof TailFilters) => string): TailFilters {
  const list = (name: keyof TailFilters) =>
    typed(name)
      .toLowerCase()
      .split(/[\s,]+/)
      .filter(Boolean)
      .join(",");
  const path = typed("path")
    .trim()
    .replace(/\*+$/, "")
    .replace(/^(?=[^/])/, "/");
  return { status: list("status"), outcome: list("outcome"), host: list("host"), path, region: list("region") };
}

/** Refuses a pattern as the path, which the API would take literally, so that it would match nothing. */
export const filterProblem = ({ path }: TailFilters): PageProblem | undefined =>
  path.includes("*")
    ? {
        status: 400,
        title: "Path prefix takes the beginning of a path, such as /products/, and no pattern",
        errors: [],
      }
    : undefined;

/** The state with `filters`. Other filters empty the list, whose rows may not match them. */
export const withFilters = (tail: TailState, filters: TailFilters): TailState =>
  (Object.keys(filters) as (keyof TailFilters)[]).every((name) => filters[name] === tail.filters[name])
    ? tail
    : { ...EMPTY_TAIL, filters };

/** The state after `events`, which come oldest first for each region. Only the latest requests are kept. */
export function withEvents(tail: TailState, events: readonly PageTailEvent[]): TailState {
  let { stream, silent, omitted } = tail;
  const added: PageTailRequest[] = [];
  for (const event of events) {
    switch (event.kind) {
      case "listening":
        stream = { kind: "listening" };
        silent = event.silent;
        break;
      case "request":
        added.unshift(event);
        break;
      case "omitted":
        omitted += event.omitted;
        break;
      case "region":
        silent = silent.filter((region) => region !== event.region);
        if (event.state === "silent") silent = [...silent, event.region];
        break;
      case "quiet":
      case "ended":
        break;
    }
  }
  const requests = [...added, ...tail.requests]
    .sort((a, b) => instantOf(b.at) - instantOf(a.at))
    .slice(0, DASHBOARD_LIMITS.dashboardTailRequests);
  return { ...tail, stream, silent, omitted, requests };
}
