// The responses that `init` saw when it inspected a site, each with its request's path.

import { someOf } from "../../config/runtime/text/wording.ts";
import { STRANGER_ADDRESS } from "../../edge/request/forwarded.ts";
import { hostsIn, htmlOf, mediaTypeOf, redirectTarget, type SeenResponse } from "../site/response.ts";
import type { ZoneSign } from "../site/zone-signs.ts";

/** One response of the site, to a guest without cookies. */
export interface Seen extends SeenResponse {
  readonly path: string;
  /**
   * Signs that a Cloudflare zone has changed the response. `headers` omits the age and TTL that Cloudflare's cache has
   * added.
   */
  readonly zoneSigns?: readonly ZoneSign[];
  /** If the response sets cookies: the `Cookie` header of a second request, and the response to that. */
  readonly returning?: { readonly cookie: string; readonly response: SeenResponse };
}

/**
 * Requests a path from the site's server, with further headers such as `host`. Rejects with a `NoResponse` as cause.
 */
export type FetchSite = (path: string, headers?: Readonly<Record<string, string>>) => Promise<Seen>;

/** Where a response of `site` (scheme and host) redirects to; undefined if it does not. */
export const redirectOf = (one: Seen, site: string): URL | undefined => redirectTarget(one, new URL(site + one.path));

/** Whether a page or feed has a URL with this host anywhere. */
export const mentions = (one: Seen, host: string): boolean =>
  /html|xml/.test(mediaTypeOf(one)) && hostsIn(one.body).includes(host);

const FILLS_ADDRESS = new RegExp(`(?<!\\d)${RegExp.escape(STRANGER_ADDRESS)}(?!\\d)`);

/** Whether a page prints the address of fills, which `init`'s requests carry too. */
export const showsFillsAddress = (one: Seen): boolean => FILLS_ADDRESS.test(htmlOf(one));

/** Lists the first three responses' paths for a message. */
export function listed(seen: readonly Seen[]): string {
  const paths = seen.map(({ path }) => path);
  return someOf(paths.slice(0, 3), paths.length);
}
