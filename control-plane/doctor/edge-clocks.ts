// Checks that the clocks of one data centre's edges agree as closely as Meridian assumes when they share a long lease.
// Each clock was read between a request and its response, so this machine's clock need only run steadily, not be right.

import { LIMITS } from "../../config/limits.ts";
import type { EdgeClock } from "../api/observe/diagnosis.ts";
import { type CheckResult, inconclusive, ok, problem } from "./check-result.ts";

/** An edge's time, and the local times at which its request was sent and its response arrived. */
export interface ClockReading extends EdgeClock {
  readonly sentAt: number;
  readonly receivedAt: number;
}

const CHECK = "clocks of edges";
const AGAIN = "Run this again. It matters only for routes with edgeLeaseSeconds";

/** Compares the clocks of different isolates in one data centre. */
export function checkEdgeClocks(readings: readonly ClockReading[]): CheckResult {
  const pairs = readings.flatMap((one) =>
    readings
      .filter(({ colo, isolate }) => colo === one.colo && isolate !== one.isolate)
      .map((other) => ({ one, other })),
  );
  if (readings.length === 0) return inconclusive(CHECK, "no edge told its time", AGAIN);
  if (pairs.length === 0) return inconclusive(CHECK, "no two isolates of one data centre responded", AGAIN);
  const min = Math.max(...pairs.map(({ one, other }) => one.now - other.now - (one.receivedAt - other.sentAt)));
  const max = Math.max(...pairs.map(({ one, other }) => one.now - other.now - (one.sentAt - other.receivedAt)));
  const assumed = LIMITS.dataCentreSkewMillis;
  if (min > assumed)
    return problem(
      CHECK,
      `differ by at least ${Math.floor(min)} ms in one data centre, where Meridian assumes at most ${assumed}`,
      "Remove edgeLeaseSeconds from all routes: with it, an edge may serve an old page after its purge is complete",
    );
  if (max > assumed)
    return inconclusive(CHECK, `the responses were slow: they may differ by ${Math.ceil(max)} ms`, AGAIN);
  const isolates = new Set(pairs.map(({ one }) => one.isolate)).size;
  return ok(CHECK, `differ by at most ${Math.ceil(max)} ms among ${isolates} isolates; ${assumed} are allowed`);
}
