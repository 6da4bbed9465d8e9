// Meridian's own errors as clients get them: an RFC 9457 problem with a stable code, `Proxy-Status` with the failure
// between Meridian and the origin (RFC 9209), and `no-store`, because no cache should store an error beyond its cause.
// A problem contains only what the caller passes: no stack trace and no origin address.

import { serializeItem, Token } from "structured-headers";
import { HeadersList } from "./headers-list.ts";

export interface Problem {
  /** 400 to 599. */
  readonly status: number;
  /** The error's code, in kebab case. It is stable, because scripts depend on it. */
  readonly code: string;
  /** The error's title; by default the usual one for the status. */
  readonly title?: string | undefined;
  readonly detail: string;
  /**
   * An error type of RFC 9209 section 2.3 (`connection_timeout`), if the failure is between Meridian and the origin.
   */
  readonly proxyError?: string | undefined;
}

const TITLES: Readonly<Record<number, string>> = {
  400: "Bad request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not found",
  405: "Method not allowed",
  408: "Request timeout",
  414: "URI too long",
  429: "Too many requests",
  431: "Request header fields too large",
  502: "Bad gateway",
  503: "Service unavailable",
  504: "Gateway timeout",
  508: "Loop detected",
};

/** Prefix of every problem's `type`, as in the control API. */
export const PROBLEM_TYPE = "urn:meridian:problem:";

/** The response for a problem: its headers and a JSON body. The sender sets `Content-Length`. */
export function problem({ status, code, title = TITLES[status], detail, proxyError }: Problem): {
  status: number;
  headers: HeadersList;
  body: string;
} {
  const headers = HeadersList.from([
    ["content-type", "application/problem+json"],
    ["cache-control", "no-store"],
    // The code is also in a header, because a browser gets an HTML page instead of the JSON body.
    ["meridian-error", code],
  ]);
  if (proxyError !== undefined) {
    headers.set("proxy-status", serializeItem(new Token("meridian"), new Map([["error", new Token(proxyError)]])));
  }
  return { status, headers, body: JSON.stringify({ type: `${PROBLEM_TYPE}${code}`, title, status, detail, code }) };
}
