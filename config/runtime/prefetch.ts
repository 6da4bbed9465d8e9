// The control API's request to the edge to fetch a URL like a client in a region, so that it is stored there. The edge
// decides which URLs are allowed (a configured route, within its residency) and follows the path of clients' requests.
// The types are here because the control plane does not depend on the edge.

import type { MemoryOnly } from "./explain/explanation.ts";
import type { RegionId } from "./geo/regions.ts";
import type { Bytes, Millis } from "./units.ts";

/** A body that is read once. Reading throws if the body ends early, and leaving it cancels the rest. */
export type Chunks = AsyncIterable<Uint8Array>;

export interface PrefetchQuery {
  /** The absolute URL, as clients use it. */
  readonly url: string;
  /** The region whose caches are filled; without one, the region that would serve a client from `from`. */
  readonly region?: RegionId;
  /** The place of the client to imitate, as in `Meridian-From`: its country may be in the key. */
  readonly from?: string;
  /** The id of a purge. Responses that this purge invalidates do not count as cached. */
  readonly after?: string;
  /**
   * Request headers that select the variant, by lower-case name. The query is invalid if one is a credential, or is not
   * in the route's variants or key. With `keep` they are not sent, and only have to suit some route.
   */
  readonly givenHeaders?: Readonly<Record<string, string>> | undefined;
  /** Set to only validate the query. Nothing is requested, so a valid query is passed over as `not-cached`. */
  readonly isDryRun?: true;
  /**
   * Set if the caller wants to read the body of a 200 response. The URL is then requested even if its route stores
   * nothing.
   */
  readonly keep?: true;
  /**
   * Set by a refill: the response is stored only if it has status 200 and the media type that visitors got, if known.
   */
  readonly like?: { readonly type?: string | undefined };
  /** The variant that visitors requested, as in `PopularUrl`. Only that variant is fetched, and only on `route`. */
  readonly variant?: string | undefined;
  readonly route?: string | undefined;
}

/** What the control API sends to a region's refiller (edge/tools/refiller.worker.ts). */
export interface RefillOrder {
  readonly v: 1;
  readonly queries: readonly PrefetchQuery[];
  readonly concurrency: number;
  /** The refiller responds after this time at the latest. */
  readonly withinMillis: Millis;
}

/** Why a build's script or style sheet is not on disk. `no-disk`: the disk cache is off. `refused`: the write failed. */
export type NotOnDisk = MemoryOnly | "no-disk" | "refused";

export type Prefetched =
  /**
   * The prefetch got a response. Its body is in `content`, or else has been read completely. `stored` is absent if
   * another request's fill decides whether the response is stored.
   */
  | {
      readonly kind: "answered";
      readonly region: RegionId;
      readonly status: number;
      readonly outcome: string;
      readonly stored?: boolean;
      /** Why the response was not stored, as in the `detail` of Cache-Status. */
      readonly cause?: string;
      /** Why a build's script or style sheet would not outlast the next build. `deleted`: the origin lacks it. */
      readonly risk?: NotOnDisk | "deleted" | undefined;
      /** Whether the response is HTML. */
      readonly isPage?: boolean;
      /** The only Accept-Language that was prefetched, if the URL varies by that header. */
      readonly onlyLanguage?: string;
      /** Set if each User-Agent has its own variant, so that no browser gets the prefetched response. */
      readonly variesByAgent?: true;
      /**
       * Set if the `PrefetchQuery` named no country, but visitors from a known country get a different cached response.
       */
      readonly lacksCountry?: true;
      /**
       * Set if the response varies by a header that is missing from `PrefetchQuery.variant`. Visitors may then miss the
       * prefetched response.
       */
      readonly variesMore?: true;
      /** The absolute target, if the response is a redirect. */
      readonly redirect?: string;
      /** The hosts, with any port, that the route's origin may use for itself. */
      readonly originHosts?: readonly string[];
      readonly bytes: Bytes;
      readonly took: Millis;
      /** The body, if the `PrefetchQuery` has set `keep`. The caller must begin to read it. */
      readonly content?: Chunks;
    }
  /** The query is invalid; `parameter` names the member at fault. */
  | { readonly kind: "invalid"; readonly parameter: "url" | "from" | "after" | "headers"; readonly detail: string }
  /** The request is valid, but there is nothing to prefetch. */
  | { readonly kind: "passed-over"; readonly reason: "residency" | "not-cached" }
  | { readonly kind: "failed"; readonly detail: string };

/** Timeouts of an origin, of Meridian, and of Cloudflare in front of an origin. */
const TIMEOUTS: ReadonlySet<number> = new Set([408, 504, 522, 524]);

/**
 * Whether prefetching a URL should be retried: it timed out, or got no complete response, as happens when a node or a
 * body stalls.
 */
export const isWorthRepeating = (prefetched: Prefetched): boolean =>
  prefetched.kind === "failed" || (prefetched.kind === "answered" && TIMEOUTS.has(prefetched.status));
