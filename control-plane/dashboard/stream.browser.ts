// Keeps the live tail's stream in step with the page's state. Nothing else starts or stops it: it runs while the
// Requests view is open, not paused and not idle, with the filters in the address. Each start also searches the past,
// and for a period, an id or a grouping it does nothing else.

import { PAST_ROWS } from "../../config/runtime/metrics/past-requests.ts";
import type { PastRequestsQuery } from "../api/observe/past-requests.ts";
import { readPeriod } from "../client/past-filters.ts";
import { searchPast } from "../client/past-search.ts";
import { queryOf } from "./api-client.browser.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";
import { isRefusal } from "./model.ts";
import type { PageSession } from "./session.browser.ts";
import type { PageState } from "./state.ts";
import { filterProblem, isSearch, type TailFilters, type TailState } from "./tail.ts";

/** When a live view searches again, because the requests from just before it opened were still on their way. */
const SEARCH_AGAIN_MILLIS = [4_000, 40_000];

export interface LiveStream {
  /** Starts, replaces or stops the stream, if the state demands it. */
  follow(): void;
  /** Starts a stream again that has failed, unless the API refused it and would do so again. */
  renew(): void;
  /** Like `renew`, but also repeats a search. */
  repeat(): void;
}

export function liveStream({ api, signal, state, dispatch }: PageSession): LiveStream {
  let own = new AbortController();
  let followed: Wish | undefined;
  const set = (stream: TailState["stream"]) => dispatch({ kind: "tail-stream", stream });
  signal.addEventListener("abort", () => own.abort());

  async function start(): Promise<void> {
    own.abort();
    own = new AbortController();
    const { signal: stopped } = own;
    followed = wishOf(state());
    if (signal.aborted) return;
    const { address, tail } = state();
    // A page that is loaded while paused still shows the latest requests.
    if (followed === "paused" && address.view === "requests" && tail.past === undefined)
      void search(tail.filters, stopped);
    if (typeof followed === "string") return set({ kind: followed });
    const filters = followed;
    const invalid = filterProblem(filters);
    if (invalid !== undefined) return set({ kind: "failed", problem: invalid });
    void search(filters, stopped);
    if (isSearch(filters)) return set({ kind: "paused" });
    for (const delay of SEARCH_AGAIN_MILLIS) setTimeout(() => search(filters, stopped), delay);
    const onBreak = () => set({ kind: "connecting" });
    onBreak();
    const problem = await api.tail(filters, stopped, {
      onEvents: (events) => stopped.aborted || dispatch({ kind: "tail-events", events }),
      onBreak,
    });
    if (problem && !stopped.aborted) set({ kind: "failed", problem });
  }

  async function search(filters: TailFilters, stopped: AbortSignal): Promise<void> {
    const period = readPeriod(filters, "local", Date.now());
    if (typeof period === "string") return;
    const call = async (query: PastRequestsQuery) => {
      const past = stopped.aborted ? undefined : await api.call("pastRequests", `requests?${queryOf(query)}`);
      if (past?.kind === "problem" && !stopped.aborted) dispatch({ kind: "searched", past });
      return past?.kind === "value" ? past.value : undefined;
    };
    const { dashboardPastRequests, dashboardTailRequests } = DASHBOARD_LIMITS;
    const limit = filters.groupBy ? PAST_ROWS : isSearch(filters) ? dashboardPastRequests : dashboardTailRequests;
    const value = await searchPast({ ...filters, ...period }, limit, call, () => undefined);
    if (value && !stopped.aborted) dispatch({ kind: "searched", past: { kind: "value", value } });
  }

  function renew(): void {
    const { stream } = state().tail;
    if (stream.kind === "failed" && (!isRefusal(stream.problem) || stream.problem.status === 429)) void start();
  }

  return {
    follow() {
      if (wishOf(state()) !== followed) void start();
    },
    renew,
    repeat: () => (isSearch(state().tail.filters) && state().tail.past ? void start() : renew()),
  };
}

/** The filters to listen with, or why the page does not listen. Equal filters are the same object (`withFilters`). */
type Wish = TailState["filters"] | "paused" | "suspended";

function wishOf({ address, isPaused, refreshMode, tail }: PageState): Wish {
  if (address.view === "requests" && isSearch(tail.filters)) return tail.filters;
  if (address.view !== "requests" || isPaused) return "paused";
  return refreshMode.kind === "idle" ? "suspended" : tail.filters;
}
