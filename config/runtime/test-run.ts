// What the launcher and the script of a run for tests agree on. On a busy machine, a process may be silent for seconds
// although it works. Meridian then does what it is made for: it asks another region, refuses load, or continues without
// an answer. That costs additional requests, which a test cannot distinguish from a fault. With endless patience, only a
// refused or broken connection counts as a failure, however slow the machine is.

import { LIMITS } from "../limits.ts";

/** Longer than any test. */
export const ENDLESS_MILLIS = 600_000;

/** The path at which a region's control port tells how many fills its shards have under way. */
export const FILLS_PATH = "/fills";

/** The path at which a region's control port advances its clock. */
export const ADVANCE_PATH = "/advance";

/** The binding that tells a starting region how many milliseconds a test has let pass. Absent if it never has. */
export const ADVANCED_BINDING = "MERIDIAN_ADVANCED_MILLIS";

/** Makes this process or isolate wait for a silent node. */
export function waitForSilentNodes(): void {
  Object.assign(LIMITS, {
    aliveProbeAfterMillis: ENDLESS_MILLIS,
    aliveProbeTimeoutMillis: ENDLESS_MILLIS,
    gatherTimeoutMillis: ENDLESS_MILLIS,
  });
}
