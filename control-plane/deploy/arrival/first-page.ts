// Requests a site's first page, and compares it with that page before the deployment. Pure. **Only a page that is known
// to have become worse fails.** Any other error is a doubt, which `deploy` reports: an access rule or a team's own code
// may refuse on purpose, and an API may have no first page.

import { explainLimit, limitOfResponse } from "../../../config/runtime/platform/plan-limits.ts";
import type { ConnectionError } from "../../site/connection-errors.ts";
import { isFromMeridian } from "../../site/plain-http.ts";
import { resolved } from "../../site/response.ts";

/** The maximum number of redirects to follow. */
const REDIRECTS = 5;

/**
 * A response's status and headers, with the body of some errors, or a connection error with its system or TLS `code`.
 */
export type HostResponse =
  | { readonly status: number; readonly headers: Readonly<Record<string, string | undefined>>; readonly body?: string }
  | { readonly code: string; readonly error: ConnectionError };

export type FetchHost = (url: string, headers: Readonly<Record<string, string>>) => Promise<HostResponse>;

/** A site's first page, after following its redirects. */
export interface FirstPage {
  readonly url: string;
  readonly response: HostResponse;
  /** Whether the redirects return to an earlier URL without having set a cookie. */
  readonly isLoop: boolean;
  /** Whether every response came through Meridian. */
  readonly isMeridians: boolean;
}

/**
 * Requests `start` with `query`, and follows its redirects to URLs below it. Other redirects may leave the Worker's
 * route.
 */
export async function firstPage(start: string, query: string, fetchHost: FetchHost): Promise<FirstPage> {
  const { href } = new URL(start);
  const requested = new Set<string>();
  let [isMeridians, hasCookie] = [true, false];
  for (let url = href + query; ;) {
    requested.add(url);
    const response = await fetchHost(url, {});
    if ("error" in response) return { url, response, isLoop: false, isMeridians: false };
    const { status, headers } = response;
    isMeridians &&= isFromMeridian(response);
    hasCookie ||= headers["set-cookie"] !== undefined;
    const next = (status >= 300 && status < 400 && headers.location && resolved(headers.location, url)?.href) || "";
    if (!next.startsWith(href) || requested.has(next) || requested.size > REDIRECTS)
      return { url, response, isLoop: requested.has(next) && !hasCookie, isMeridians };
    url = next;
  }
}

/** A page's final status; undefined after a redirect loop or a connection error. */
export const statusOf = (page: FirstPage | undefined): number | undefined =>
  page === undefined || page.isLoop || "error" in page.response ? undefined : page.response.status;

/** The message for a home page whose status has got worse with the deployment, such as from 200 to 403. */
function describeChange(before: number, now: number): string {
  const advice = now < 500 ? ": check the origin's url and host, and that no firewall refuses Workers" : "";
  return `its first page responded with ${before} before, and with ${now} through this deployment${advice}`;
}

/** The errors of `Proxy-Status` that mean that Meridian did not get through to its origin (RFC 9209 section 2.3). */
const NO_ORIGIN =
  /(?:^|, *)meridian;error=(dns_\w+|tls_\w+|connection_(?:refused|timeout|terminated)|destination_\w+|http_(?:response_timeout|protocol_error)|proxy_(?:loop_detected|configuration_error|internal_error))/;

/** Why a page fails the deployment, if it does. */
export function whyBroken({ response, isLoop }: FirstPage, earlier: FirstPage | undefined): string | undefined {
  if ("error" in response) return `Meridian responds, but not for its first page: ${response.error.clause}`;
  const { status, headers } = response;
  const limit = limitOfResponse(response);
  const before = statusOf(earlier);
  const earlierLimit = earlier && "status" in earlier.response ? limitOfResponse(earlier.response) : undefined;
  if (limit !== undefined && limit !== earlierLimit) return explainLimit(limit);
  const error = NO_ORIGIN.exec(headers["proxy-status"] ?? "")?.[1];
  if (error !== undefined && status >= 500)
    return `it reaches Meridian, but Meridian does not reach the origin (${status}, ${error})`;
  if (before === undefined) return undefined;
  if (isLoop)
    return "its first page redirects to itself through Meridian: check the origin's url, and the zone's SSL mode";
  const ownError = headers["meridian-error"];
  if (ownError === "no-route" && before < 400) return "no route of the configuration matches its first page";
  const isOrigins = ownError === undefined && /\bmeridian-\w+;/.test(headers["cache-status"] ?? "");
  // A 5xx with `Retry-After` is deliberate, as from a waiting room or a maintenance page.
  const isFailure = status >= 500 && before < 500 && headers["retry-after"] === undefined;
  return isFailure || (isOrigins && status >= 400 && before < 400) ? describeChange(before, status) : undefined;
}

/** Why a page does not prove that the site works, although `whyBroken` accepts it; undefined if it does. */
export function whyDoubtful(page: FirstPage, earlier: FirstPage | undefined): string | undefined {
  const status = statusOf(page);
  if (status === undefined) return "its first page redirects to itself";
  if (status < 400) return undefined;
  if ("headers" in page.response && page.response.headers["meridian-error"] === "password-needed")
    return "its first page asks for the password, as configured: open it in a browser";
  return `its first page responds with ${status}${status === statusOf(earlier) ? ", as before" : ""}`;
}
