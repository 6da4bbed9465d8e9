// The response of `GET /v1/explain`: where and how a URL would be served to a client at a given place, and why. The
// edge computes it with the same functions that serve requests; the control API only forwards it, so the type is here.
// Nothing is fetched from an origin or stored for an explanation.

import type { TripSource } from "../geo/expected-trip.ts";
import type { Coordinates, RegionId } from "../geo/regions.ts";
import type { Kilometres, Millis } from "../units.ts";
import type { VersionContent, VersionId } from "../version.ts";

export interface ExplainQuery {
  readonly url: string;
  /** Where the client is, as in `Meridian-From`: a country, an address or `lat,long`. Absent: an unknown place. */
  readonly from?: string;
  readonly method: string;
  /** The client's request headers, which may select a variant or be a part of the key. */
  readonly headers?: readonly (readonly [string, string])[];
  /** The request's body, for requests that are cached by their body. */
  readonly content?: string;
  /** The version of the configuration to explain; by default the present one. */
  readonly version?: VersionContent & { readonly id: VersionId };
  /** Whether to query every region for what it has stored. */
  readonly live?: boolean;
}

/** A region that may serve the explained request, and the reason for its rank. */
export interface ExplainedRegion {
  readonly region: RegionId;
  readonly distanceKm: Kilometres;
  /**
   * The round trip by which the region is ranked: from the client's data centre, or in the local run from the client.
   */
  readonly rttMillis: Millis;
  readonly rttSource: TripSource;
  readonly reason: string;
  /**
   * Set if the edge that computed the explanation tries this region last, because the region was silent or slow.
   * `since` is in ISO 8601.
   */
  readonly avoided?: { readonly since: string; readonly because: "lost" | "slow" };
}

/** A region that gets no requests for a URL, and why. */
export interface ExcludedRegion {
  readonly region: RegionId;
  readonly because: "drained" | "residency";
}

/** A purge that matches a stored response. Only each hub's latest purge of a scope is listed. */
export interface MatchingPurge {
  readonly id: string;
  /** The purged scope, such as `tag product-7` or `everything`. A folded purge shows the wider scope. */
  readonly scope: string;
  readonly soft: boolean;
  /** Whether the purge was already known when the response's fetch began. If so, it does not affect the response. */
  readonly known: boolean;
}

/** Why a response is not written to disk: its size, being a range, its `Cache-Groups`, or its short lifetime. */
export const MEMORY_ONLY = ["large", "part", "groups", "short-lived"] as const;
export type MemoryOnly = (typeof MEMORY_ONLY)[number];

/** One stored response for a URL, without its content. */
export interface StoredVariant {
  readonly tiers: readonly ("memory" | "disk")[];
  readonly memoryOnly?: MemoryOnly;
  readonly notWarmed?: NotWarmed;
  /** Whether this response is the variant for the request's headers. */
  readonly matches: boolean;
  /** The request headers that select the variant, with their normalized values; empty if it serves every request. */
  readonly selectedBy: Readonly<Record<string, string>>;
  readonly status: number;
  /** The body's size; absent if unknown. */
  readonly bytes?: number;
  readonly ageSeconds: number;
  /** The remaining freshness. If negative, how long the response has been stale. */
  readonly freshSeconds: number;
  readonly tags: readonly string[];
  /**
   * The purges that match the response, the latest first. Purges that were known when its fetch began have no effect.
   */
  readonly purges: readonly MatchingPurge[];
}

/**
 * What the next request would get. `hit`: a fresh stored response; `stale`: a stale one, while a new one is fetched;
 * `confirmed`: the stored response, if the next tier confirms it; `fetched`: a response from the next tier; `bypass`:
 * the origin's own response; `error`: an error of ours; `elsewhere`: this region does not serve it; `edge`: the edge
 * responds by itself.
 */
export type NextOutcome = "hit" | "stale" | "confirmed" | "fetched" | "bypass" | "error" | "elsewhere" | "edge";

/** What one region has stored for a URL now. */
export interface LiveRegion {
  readonly region: RegionId;
  /** `excluded`: the route's residency forbids the region to store or serve the URL, so it was not queried. */
  readonly state: "alive" | "cut-off" | "silent" | "excluded";
  /** Whether the region serves no clients at the moment. */
  readonly drained: boolean;
  /** The shard that owns the key. */
  readonly shard: number;
  readonly stored: readonly StoredVariant[];
  /** Which cookies and headers change the response. Absent if none has been compared. */
  readonly learned?: LearnedTraits | undefined;
  readonly next: {
    readonly outcome: NextOutcome;
    readonly text: string;
    /** Why the origin would get the whole request (causes.ts). */
    readonly cause?: string;
  };
}

/** Which cookies and headers change a URL's response, according to comparisons. Cookies are listed as `name=`. */
export interface LearnedTraits {
  /** The cookies and headers that do not change the response. Visitors who send them get the shared response. */
  readonly harmless: readonly string[];
  /** Traits with which a visitor got a different response from the origin. */
  readonly suspect: readonly string[];
  /** Undecided traits: some values have made no difference, and new values are still compared. */
  readonly compared: readonly string[];
}

/** Why edges keep no copy of a response. */
export const NOT_COPIED_BECAUSE = ["uncached", "route", "residency", "private", "cut-off", "large", "changed"] as const;
export type NotCopied = (typeof NOT_COPIED_BECAUSE)[number];

/**
 * Whether the client's data centre keeps a copy of a response. Stored responses are considered only if
 * `ExplainQuery.live` is set.
 */
export interface EdgeTier {
  readonly copies: boolean;
  readonly because?: NotCopied;
  /** The longest time for which the edge serves a copy without contacting a shard. Set only if `copies` is true. */
  readonly leaseSeconds?: number;
  readonly text: string;
}

/** The kinds of rule that can depend on a visitor's country. */
export const COUNTRY_RULES = ["route", "access", "key"] as const;
export type CountryRule = (typeof COUNTRY_RULES)[number];

/**
 * For an origin with replicas: why the request goes to the server in the explanation's `origin`. Recent purges and
 * changes are considered only with `live`.
 */
export interface ReplicaChoice {
  readonly primary: string;
  /** Why the primary is used, as in `meridian-primary` of Cache-Status; absent if a replica is used. */
  readonly whyPrimary?: string | undefined;
  readonly text: string;
}

export interface Explanation {
  readonly url: string;
  readonly method: string;
  readonly route: string;
  readonly mode: "cache" | "bypass";
  /** Why this request bypasses the cache although its route caches (causes.ts). */
  readonly cause?: string;
  /** Cache key; absent for responses that are never stored. */
  readonly key?: string;
  readonly client: {
    readonly coordinates: Coordinates;
    readonly country?: string;
    /** How the client's place was determined. */
    readonly source: string;
    /** The platform's data centre that most likely accepts the client's connection; locally, the emulated one. */
    readonly dataCentre?: string;
  };
  /**
   * The response, if the route's actions make the edge respond without a region or an origin. `reason` is a refusal's
   * error code, `redirect` or `preflight`.
   */
  readonly edgeAnswer?: { readonly status: number; readonly reason: string; readonly text: string };
  /** Whether the edge stores copies. Absent if the edge responds by itself. */
  readonly edge?: EdgeTier;
  /** The regions in the order in which they are tried. */
  readonly regions: readonly ExplainedRegion[];
  /** All other configured regions; absent if there are none. */
  readonly excluded?: readonly ExcludedRegion[];
  /**
   * The shard that owns the cache key in the first region tried. Absent if there is no region, or if the edge sends the
   * request straight to the origin.
   */
  readonly shard?: {
    readonly region: RegionId;
    readonly index: number;
    readonly ring: string;
    /**
     * The shard that owned the key before the region's shards changed. The new owner queries it for responses that it
     * lacks.
     */
    readonly earlierIndex?: number;
  };
  /**
   * The only shard that contacts the origin for this key. Absent if the request goes from the edge straight to the
   * origin.
   */
  readonly shield?: { readonly region: RegionId; readonly index: number };
  /** The kinds of rule that depend on the client's country for this URL; absent if none does. */
  readonly byCountry?: readonly CountryRule[];
  /** The origin that is tried first. */
  readonly origin: { readonly name: string; readonly url: string };
  readonly replicas?: ReplicaChoice;
  /** Path and query for the origin; absent unless the route rewrites them. */
  readonly originPath?: string;
  /** For an image on a route with `images`: its width and format, or the `reason` why the original is served. */
  readonly image?: {
    readonly width?: number;
    readonly format?: string;
    readonly reason?: string;
    readonly text: string;
  };
  /**
   * The names of the actions that apply, by where they are configured. `off` lists the site-wide actions that the route
   * switches off. Absent without any.
   */
  readonly actions?: Readonly<Record<"site" | "route" | "off", readonly string[]>>;
  /**
   * Other routes whose guards, such as passwords, also apply, because they match the path with or without a final
   * slash. Absent without any.
   */
  readonly guardedBy?: readonly string[];
  /** The handlers of meridian.worker.ts, which an explanation does not run; absent without any. */
  readonly ownCode?: readonly ("fetch" | "fetchOrigin")[];
  /** The site's other origins, in the order in which they are tried if `origin` fails; absent if there are none. */
  readonly otherOrigins?: readonly { readonly name: string; readonly url: string }[];
  /** Request headers in the origin's `Vary` that are not forwarded to it; absent if there are none. */
  readonly varyWithheld?: readonly string[];
  /** What each region has stored now, in the order of `REGION_IDS`. Only if the query sets `live`. */
  readonly live?: readonly LiveRegion[];
  /** The matching route's caching settings, with defaults filled in. */
  readonly rules: {
    readonly ttl: Readonly<Record<string, unknown>>;
    readonly key: Readonly<Record<string, unknown>>;
    readonly residency?: readonly RegionId[];
    readonly whenCutOff: "serve" | "revalidate" | "refuse";
    readonly sameForAll?: boolean | undefined;
    readonly unknownCookies?: "compare" | "ignore" | "origin" | undefined;
  };
}

/** An explanation, or the invalid part of the query and why. */
export type Explained =
  | { readonly kind: "explained"; readonly explanation: Explanation }
  | { readonly kind: "invalid"; readonly parameter: "url" | "from" | "method" | "fields"; readonly detail: string };

/** Why other regions do not fetch a stored response, although its route has `warmRegions` (edge/shard/warming.ts). */
export const NOT_WARMED = [
  "replicas",
  "resized",
  "status",
  "no-file",
  "short-lived",
  "served-stale",
  "large",
  "selected",
] as const;
export type NotWarmed = (typeof NOT_WARMED)[number];
