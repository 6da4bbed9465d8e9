// Why a call of the published client failed. Its message is for people; programs decide by `code`.

import type { Problem, Receipt } from "./messages.ts";

export interface ErrorDetails {
  /** The API's response (RFC 9457), if it sent one. `errors` locates the errors in a request. */
  readonly problem?: Problem | undefined;
  /** The unfinished purge's receipt, if the code is `not-reached`. The purge continues. */
  readonly receipt?: Receipt | undefined;
  /** Why there was no response. */
  readonly cause?: unknown;
}

/**
 * Every failure of a call. `code` is that of the API's problem, or
 * - `unreachable`: no response arrived, after all attempts, or the API's address is invalid;
 * - `not-the-api`: something else responds at this address;
 * - `access-refused`: Cloudflare Access did not let the call through, or the service token is malformed;
 * - `not-reached`: a purge was accepted, but is not in the requested state yet.
 */
export class MeridianError extends Error {
  override readonly name = "MeridianError";
  readonly code: Problem["code"] | "unreachable" | "not-the-api" | "access-refused" | "not-reached";
  readonly problem: Problem | undefined;
  readonly receipt: Receipt | undefined;

  constructor(code: MeridianError["code"], message: string, { problem, receipt, cause }: ErrorDetails = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.problem = problem;
    this.receipt = receipt;
  }
}

/** Formats the entries of `problem.errors` that `problem.detail` does not mention, one line each. */
export const furtherErrors = (problem: Problem): string[] =>
  (problem.errors ?? [])
    .filter(({ detail }) => !problem.detail.includes(detail))
    .map(({ pointer, detail }) => `  ${pointer || "the body"}: ${detail}`);

export function problemError(problem: Problem): MeridianError {
  const lines = [`${problem.title}: ${problem.detail}`, ...furtherErrors(problem)];
  return new MeridianError(problem.code, lines.join("\n"), { problem });
}
