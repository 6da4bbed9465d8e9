// Sends the published client's calls: one or more attempts, each with a timeout, and one error if none succeeds. All
// calls are idempotent, so a repetition is always safe. It knows no route, and follows no redirect: the
// secrets are for the API's address only.

import { parseJson } from "../../config/parse-json.ts";
import { addressOf } from "../api/route.ts";
import {
  diversionOf,
  faultOfServiceToken,
  isTokenText,
  type ServiceToken,
  type ServiceTokenNames,
  serviceTokenFields,
} from "./cloudflare-access.ts";
import { MeridianError, problemError } from "./error.ts";
import { CLIENT_LIMITS } from "./limits.ts";
import type { Problem } from "./messages.ts";

export interface MeridianOptions {
  /** The control API's address: scheme, host and port. */
  readonly api: string;
  /**
   * A token of the deployment, with the scopes that the calls need: `purge`, `prefetch`, `read`. It may be omitted if
   * `controlAccess` grants them to the service token.
   */
  readonly token?: string;
  /** A service token, if Cloudflare Access protects the control API. */
  readonly access?: ServiceToken & {
    /** What error messages call its parts, if your users know them by other names. */
    readonly names?: ServiceTokenNames;
  };
  /** Used instead of the global `fetch`, for example a service binding's. */
  readonly fetch?: typeof fetch;
}

export interface ApiCall {
  /** In OpenAPI syntax. */
  readonly path: string;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, unknown>>;
  /** Makes it a POST. */
  readonly body?: object;
  readonly timeoutMillis?: number;
  /** Whether a successful answer has arrived in full, if its end can be recognized. */
  readonly isWhole?: (text: string) => boolean;
}

/** An answer of success. */
export interface CallAnswer {
  readonly status: number;
  readonly text: string;
}

interface FailedAttempt {
  readonly error: MeridianError;
  /** The least pause before another attempt. Absent if that would fail as well. */
  readonly retryAfterMillis?: number;
}

/** The statuses of faults that pass: a rate limit, and nodes that cannot be reached. */
const PASSING: readonly number[] = [429, 502, 503, 504];

const OPTION_NAMES: ServiceTokenNames = { clientId: "access.clientId", clientSecret: "access.clientSecret" };

/**
 * Sends a call until it is answered. Throws `MeridianError` after the last attempt, or if another one would not help.
 */
export async function send(options: MeridianOptions, call: ApiCall): Promise<CallAnswer> {
  checkOptions(options);
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await attemptOnce(options, call);
    if (!("error" in outcome)) return outcome;
    const { error, retryAfterMillis } = outcome;
    const isLast = attempt === CLIENT_LIMITS.clientAttempts;
    if (retryAfterMillis === undefined || retryAfterMillis > CLIENT_LIMITS.clientRetryAfterMillis || isLast)
      throw error;
    // Half of the pause is random, so that many clients do not return at once.
    const ownPause = CLIENT_LIMITS.clientPauseMillis * 2 ** (attempt - 1) * (0.5 + Math.random() / 2);
    await new Promise((resolve) => setTimeout(resolve, Math.max(retryAfterMillis, ownPause)));
  }
}

/** Throws if nothing can be sent. In JavaScript, every option may be a variable that is not set. */
function checkOptions({ api, token, access }: MeridianOptions): void {
  if (!/^https?:\/\/./i.test(api)) {
    const message = `api is "${api}", not the control API's address, such as https://cdn-control.example.com`;
    throw new MeridianError("unreachable", message);
  }
  if (token?.trim() && !isTokenText(token.trim())) {
    const message = "token contains characters that no token has: white space, or anything but visible ASCII";
    throw new MeridianError("token-unknown", message);
  }
  const fault = faultOfServiceToken(access, access?.names ?? OPTION_NAMES);
  if (fault !== undefined) throw new MeridianError("access-refused", fault);
}

async function attemptOnce(options: MeridianOptions, call: ApiCall): Promise<CallAnswer | FailedAttempt> {
  const { api, token, access, fetch: request = fetch } = options;
  const { path, parameters, query, body, isWhole, timeoutMillis = CLIENT_LIMITS.clientAnswerMillis } = call;
  const url = addressOf(api, path, parameters, query).href;
  const headers = {
    accept: "application/json, application/jsonl, application/problem+json",
    ...(token?.trim() && { authorization: `Bearer ${token.trim()}` }),
    ...serviceTokenFields(access),
    ...(body !== undefined && { "content-type": "application/json" }),
  };
  const content = body === undefined ? { method: "GET" } : { method: "POST", body: JSON.stringify(body) };
  let response: Response;
  let text: string;
  try {
    response = await request(url, {
      ...content,
      headers,
      redirect: "manual",
      signal: AbortSignal.timeout(timeoutMillis),
    });
    text = await response.text();
  } catch (cause) {
    return { error: unreachable(api, cause), retryAfterMillis: 0 };
  }
  const { ok, status } = response;
  if (ok && isWhole?.(text) === false) return { error: unreachable(api, "the answer broke off"), retryAfterMillis: 0 };
  if (ok) return { status, text };
  const problem = readAnswer<Problem>(text, "code");
  const error = problem === undefined ? foreignError(options, response) : problemError(problem);
  if (!PASSING.includes(status)) return { error };
  return { error, retryAfterMillis: (Number(response.headers.get("retry-after")) || 0) * 1000 };
}

/**
 * Reads a JSON object that has this member, as every answer of its type does; undefined if the text is something else.
 */
export function readAnswer<Value>(text: string, member: string & keyof Value): Value | undefined {
  const value = parseJson(text);
  return typeof value === "object" && value !== null && member in value ? (value as Value) : undefined;
}

/** The error for an answer that is not the API's. */
export const notTheApi = (api: string, status: number): MeridianError =>
  new MeridianError("not-the-api", `${api} answered with status ${status}, but it is not Meridian's control API`);

/** The error for an unsuccessful answer that is not the API's. */
function foreignError({ api, access }: MeridianOptions, { status, headers }: Response): MeridianError {
  // A browser hides redirects behind the status 0. Its page has the API's origin, so the address is right.
  if (status === 0) {
    return new MeridianError("access-refused", "Your Cloudflare Access session has ended. Reload the page to log in.");
  }
  const field = (name: string): string | undefined => headers.get(name) ?? undefined;
  const diversion = diversionOf({ api, status, field }, access, access?.names ?? OPTION_NAMES);
  if (diversion === undefined) return notTheApi(api, status);
  return new MeridianError(diversion.code, `${diversion.summary} ${diversion.advice}`);
}

function unreachable(api: string, cause: unknown): MeridianError {
  // Node's `fetch` fails with "fetch failed", and has the reason in the cause.
  const fault = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause;
  const reason = fault instanceof Error ? fault.message || fault.name : String(fault);
  return new MeridianError("unreachable", `No answer from ${api}: ${reason}`, { cause });
}
