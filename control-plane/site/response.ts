// A request of `init`, `doctor` or `deploy` to a site, its response, and what all of them read from one. Headers that
// decide about caching are read by the cache's own functions, so a tool cannot understand them differently.

import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { parseHttpDate } from "../../edge/http/http-date.ts";
import { varyOf } from "../../edge/http/vary.ts";
import { cookiesSetBy } from "../../edge/sharing/guest-cookies.ts";
import type { ConnectionError } from "./connection-errors.ts";

/** A request to a site, by default a GET. `server` is the scheme, host and port to connect to. */
export interface SiteRequest {
  readonly method?: "GET" | "HEAD";
  readonly server: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

export interface SeenResponse {
  readonly status: number;
  /** The headers, by lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly setCookies: readonly string[];
  /** The decoded body if it is text; otherwise its length and digest. */
  readonly body: string;
  /** False if only the beginning of the body was read. */
  readonly isWhole: boolean;
}

/** Why a request got no response, with an error code such as `ECONNREFUSED`. */
export type NoResponse = ConnectionError & { readonly code: string };

export const headersOf = ({ headers, setCookies }: SeenResponse): HeadersList =>
  HeadersList.from([
    ...Object.entries(headers).filter(([name]) => name !== "set-cookie"),
    ...setCookies.map((line) => ["set-cookie", line] as const),
  ]);

/** The time in `Date`, or 0. */
export const sentAt = ({ headers }: SeenResponse): EpochMillis => parseHttpDate(headers.date) ?? epochMillis(0);

/** The names of the cookies that a response sets. A deleted cookie's name ends with `=`. */
export const cookieNamesOf = (response: SeenResponse): readonly string[] =>
  cookiesSetBy(headersOf(response), sentAt(response));

/** The request headers in `Vary`, in lower case; `*` if the response can serve no other request. */
export function variesBy(response: SeenResponse): readonly string[] {
  const vary = varyOf(headersOf(response));
  return vary.kind === "headers" ? vary.names : ["*"];
}

/** The media type without parameters, in lower case. */
export const mediaTypeOf = ({ headers }: SeenResponse): string =>
  (headers["content-type"] ?? "").replace(/;.*/, "").trim().toLowerCase();

/** The body of a page; empty for any other response. */
export const htmlOf = (response: SeenResponse): string =>
  ["text/html", "application/xhtml+xml"].includes(mediaTypeOf(response)) ? response.body : "";

/** The http or https URL that a reference means on the page `base`. */
export function resolved(reference: string, base: string): URL | undefined {
  const url = URL.canParse(reference, base) ? new URL(reference, base) : undefined;
  return url !== undefined && /^https?:$/.test(url.protocol) ? url : undefined;
}

/** The target of a redirect; undefined for other responses. */
export function redirectTarget(response: SeenResponse | undefined, base: URL): URL | undefined {
  if (response === undefined || response.status < 300 || response.status >= 400) return undefined;
  const { location } = response.headers;
  return location === undefined ? undefined : resolved(location, base.href);
}

/** The hosts of all URLs in a text, also of those with the escaped slashes of a script. */
export const hostsIn = (text: string): string[] =>
  [...text.matchAll(/\/\\?\/((?:[\w.-]*\w|\[[\d:a-f]+\])(?::\d+)?)/gi)].map(([, host = ""]) => host.toLowerCase());

/** Whether a rate limit or a waiting room has responded, which says nothing about the page. */
export const isThrottled = ({ status, headers }: SeenResponse): boolean =>
  status === 429 || (status === 503 && /http_request_denied/.test(headers["proxy-status"] ?? ""));

export const pathAndQuery = ({ pathname, search }: URL): string => pathname + search;

export const pathOnly = (path: string): string => path.replace(/\?.*/, "");
