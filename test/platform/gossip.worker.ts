// The script with lifted timeouts, whose objects also wait for their alarms and for other hubs however late these are.

import { LIMITS } from "../../config/limits.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";

export * from "./fixture/no-timeouts.worker.ts";
export { default } from "./fixture/no-timeouts.worker.ts";

Object.assign(LIMITS, { deepCallMillis: 600_000 });
Object.assign(HUB_LIMITS, { peerTimeoutMillis: 600_000, hearTimeoutMillis: 600_000 });
