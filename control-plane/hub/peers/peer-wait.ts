// Waits for something that only other hubs can bring about, such as a second copy of a purge. In a deployment, a
// timeout ends the wait. A local run lifts its timeouts (config/runtime/time/waits.ts), and would wait ten minutes for
// a hub whose process is gone. So there the wait ends once each other hub has completed or refused one more exchange. A
// hub that is merely slow is still waited for.

import { ENDLESS_MILLIS } from "../../../config/runtime/time/waits.ts";
import { millis } from "../../../config/runtime/units.ts";
import type { Condition } from "../wait-until.ts";
import type { Peers } from "./peers.ts";

/**
 * How long a local run waits before it tries one last exchange with each hub. This equals a deployment's longest wait
 * for other hubs, so a short outage has the same outcome.
 */
const LAST_EXCHANGE_AFTER_MILLIS = 2_500;

interface WaitingHub {
  readonly peers: Pick<Peers, "consult" | "others">;
  readonly condition: Condition;
}

/** Waits until `holds` returns true, for at most `limitMillis`. Returns its last result. */
export function awaitPeers(hub: WaitingHub, holds: () => boolean, limitMillis: number): Promise<boolean> {
  return limitMillis < ENDLESS_MILLIS ? hub.condition.until(holds, millis(limitMillis)) : untilRefused(hub, holds);
}

async function untilRefused({ peers, condition }: WaitingHub, holds: () => boolean): Promise<boolean> {
  if (await condition.until(holds, millis(LAST_EXCHANGE_AFTER_MILLIS))) return true;
  await condition.untilDone(peers.consult(peers.others), millis(ENDLESS_MILLIS), holds);
  return holds();
}
