// The local run's script for tests, with its clock set to another time. The test replaces the text below by a number
// of milliseconds, so that all recordings share one bundle.

import { setAhead } from "../../../edge/local/local-clock.worker.ts";

export * from "../../../edge/local/no-timeouts.worker.ts";
export { default } from "../../../edge/local/no-timeouts.worker.ts";

setAhead(JSON.parse("MILLIS_AHEAD"));
