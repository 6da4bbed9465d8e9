// Sends an isolate's counters to a meter. Concurrent sends, and a retry after a lost response, carry the same numbered
// push, so nothing counts twice. It never throws: measuring must not disturb requests; an unsent push stays in the
// counters for the next attempt.

import { LIMITS } from "../limits.ts";
import { log } from "../runtime/log.worker.ts";
import type { Counters, MeterAcknowledgement, Recipient } from "../runtime/metrics/counters.ts";
import { sleep } from "../runtime/time/timers.worker.ts";
import type { Node } from "./ports.worker.ts";

/**
 * The outcome of pushing counters to a meter. `refused`: the meter will never accept them (another version, too large),
 * so they are dropped. `unreachable`: they are kept for a retry.
 */
export type Pushed = "nothing" | "pushed" | "refused" | "unreachable";

/** When each set of counters was last pushed, and whether the next push is scheduled. */
const throttleState = new WeakMap<Counters, { pushedAt: number; isSetUp: boolean }>();

/**
 * Pushes counters to a meter at most once a second: at once, or else when that second is over, with all counts until
 * then. `waitUntil` keeps the isolate alive for the push.
 */
export function pushThrottled(
  counters: Counters,
  meter: () => Node,
  waitUntil: (work: Promise<unknown>) => void,
): void {
  const before = throttleState.get(counters);
  const now = Date.now();
  const rest = before === undefined ? 0 : before.pushedAt + LIMITS.meterPushMillis - now;
  // Push at once if the interval is over, even if a push is scheduled: its request may have been cancelled.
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
 * Sends the pending counts to `node`, and marks them as delivered once it accepts them. `to` names the recipient, by
 * default the meter. A sending shard passes its index as `shard`, so that the meter can poll it later. `acknowledged`
 * is called with the response.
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
