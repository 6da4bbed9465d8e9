// Keeps the live tail's stream in step with the page's state. Nothing else starts or stops it: it runs while the
// Requests view is open, not paused and not idle, with the filters in the address.

import { isRefusal } from "./model.ts";
import type { PageSession } from "./session.browser.ts";
import type { PageState } from "./state.ts";
import { filterProblem, type TailState } from "./tail.ts";

export interface LiveStream {
  /** Starts, replaces or stops the stream, if the state demands it. */
  follow(): void;
  /** Starts a stream again that has failed, unless the API refused it and would do so again. */
  renew(): void;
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
    if (typeof followed === "string") return set({ kind: followed });
    const onBreak = () => set({ kind: "connecting" });
    onBreak();
    const problem =
      filterProblem(followed) ??
      (await api.tail(followed, stopped, {
        onEvents: (events) => stopped.aborted || dispatch({ kind: "tail-events", events }),
        onBreak,
      }));
    if (problem && !stopped.aborted) set({ kind: "failed", problem });
  }

  return {
    follow() {
      if (wishOf(state()) !== followed) void start();
    },
    renew() {
      const { stream } = state().tail;
      if (stream.kind === "failed" && (!isRefusal(stream.problem) || stream.problem.status === 429)) void start();
    },
  };
}

/** The filters to listen with, or why the page does not listen. Equal filters are the same object (`withFilters`). */
type Wish = TailState["filters"] | "paused" | "suspended";

function wishOf({ address, isPaused, refreshMode, tail }: PageState): Wish {
  if (address.view !== "requests" || isPaused) return "paused";
  return refreshMode.kind === "idle" ? "suspended" : tail.filters;
}
