// The tests' script, in which no response outlives its lease on the way. Such a response is requested again, and for a
// shared error or a page that must be validated, that request reaches the origin. So a pause of one second would change
// the origin's load. No late response can be a purged one here: a site is purged only while it has no requests.

import { ENDLESS_MILLIS } from "../../../config/runtime/time/waits.ts";
import { millis } from "../../../config/runtime/units.ts";
import { ReuseCheck } from "../../../edge/shard/reuse-check.ts";

export * from "../../../edge/local/no-timeouts.worker.ts";
export { default } from "../../../edge/local/no-timeouts.worker.ts";

const { validFor } = ReuseCheck.prototype;
ReuseCheck.prototype.validFor = function (this: ReuseCheck, ...args) {
  return validFor.apply(this, args) === undefined ? undefined : millis(ENDLESS_MILLIS);
};
