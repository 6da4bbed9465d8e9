// The local run's script, whose edges compare every response from a store with its origin.

import { EDGE_LIMITS } from "../../../edge/limits.ts";

export * from "../../../edge/local/no-timeouts.worker.ts";
export { default } from "../../../edge/local/no-timeouts.worker.ts";

Object.assign(EDGE_LIMITS, { originCheckMillis: 0, originCheckHits: 0 });
