// The local run's script, whose edges have memory for a few copies only. An emulated data centre has one isolate, which
// would otherwise hardly ever read its store.

import { KiB } from "../../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";

export * from "../../../edge/local/local.worker.ts";
export { default } from "../../../edge/local/local.worker.ts";

Object.assign(EDGE_LIMITS, { copiesBytes: 16 * KiB });
