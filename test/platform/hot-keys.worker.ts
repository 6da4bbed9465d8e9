// The deployed script, in which a few requests make a key hot, however slow the machine is.

import { SHARD_LIMITS } from "../../edge/limits.ts";

export * from "./fixture/no-timeouts.worker.ts";
export { default } from "./fixture/no-timeouts.worker.ts";

Object.assign(SHARD_LIMITS, { busyPerSecond: 0, hotKeyWindowMillis: 200, hotKeySampling: 1 });
