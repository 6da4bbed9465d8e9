// A line of the log: one JSON object with a constant `message`. Details are in other members, so that the platform can
// filter and group lines. No member contains a token, a body or a URL with its query.

import { parseJson } from "./parse-json.ts";

export interface LogDetails {
  /** The `Meridian-Request-Id` of the response that the line is about. */
  readonly requestId?: string | undefined;
  /** A caught value: its text and stack are written as `error` and `stack`. */
  readonly thrown?: unknown;
  readonly [detail: string]: unknown;
}

/** Formats a log line as JSON. `message` must be a constant. */
export function logLine(message: string, { thrown, ...details }: LogDetails = {}): string {
  const error =
    thrown === undefined ? {} : { error: String(thrown), ...(thrown instanceof Error && { stack: thrown.stack }) };
  return JSON.stringify({ message, ...details, ...error });
}

/** Parses a line that `logLine` wrote; undefined for any other output. */
export function readLogLine(text: string): ({ readonly message: string } & LogDetails) | undefined {
  if (!text.startsWith('{"message":"')) return undefined;
  return parseJson(text) as { readonly message: string } | undefined;
}
