// Summarizes the responses that clients got during `meridian chaos`, for each fault.

import { type Millis, millis } from "../../config/runtime/units.ts";
import type { CacheOutcome } from "../latency/observation.ts";

/** The kind of response that a client got: fresh from a cache, stale, from the origin, a 5xx error, or none. */
export type Received = "cache" | "stale" | "origin" | "error" | "nothing";

export const RECEIVED: readonly Received[] = ["cache", "stale", "origin", "error", "nothing"];

/** One request. Times count from the beginning of the measurement. */
export interface ChaosSample {
  readonly place: string;
  /** When the request was due. */
  readonly at: Millis;
  /** The time from `at` until the whole response had arrived. */
  readonly took: Millis;
  readonly received: Received;
}

/** A period of the measurement with one fault, or without any if `name` is undefined. */
export interface Phase {
  readonly name: string | undefined;
  readonly from: Millis;
  /** When the fault ended. */
  readonly to: Millis;
}

export interface PhaseReport {
  readonly name: string;
  readonly requests: number;
  readonly received: Readonly<Record<Received, number>>;
  readonly median: Millis;
  readonly slowest: { readonly took: Millis; readonly place: string };
  /**
   * The time from the beginning of the fault until the end of the last request that failed or took longer than a
   * second. 0 if there was none.
   */
  readonly disturbedFor: Millis;
}

/** A response that takes longer than this counts as a disturbance. */
const NOTICED = millis(1_000);

export function receivedOf(status: number, outcome: CacheOutcome): Received {
  if (status >= 500) return "error";
  if (outcome.kind !== "hit") return "origin";
  return outcome.stale ? "stale" : "cache";
}

export const countReceived = (samples: readonly ChaosSample[]): Record<Received, number> => {
  const counts: Record<Received, number> = { cache: 0, stale: 0, origin: 0, error: 0, nothing: 0 };
  for (const { received } of samples) counts[received] += 1;
  return counts;
};

/**
 * Summarizes each phase's requests, including those of the recovery after its fault. A request that was sent between
 * faults, and was still waiting when the next fault began, counts for that next fault.
 */
export function reportOn(samples: readonly ChaosSample[], phases: readonly Phase[]): PhaseReport[] {
  const phaseOf = ({ at, took }: ChaosSample): Phase | undefined => {
    const index = phases.findLastIndex(({ from }) => from <= at);
    const [current, next] = [phases[index], phases[index + 1]];
    const duringFault = current?.name !== undefined && at < current.to;
    return next && !duringFault && at + took > next.from ? next : current;
  };
  return phases.map((phase) => {
    const own = samples.filter((sample) => phaseOf(sample) === phase);
    const byTime = [...own].sort((one, other) => one.took - other.took);
    const last = byTime.at(-1);
    const disturbed = own.filter(
      ({ took, received }) => took > NOTICED || received === "error" || received === "nothing",
    );
    return {
      name: phase.name ?? "no fault",
      requests: own.length,
      received: countReceived(own),
      median: byTime[Math.floor(byTime.length / 2)]?.took ?? millis(0),
      slowest: { took: last?.took ?? millis(0), place: last?.place ?? "" },
      disturbedFor: millis(Math.max(0, ...disturbed.map(({ at, took }) => at + took - phase.from))),
    };
  });
}
