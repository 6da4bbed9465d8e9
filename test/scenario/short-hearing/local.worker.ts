// The local run's script with the deployed timeouts, but a short hearing. So a silent region is noticed, and no longer
// waited for, after seconds.

import "./limit.ts";

export * from "../../../edge/local/local.worker.ts";
export { default } from "../../../edge/local/local.worker.ts";
