// The log of the deployed script. It contains only failures: `error` if something must be corrected, `warn` if the
// system tolerates the failure (a failing origin, a lost node). Each message has its own rate limit. So a failure in
// every request costs little and hides no other.

import { type LogDetails, logLine } from "./log-line.ts";
import { type Bucket, takeFrom } from "./time/token-bucket.ts";
import { epochMillis } from "./units.ts";

/**
 * The most lines with the same message that an isolate may log at once, before `LOG_LINES_PER_SECOND` applies. Logging
 * every request would cost more than serving it.
 */
export const LOG_BURST = 20;
export const LOG_LINES_PER_SECOND = 1;

const RATE = { burst: LOG_BURST, perSecond: LOG_LINES_PER_SECOND };
/** The rate limit's state for each message. Messages are constants in the code, so the map stays small. */
const said = new Map<string, { readonly bucket: Bucket; readonly omitted: number }>();

/**
 * Writes a log line. Lines beyond the rate limit are dropped, and the next line with that message counts them in
 * `omitted`.
 */
export function log(level: "error" | "warn", message: string, details: LogDetails = {}): void {
  const before = said.get(message);
  const { kind, bucket } = takeFrom(before?.bucket, RATE, epochMillis(Date.now()));
  const omitted = before?.omitted ?? 0;
  said.set(message, { bucket, omitted: kind === "taken" ? 0 : omitted + 1 });
  if (kind === "taken") console[level](logLine(message, omitted === 0 ? details : { ...details, omitted }));
}
