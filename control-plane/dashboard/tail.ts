// The state of the live tail, which shows requests as they happen: its filters, whether it listens, and the latest
// requests. `api-client.browser.ts` reads the stream.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import type { PageProblem, PageTailEvent } from "./model.ts";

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

export const EMPTY_TAIL: TailState = {
  filters: { status: "", outcome: "", host: "", path: "", region: "" },
  stream: { kind: "paused" },
  silent: [],
  requests: [],
  omitted: 0,
  wasSuspended: false,
};

/** The state after `events`, which come oldest first. Only the latest requests are kept. */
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
  const requests = [...added, ...tail.requests].slice(0, DASHBOARD_LIMITS.dashboardTailRequests);
  return { ...tail, stream, silent, omitted, requests };
}
