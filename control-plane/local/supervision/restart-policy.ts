// The restart policy for processes of the local run: a process that exits by itself is restarted after a pause that
// doubles, and has failed after a few losses in a row. Running for long enough resets the count. A process that its
// user stopped stays stopped. Pure: state, event and time; supervised.node.ts starts, stops and waits. **Decided: a
// lost process is restarted**, as by any service supervisor. To keep a region down, stop it (`meridian region stop`).

import { type Millis, millis } from "../../../config/runtime/units.ts";

/**
 * The pause before a lost process is restarted. It doubles with each loss in a row, up to `RESTART_PAUSE_MAX_MILLIS`.
 */
export const RESTART_PAUSE_MILLIS = 500;
const RESTART_PAUSE_MAX_MILLIS = 8_000;
/**
 * How often in a row a crashing process is restarted. That takes a quarter of a minute, and further restarts would fail
 * too.
 */
export const RESTARTS_IN_A_ROW = 5;
/** After running for this long, a process's count of losses is reset. */
export const STABLE_AFTER_MILLIS = 60_000;

/** A process's state. `losses` counts how often in a row it exited by itself or did not start. */
export type Supervision =
  | { readonly kind: "stopped" }
  | { readonly kind: "starting"; readonly losses: number }
  | { readonly kind: "running"; readonly losses: number; readonly since: Millis }
  /** The process exited by itself, and is restarted after `pause`. */
  | { readonly kind: "waiting"; readonly losses: number; readonly pause: Millis }
  /** The process exited too often, so only the user can start it again. */
  | { readonly kind: "failed"; readonly losses: number };

/** An event of a process. `lost`: it exited by itself, or its start failed. `due`: the pause is over. */
export type Occurrence = "start-wanted" | "stop-wanted" | "started" | "lost" | "due";

/** A supervisor's report about its child. */
export type SupervisionEvent =
  /** The child exited by itself; `why` is the cause, as far as known. */
  | { readonly kind: "lost"; readonly why: string; readonly pause: Millis }
  | { readonly kind: "restarted" }
  | { readonly kind: "failed"; readonly why: string; readonly losses: number };

export const STOPPED: Supervision = { kind: "stopped" };

/** The state after an event at `now`. A late event that no longer applies changes nothing. */
export function supervise(state: Supervision, occurrence: Occurrence, now: Millis): Supervision {
  switch (occurrence) {
    case "stop-wanted":
      return STOPPED;
    case "start-wanted":
      return state.kind === "running" || state.kind === "starting" ? state : { kind: "starting", losses: 0 };
    case "due":
      return state.kind === "waiting" ? { kind: "starting", losses: state.losses } : state;
    case "started":
      return state.kind === "starting" ? { kind: "running", losses: state.losses, since: now } : state;
    case "lost":
      return afterLoss(state, now);
  }
}

function afterLoss(state: Supervision, now: Millis): Supervision {
  if (state.kind !== "running" && state.kind !== "starting") return state;
  const isStable = state.kind === "running" && now - state.since >= STABLE_AFTER_MILLIS;
  const losses = isStable ? 1 : state.losses + 1;
  if (losses > RESTARTS_IN_A_ROW) return { kind: "failed", losses };
  return { kind: "waiting", losses, pause: pauseAfter(losses) };
}

const pauseAfter = (losses: number): Millis =>
  millis(Math.min(RESTART_PAUSE_MILLIS * 2 ** (losses - 1), RESTART_PAUSE_MAX_MILLIS));
