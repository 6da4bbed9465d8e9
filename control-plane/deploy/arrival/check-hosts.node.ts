// Checks several hosts at once, and reports each result. arrival.ts evaluates a host. The first host that is wrong ends
// the check, because its visitors must not wait for the others' two minutes.

import { type ArrivalPorts, type ExpectedDeployment, type HostTarget, verdictOn } from "./arrival.ts";

/** A command's standard output and standard error. */
export type Output = Readonly<Record<"out" | "err", (line: string) => void>>;

export interface Arrivals {
  readonly errors: readonly string[];
  /** Clauses that say what could not be verified, for the last line of `deploy`. */
  readonly doubts: readonly string[];
  readonly reached: readonly HostTarget[];
}

export const INTERRUPTED = "The command was interrupted.";

/**
 * Checks the targets in parallel, until `interrupt` aborts. `portsFor` makes requests and pauses that a signal can
 * abort.
 */
export async function checkHosts(
  targets: readonly HostTarget[],
  expected: ExpectedDeployment,
  {
    portsFor,
    interrupt,
  }: { readonly portsFor: (signal: AbortSignal) => ArrivalPorts; readonly interrupt: AbortSignal },
  output: Output,
): Promise<Arrivals> {
  const failure = new AbortController();
  const ports = portsFor(AbortSignal.any([interrupt, failure.signal]));
  if (targets.length > 0) output.err("Checking the hosts. A new route or certificate may take two minutes.");
  const errors: string[] = [];
  const reached = new Set<HostTarget>();
  const doubts: string[] = [];
  await Promise.all(
    targets.map(async (target) => {
      const verdict = await verdictOn(target, expected, ports);
      if (interrupt.aborted || failure.signal.aborted) return;
      if (verdict.kind === "reached") {
        reached.add(target);
        output.out(`${target.name} reaches this deployment.`);
        if (verdict.doubt !== undefined) doubts.push(`${target.name} is not verified (${verdict.doubt})`);
        if (verdict.warning !== undefined) output.err(`warning: ${verdict.warning}.`);
      } else if (verdict.kind === "wrong") {
        errors.push(`${target.name}: ${verdict.cause}.`);
        failure.abort();
      } else {
        doubts.push(`${target.name} is not verified`);
        output.err(`warning: ${target.name} is not verified: ${verdict.cause}.`);
      }
    }),
  );
  if (interrupt.aborted) errors.push(INTERRUPTED);
  return { errors, doubts, reached: targets.filter((target) => reached.has(target)) };
}
