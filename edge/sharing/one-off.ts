// A *one-off* is a response that the origin makes anew for each request, such as a captcha. Its headers can be those of
// a script that browsers must revalidate: `max-age=0` and an `ETag`. Only a second response tells the two apart.
//
// So a response without a TTL reaches a second request only once the origin has *confirmed* it, by a 304 or by sending
// it again. Usually a scout has got it before the fill (agreement.ts). If not, as after an edit, the fill serves only
// the request that began it, and the others share a revalidation. If that is new again, they stop waiting for each
// other.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { isStaticFile, lifetimeOf, predatesRequest } from "../http/freshness.ts";
import { isOriginError, type StoreResponse } from "../http/store.ts";
import type { Policy } from "../http/stored-response.ts";
import { streamPartOf } from "../http/stream-parts.ts";
import { selectDirectives } from "../http/targeted.ts";
import { wholeStatus } from "./outline.ts";

/**
 * Two fills within this time count as consecutive, and should bring the same content. People edit a page less often.
 */
const IN_A_ROW_MILLIS = 1_000;

/** A URL's last fill, while its response may be a one-off: the origin has neither repeated it nor sent a 304. */
export interface Unconfirmed {
  readonly tag: string | undefined;
  readonly requestAt: EpochMillis;
  readonly responseAt: EpochMillis;
  /** Two consecutive fills brought different content, and no 304 or repeated response has come since. */
  readonly keepsChanging?: boolean;
}

/** Whether a cacheable response may be a one-off: neither its headers nor its route show that it is meant for reuse. */
export function mayBeOneOff(
  { status, headers, responseAt }: Pick<StoreResponse, "status" | "headers"> & { readonly responseAt: EpochMillis },
  { policy, url }: { readonly policy: Policy; readonly url: string },
): boolean {
  const response = { status: wholeStatus(status), headers, bornAt: responseAt };
  const selected = selectDirectives(headers, policy.targets);
  const { noCache, staleIfError, staleWhileRevalidate = policy.staleWhileRevalidateSeconds } = selected.directives;
  // With `sameForAll`, even a heuristic or default TTL shows that the response may be reused.
  if (policy.sameForAll && !noCache && lifetimeOf(response, selected, policy, url).freshFor > 0) return false;
  // `assetSeconds` is ignored: it assumes that the response is a static file, which is in doubt here.
  const { freshFor, source } = lifetimeOf(response, selected, { ...policy, assetSeconds: undefined }, url);
  if (freshFor > 0 && source !== "heuristic" && !noCache) return false;
  if (isOriginError(status) || predatesRequest(response) || streamPartOf(headers, url) !== undefined) return false;
  const mayBeServedStale = !noCache && source !== "silent" && Boolean(staleWhileRevalidate || staleIfError);
  if (!mayBeServedStale) return true;
  // The origin's own stale-while-revalidate permits reuse of any type. A window from the route does not for images and
  // other files, which may be captchas.
  return isStaticFile(headers) && !selected.directives.staleWhileRevalidate;
}

/** Records another fill that may be a one-off. Sets `keepsChanging` if it closely follows the `last` such fill. */
export const afterUnconfirmed = (last: Unconfirmed | undefined, fill: Unconfirmed): Unconfirmed => ({
  ...fill,
  keepsChanging: last !== undefined && (last.keepsChanging || fill.requestAt - last.responseAt < IN_A_ROW_MILLIS),
});
