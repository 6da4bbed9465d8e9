// The live tail as a value: its filters, whether it listens, and the latest requests. `api-client.browser.ts` reads
// the stream.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import type { PageProblem, PageTailEvent } from "./model.ts";

export type PageTailRequest = Extract<PageTailEvent, { kind: "request" }>;

/** As in the query of `GET /v1/tail`; an empty one matches every request. */
export interface TailFilters {
  readonly status: string;
  readonly outcome: string;
  readonly host: string;
  readonly path: string;
  readonly region: string;
}

export interface TailState {
  readonly filters: TailFilters;
  /** `paused`: by the user. `suspended`: by an idle page, until the next touch. */
  readonly stream:
    | { readonly kind: "paused" | "suspended" | "connecting" | "listening" }
    | { readonly kind: "failed"; readonly problem: PageProblem };
  /** Regions that do not respond to the stream at the moment. */
  readonly silent: readonly RegionId[];
  /** Newest first. */
  readonly requests: readonly PageTailRequest[];
  /** Matching requests that are not shown because there were too many. */
  readonly omitted: number;
  /** The list has a gap that the user did not request, and may not have seen in a hidden tab. */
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

/** The state after `events`, oldest first. Only the latest requests are kept. */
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
