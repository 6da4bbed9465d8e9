// The deployed script with lifted timeouts, except for its data centre's store. The store's pause outlasts any test.

import { EDGE_LIMITS } from "../../edge/limits.ts";
import { liftTimeouts } from "../../edge/local/lift-timeouts.ts";

export * from "../../edge/worker.ts";
export { default } from "../../edge/worker.ts";

const { storeReadMillis } = EDGE_LIMITS;
liftTimeouts();
Object.assign(EDGE_LIMITS, { storeReadMillis, storePauseMillis: 600_000 });
