// Sends the requests with which `init` inspects a site: GETs, one after the other, with limits on time and size. All of
// them go to the address that the user gave, whichever `Host` they have and wherever the site redirects.

import { STRANGER_ADDRESS } from "../../edge/request/forwarded.ts";
import { fetchResponse } from "../site/fetch-response.node.ts";
import { DIRECT_HEADER_BYTES } from "../site/long-headers.ts";
import { withoutZoneCache, zoneSignsOf } from "../site/zone-signs.ts";
import type { FetchSite, Seen } from "./seen.ts";

/** How long `init` waits for the rest of a response. The beginning of a page that never ends is enough. */
const LOOK_BODY_MILLIS = 5_000;

const NAVIGATION = { "user-agent": "meridian-init", accept: "text/html,*/*;q=0.8", "sec-fetch-dest": "document" };
/**
 * The address of fills, so that `init` sees what the cache will get. `Forwarded` is left out: some frameworks would then
 * ignore `X-Forwarded-Host`, which naming.ts tests.
 */
const AS_STRANGER = { "x-forwarded-for": STRANGER_ADDRESS, "x-real-ip": STRANGER_ADDRESS };

/**
 * Sends requests to the server at `origin` until `signal` aborts. `bodyMillis` is the timeout for a response's body.
 */
export const siteFetcherOf =
  (origin: string, signal: AbortSignal, bodyMillis: number = LOOK_BODY_MILLIS): FetchSite =>
  async (path, sent = {}): Promise<Seen> => {
    const request = { server: origin, path, headers: { ...NAVIGATION, ...AS_STRANGER, ...sent } };
    const response = await fetchResponse(request, { signal, bodyMillis, headerBytes: DIRECT_HEADER_BYTES });
    if ("status" in response)
      return { ...response, path, headers: withoutZoneCache(response), zoneSigns: zoneSignsOf(response) };
    throw new Error(response.clause, { cause: response });
  };
