// The state of the Requests view: its filters, whether it listens, and its rows. It shows the latest requests and adds new
// ones as they happen, unless the filters ask for a search of the past. `stream.browser.ts` does both.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { matchesFilter } from "../../config/runtime/metrics/tail.ts";
import { PERIOD_FORMS, readPathFilter, readPeriod } from "../client/past-filters.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import { instantOf, type PageProblem, type PageResult, type PageTailEvent } from "./model.ts";
import type { Responses } from "./responses.ts";

/** A request from the stream, or from the past. Only the latter says more about its copy and its client. */
export type PageTailRequest = Omit<Extract<PageTailEvent, { kind: "request" }>, "kind"> &
  Partial<Responses["pastRequests"]["requests"][number]>;

/** The fields of the form, as in the query of `GET /v1/requests`. An empty one matches every request. */
export const NO_FILTERS = {
  ...{ status: "", outcome: "", host: "", path: "", region: "" },
  ...{ since: "", until: "", id: "", groupBy: "" },
};

export type TailFilters = Readonly<typeof NO_FILTERS>;

/** Whether the filters ask for a search of the past, instead of the latest requests. */
export const isSearch = ({ since, until, id, groupBy }: TailFilters): boolean => since + until + id + groupBy !== "";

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
  /** The result of the search with these filters. */
  readonly past?: PageResult<Responses["pastRequests"]>;
}

export const EMPTY_TAIL: TailState = {
  filters: NO_FILTERS,
  stream: { kind: "paused" },
  silent: [],
  requests: [],
  omitted: 0,
  wasSuspended: false,
};

/**
 * Converts what the user typed to the API's spelling: `404, 5XX` to `404,5xx`, `products/*` to `/products/`, and a pasted
 * URL to its host and path.
 */
export function filtersFrom(typed: (name: keyof TailFilters) => string): TailFilters {
  const text = (name: keyof TailFilters): string => typed(name).trim();
  const list = (name: keyof TailFilters): string =>
    text(name)
      .toLowerCase()
      .split(/[\s,]+/)
      .filter(Boolean)
      .join(",");
  const { host = list("host"), path } = readPathFilter(text("path"));
  return {
    ...{ status: list("status"), outcome: list("outcome"), host, path, region: list("region") },
    ...{ since: text("since"), until: text("until"), id: list("id"), groupBy: list("groupBy") },
  };
}

/** Refuses an unreadable time, and a pattern as the path, which the API would take literally. */
export function filterProblem({ path, since, until }: TailFilters): PageProblem | undefined {
  const refused = (title: string): PageProblem => ({ status: 400, title, errors: [] });
  if (path.includes("*"))
    return refused("Path prefix takes the beginning of a path, such as /products/, and no pattern");
  return typeof readPeriod({ since, until }, "local", 0) === "string"
    ? refused(`Since and Until take ${PERIOD_FORMS}`)
    : undefined;
}

/** The state with `filters`. The rows that match them stay. */
export function withFilters(tail: TailState, filters: TailFilters): TailState {
  if ((Object.keys(filters) as (keyof TailFilters)[]).every((name) => filters[name] === tail.filters[name]))
    return tail;
  const [status, outcome, host, regions] = [filters.status, filters.outcome, filters.host, filters.region].map(
    (text) => (text === "" ? undefined : text.split(",")),
  );
  const matches = (request: PageTailRequest): boolean =>
    matchesFilter({ status, outcome, host, path: filters.path }, request) &&
    regions?.includes(request.region) !== false;
  return { ...EMPTY_TAIL, filters, requests: tail.requests.filter(matches) };
}

/** The state after a search. While the view is live, the requests that were found join its rows. */
export function withPast(tail: TailState, past: PageResult<Responses["pastRequests"]>): TailState {
  const found = past.kind === "value" && !isSearch(tail.filters) ? past.value.requests : [];
  return { ...tail, past, requests: latest([...found, ...tail.requests]) };
}

/**
 * One page of a search, and the instant before which the next page begins. A list that was cut may lack some requests
 * of its oldest millisecond, so that whole millisecond is left to the next page, unless it fills this one.
 */
export function pageOf(found: Responses["pastRequests"]): {
  page: Responses["pastRequests"];
  olderThan?: string | undefined;
} {
  const oldest = found.requests.at(-1);
  if (!found.hasMore || oldest === undefined) return { page: found };
  const newer = found.requests.filter(({ at }) => at !== oldest.at);
  const requests = newer.length > 0 ? newer : found.requests;
  return { page: { ...found, requests }, olderThan: requests.at(-1)?.at };
}

/** The row of the request `id`, if a list has it. A search's row wins, because it says more. */
export const rowOf = ({ requests, past }: TailState, id: string | undefined): PageTailRequest | undefined =>
  [...requests, ...(past?.kind === "value" ? past.value.requests : [])].findLast(({ requestId }) => requestId === id);

/** What a row says about its request, in the form of the API's details. */
export const tracedFromRow = (row: PageTailRequest): Responses["request"] => {
  const { requestId, method, host, path, route, region, at, status, outcome, cause, tookMillis } = row;
  const response = {
    region,
    tier: "edge" as const,
    at,
    status,
    outcome,
    cause,
    cacheStatus: [],
    timingsMillis: { total: tookMillis },
  };
  return { requestId, method, url: `${host}${path}`, route, responses: [response] };
};

/** A write whose client left has two rows. */
export const rowKeyOf = ({ requestId, status }: PageTailRequest): string => `${requestId} ${status}`;

/** The newest requests, each once. Of two rows for one request, the later in `requests` is kept. */
const latest = (requests: readonly PageTailRequest[]): PageTailRequest[] =>
  [...new Map(requests.map((request) => [rowKeyOf(request), request])).values()]
    .sort((a, b) => instantOf(b.at) - instantOf(a.at))
    .slice(0, DASHBOARD_LIMITS.dashboardTailRequests);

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
  return { ...tail, stream, silent, omitted, requests: latest([...added, ...tail.requests]) };
}
