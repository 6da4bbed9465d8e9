// The relay's health check. Its response has only numbers, because it needs no token. Its status is 200 even while the
// API is unavailable: a supervisor that then restarted the relay, or sent it no requests, would only lose purges.

import type { RequestHead } from "./request-head.ts";

/**
 * The health check's path. It is not `/` or `/health`, which may be the site's pages: FOSHttpCache refreshes a page by
 * a GET to the relay, and that must fail visibly.
 */
export const HEALTH_PATH = "/healthz";

export interface Health {
  /** Purges that wait to be sent, or for their receipt. */
  readonly unsent: number;
  /** How long the oldest unsent purge has waited; 0 if there is none. */
  readonly oldestUnsentSeconds: number;
  /** Purges that the API has refused. The relay retries them at its next start, perhaps with a better token. */
  readonly refused: number;
}

/**
 * Whether a request is a health check. Requests from web pages, recognised by headers such as `Referer`, never count.
 */
export const isHealthCheck = ({ method, target, headers }: RequestHead): boolean =>
  (method === "GET" || method === "HEAD") &&
  target.split("?")[0] === HEALTH_PATH &&
  !["origin", "sec-fetch-site", "referer"].some((name) => headers.has(name));
