// Checks a deployed site on plain HTTP: whether visitors are redirected to https, and whether a certificate's challenge
// gets past the routes' actions. A refused challenge shows only weeks later, when the certificate has expired.

import { isFromMeridian, plainUrlOf, REDIRECT_ADVICE, whyNotRedirected } from "../site/plain-http.ts";
import type { NoResponse, SeenResponse, SiteRequest } from "../site/response.ts";
import { isChallenged, ZONE_SIGNS } from "../site/zone-signs.ts";
import { type CheckResult, inconclusive, ok, warning } from "./check-result.ts";

const CHECK = "plain HTTP";
/** A made-up ACME challenge. No server has its token, so a 404 from the origin shows that challenges get through. */
const CHALLENGE_PATH = "/.well-known/acme-challenge/meridian-doctor";

/** The results for the site of the https page `page`. It sends two GETs. */
export async function checkPlainHttp(
  page: URL,
  get: (request: SiteRequest) => Promise<SeenResponse | NoResponse>,
): Promise<CheckResult[]> {
  const url = plainUrlOf(page);
  if (url === undefined) return [];
  const server = new URL(url).origin;
  const response = await get({ server, path: page.pathname, headers: {} });
  if (!("status" in response))
    return [
      inconclusive(CHECK, `this machine cannot reach ${url}: ${response.clause}`, "Run this where port 80 is open"),
    ];
  if (isChallenged(response)) return [inconclusive(CHECK, ZONE_SIGNS.challenge.finding, ZONE_SIGNS.challenge.advice)];
  const error = whyNotRedirected(url, response);
  const result = error === undefined ? ok(CHECK, `${url} redirects to https`) : warning(CHECK, error, REDIRECT_ADVICE);
  const token = await get({ server, path: CHALLENGE_PATH, headers: {} });
  if (!("status" in token) || !isOwnRefusal(token)) return [result];
  const detail = `Meridian responds to ${server}/.well-known/acme-challenge/ with ${token.status}, so the server cannot renew a certificate that way`;
  return [
    result,
    warning(
      CHECK,
      detail,
      'Put a route first that has the path "/.well-known/acme-challenge/*", and no guard of its own or of the site',
    ),
  ];
}

/** Whether Meridian itself has refused a request. An origin's error would have `fwd-status` in `Cache-Status`. */
const isOwnRefusal = (response: SeenResponse): boolean =>
  response.status >= 400 && isFromMeridian(response) && !/;fwd-status=/.test(response.headers["cache-status"] ?? "");
