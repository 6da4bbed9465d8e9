// Sends an isolate's counters to a meter. Concurrent sends, and a retry after a lost response, carry the same numbered
// push, so nothing counts twice. It never throws: measuring must not disturb requests; an unsent push stays in the
// counters for the next attempt.

import { LIMITS } from "../limits.ts";
import { log } from "../runtime/log.worker.ts";
import type { Counters, MeterAcknowledgement, Recipient } from "../runtime/metrics/counters.ts";
import { sleep } from "../runtime/time/timers.worker.ts";
import type { Node } from "./ports.worker.ts";

/**
 * `refused`: the meter will never accept it (another version, too large), so it is dropped. `unreachable`: retained for
 * a retry.
 */
export type Pushed = "nothing" | "pushed" | "refused" | "unreachable";

/** When each set of counters was last pushed, and whether the next push is scheduled. */
const throttleState = new WeakMap<Counters, { pushedAt: number; isSetUp: boolean }>();

/**
 * Pushes at once if there was no push within the last second; otherwise when that second is over, with all counts until
 * then. `waitUntil` keeps the isolate alive for it.
 */
export function pushThrottled(
  counters: Counters,
  meter: () => Node,
  waitUntil: (work: Promise<unknown>) => void,
): void {
  const before = throttleState.get(counters);
  const now = Date.now();
  const rest = before === undefined ? 0 : before.pushedAt + LIMITS.meterPushMillis - now;
  // A push scheduled by a request that was cancelled never runs: then the next one goes at once.
  if (rest <= 0 || rest > LIMITS.meterPushMillis) {
    throttleState.set(counters, { pushedAt: now, isSetUp: false });
    waitUntil(pushCounters(counters, meter()));
  } else if (before?.isSetUp === false) {
    before.isSetUp = true;
    waitUntil(
      sleep(rest).then(() => {
        throttleState.set(counters, { pushedAt: Date.now(), isSetUp: false });
        return pushCounters(counters, meter());
      }),
    );
  }
}

/**
 * Sends the current push of the counters, if there is one, and acknowledges it. `to`: the recipient, which `node`
 * reaches; the meter unless given. `shard`: the shard that sends it, from which the meter collects from now on.
 * `acknowledged` is called with the response.
 */
export async function pushCounters(
  counters: Counters,
  node: Node,
  {
    to,
    shard,
    acknowledged,
  }: {
    readonly to?: Recipient;
    readonly shard?: number;
    readonly acknowledged?: (acknowledgement: MeterAcknowledgement) => void;
  } = {},
): Promise<Pushed> {
  const push = counters.takeDeltas(to);
  if (push === undefined) return "nothing";
  try {
    const response = await node.fetch("https://node/add", {
      method: "POST",
      body: JSON.stringify({ ...push, shard }),
    });
    if (response.ok) {
      const acknowledgement = (await response.json()) as MeterAcknowledgement;
      counters.acknowledge(acknowledgement.sequence);
      acknowledged?.(acknowledgement);
      return "pushed";
    }
    await response.body?.cancel();
    if (response.status !== 400 && response.status !== 413) return "unreachable";
    counters.acknowledge(push.sequence);
    log("warn", "a meter refused counts", { status: response.status });
    return "refused";
  } catch (problem) {
    log("warn", "a meter cannot be reached", { thrown: problem });
    return "unreachable";
  }
}
