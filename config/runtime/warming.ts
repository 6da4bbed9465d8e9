// The control API's request to the edge to fetch a URL like a client in a region, so that it is stored there. The edge
// decides which URLs are allowed (a configured route, within its residency) and follows the path of clients' requests.
// The types are here because the control plane does not depend on the edge.

import type { RegionId } from "./geo/regions.ts";
import type { Bytes, Millis } from "./units.ts";

/** A body that is read once. Reading throws if the body ends early, and leaving it cancels the rest. */
export type Chunks = AsyncIterable<Uint8Array>;

export interface WarmQuery {
  /** Absolute, as clients use it. */
  readonly url: string;
  /** The region whose caches are warmed; without one, the region that would serve a client from `from`. */
  readonly region?: RegionId;
  /** The place of the client to imitate, as in `Meridian-From`: its country may be in the key. */
  readonly from?: string;
  /** The id of a purge's receipt: older responses do not count as warm. */
  readonly after?: string;
  /** The caller reads the body of a response with status 200. Routes that store nothing are then requested too. */
  readonly keep?: true;
  /** Visitors got status 200, and this media type if it is known. No other response is stored. */
  readonly like?: { readonly type?: string | undefined };
  /** As in `PopularUrl`. With a variant, only that one is requested, and only on the visitors' route. */
  readonly variant?: string | undefined;
  readonly route?: string | undefined;
}

/** What the control API sends to a region's warmer (edge/serve/warmer.worker.ts). */
export interface WarmOrder {
  readonly v: 1;
  readonly queries: readonly WarmQuery[];
  readonly concurrency: number;
  /** The warmer responds after this time at the latest. */
  readonly withinMillis: Millis;
}

export type Warmed =
  /** Without `content`, the body was read to its end. `stored` is absent if another request's fill decides it. */
  | {
      readonly kind: "answered";
      readonly region: RegionId;
      readonly status: number;
      readonly outcome: string;
      readonly stored?: boolean;
      /** Why it was not stored, as in the `detail` of Cache-Status. */
      readonly cause?: string;
      /** The only Accept-Language that was warmed, if the URL varies by that header. */
      readonly onlyLanguage?: string;
      /** The query named no country, and visitors who have one get another cached response. */
      readonly lacksCountry?: true;
      /** The response varies by a header that did not select the query's `variant`, so visitors need another one. */
      readonly variesMore?: true;
      /** The absolute target, if the response is a redirect. */
      readonly redirect?: string;
      /** The hosts by which the route's origin may call itself. */
      readonly originHosts?: readonly string[];
      readonly bytes: Bytes;
      readonly took: Millis;
      /** With `keep`: the body, which the caller must begin to read. */
      readonly content?: Chunks;
    }
  /** The query is invalid for every client. */
  | { readonly kind: "invalid"; readonly parameter: "url" | "from" | "after"; readonly detail: string }
  /** The request is valid, but there is nothing to warm. */
  | { readonly kind: "passed-over"; readonly reason: "residency" | "not-cached" }
  | { readonly kind: "failed"; readonly detail: string };

/** Timeouts of an origin, of Meridian, and of Cloudflare in front of an origin. */
const TIMEOUTS: ReadonlySet<number> = new Set([408, 504, 522, 524]);

/** Whether a visit has timed out, or got no whole response, which is how a silent node or body shows. */
export const isWorthRepeating = (warmed: Warmed): boolean =>
  warmed.kind === "failed" || (warmed.kind === "answered" && TIMEOUTS.has(warmed.status));
