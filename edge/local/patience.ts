// Patience for tests that are not about time: every wait of one node for another (config/runtime/test-run.ts).

import { ENDLESS_MILLIS, waitForSilentNodes } from "../../config/runtime/test-run.ts";
import { API_LIMITS } from "../../control-plane/api/limits.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";

/** Makes this process or isolate wait for others without a limit. */
export function bePatient(): void {
  waitForSilentNodes();
  Object.assign(EDGE_LIMITS, {
    suspectPatienceMillis: ENDLESS_MILLIS,
    queuedMillis: ENDLESS_MILLIS,
    slowFromMillis: ENDLESS_MILLIS,
    turnTimeoutMillis: ENDLESS_MILLIS,
    storeReadMillis: ENDLESS_MILLIS,
    storeWriteMillis: ENDLESS_MILLIS,
    handshakeTrialMillis: ENDLESS_MILLIS,
    handshakePageMillis: ENDLESS_MILLIS,
    handshakeWaitMillis: ENDLESS_MILLIS,
  });
  Object.assign(SHARD_LIMITS, {
    syncTimeoutMillis: ENDLESS_MILLIS,
    earlierOwnerMillis: ENDLESS_MILLIS,
    heldTimeoutMillis: ENDLESS_MILLIS,
    bodyLingersMillis: ENDLESS_MILLIS,
    forgetTimeoutMillis: ENDLESS_MILLIS,
    invalidationTimeoutMillis: ENDLESS_MILLIS,
  });
  Object.assign(API_LIMITS, { tagWarningMillis: ENDLESS_MILLIS });
  Object.assign(HUB_LIMITS, {
    durableTimeoutMillis: ENDLESS_MILLIS,
    consultTimeoutMillis: ENDLESS_MILLIS,
    wantTimeoutMillis: ENDLESS_MILLIS,
  });
}
