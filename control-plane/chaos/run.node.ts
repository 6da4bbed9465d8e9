// Causes faults one after another while clients send requests. Whatever happens, each fault that was begun is ended.

import { setTimeout as sleep } from "node:timers/promises";
import type { Seconds } from "../../config/runtime/units.ts";
import type { SteadyClients } from "./clients.node.ts";
import type { LocalFault } from "./faults.ts";
import type { Phase } from "./timeline.ts";

export interface ChaosOptions {
  readonly faults: readonly LocalFault[];
  readonly faultFor: Seconds;
  /** How long the clients run without a fault: before the first fault, and after each one. */
  readonly restFor: Seconds;
  /** Sends a POST request to the launcher. Rejects if it fails. */
  readonly call: (path: string) => Promise<void>;
  /** Called when a fault begins, and with undefined when a period without a fault begins. */
  readonly onPhase: (fault: LocalFault | undefined) => void;
  /** Ends the run early. */
  readonly signal: AbortSignal;
}

/**
 * Causes each fault in turn, and returns the phases that took place. Rejects if a fault could not be begun or ended,
 * but first makes all calls that end it.
 */
export async function causeFaults(clients: SteadyClients, options: ChaosOptions): Promise<Phase[]> {
  const { faults, faultFor, restFor, call, onPhase, signal } = options;
  const wait = (seconds: Seconds): Promise<void> => sleep(1000 * seconds, undefined, { signal }).catch(() => undefined);
  onPhase(undefined);
  const beganAt = clients.elapsed;
  await wait(restFor);
  const phases: Phase[] = [{ name: undefined, from: beganAt, to: clients.elapsed }];
  for (const fault of faults) {
    if (signal.aborted) break;
    const from = clients.elapsed;
    onPhase(fault);
    try {
      await all(fault.begin.map(call));
      await wait(faultFor);
    } finally {
      await all(fault.end.map(call));
    }
    phases.push({ name: fault.name, from, to: clients.elapsed });
    onPhase(undefined);
    await wait(restFor);
  }
  return phases;
}

/**
 * Waits until all calls have ended, and only then throws the first error. After an early throw, the caller would end a
 * fault while a call to begin it was still under way.
 */
async function all(calls: readonly Promise<void>[]): Promise<void> {
  const failed = (await Promise.allSettled(calls)).find((result) => result.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}
