// How long the processes of a local run wait for each other. A deployment takes a node that is silent for a second or
// two as lost: it tries another region, refuses load, or continues without a response. On one machine, silence only
// means that a process is waiting for the processor, and a lost process refuses its connections. **Decided: a local run
// waits without a limit, unless somebody has injected a fault into it.** Then it has the timeouts of a deployment, so
// that it fails over as one does. Leases keep their length either way, so no promise about purges depends on this.

export type Waits = "endless" | "as-deployed";

/** The timeout that stands for no limit. It is longer than a request or a test may take. */
export const ENDLESS_MILLIS = 600_000;

/** The path at which a region's control port takes its `Waits` from the launcher. */
export const WAITS_PATH = "/waits";
