// The CDN's configuration for the suite: two regions, so that every request passes edge, shard and shield. Each setting
// that is not the default has its reason.

import type { ConfigInput } from "../../config/schema/schema.ts";

/** The region whose edge the suite's client contacts, and the one that talks to the suite's origin. */
export const CLIENT_REGION = "weur";
const SHIELD_REGION = "enam";

/** The configuration for an origin at this URL. */
export const conformanceConfig = (originUrl: string): ConfigInput => ({
  origins: {
    suite: {
      url: originUrl,
      shield: SHIELD_REGION,
      // Several hundred tests run at once, and many of them break their connection on purpose.
      maxConcurrent: 256,
      maxQueued: 10_000,
      breakerFailures: 1_000,
      retryBudget: 0,
    },
  },
  regions: { [CLIENT_REGION]: {}, [SHIELD_REGION]: {} },
  routes: [
    {
      name: "suite",
      origin: "suite",
      // The suite's responses vary by headers that are not in any cache key.
      forward: "all",
      // The suite expects behaviour that RFC 9111 permits and that Meridian enables only by a route's settings.
      storeSetCookie: "always",
      storePersonal: "explicit",
      storePost: "explicit",
      // One of the suite's origins confirms a tag with another one, and the suite expects the cache to accept that.
      notModified: "lenient",
    },
  ],
});
