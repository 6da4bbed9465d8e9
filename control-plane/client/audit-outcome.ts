// How the command line and the dashboard name the outcome of an audit entry.
// The entry itself keeps the problem's code, on which programs rely.

/** An outcome for people. The API refuses with `host-not-allowed` for any limit, also for a prefix or a tag. */
export const outcomeText = (outcome: string): string =>
  outcome === "host-not-allowed" ? "outside the token's limits" : outcome;
