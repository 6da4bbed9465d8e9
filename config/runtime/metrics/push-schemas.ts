// The schemas and types of the records that isolates push to a meter, which validates them
// (control-plane/meter/push.ts). Edges and shards import only the types.

import * as z from "zod";
import type { Frozen } from "../frozen.ts";
import { epochMillis, millis } from "../units.ts";
import { HIT_SOURCES } from "./hit-source.ts";
import { LABEL_VALUES } from "./metric-catalogue.ts";

export const values = z.record(z.string(), z.number());
const texts = z.array(z.string());
const instant = z.number().transform(epochMillis);
const count = z.number().min(0);

/** The record of similar requests for one URL that missed the cache and got the same caching headers. */
export type Miss = Frozen<z.output<typeof miss>>;
const miss = z.object({
  /** The URL, with the query parameters that are in the cache key. A long value is replaced by its hash. */
  url: z.string(),
  route: z.string(),
  /** Why the request missed, as in config/runtime/explain/causes.ts. */
  cause: z.string(),
  /** The kind of content that was requested. */
  wants: z.enum(["asset", "download", "embedded", "events", "page"]),
  /** The names of the request's cookies that may affect the response. An empty cookie's name ends with `=`. */
  cookies: texts,
  /**
   * The names of the request's headers that a fill would not send. Headers that all browsers send are listed only if
   * they may affect the response.
   */
  withheld: texts,
  /**
   * A hash of the request values that select a variant of the URL: the headers in `Vary` and cookies in the key, for
   * example.
   */
  variant: z.string(),
  status: z.int(),
  /** The response's caching headers, by lower-case name. */
  fields: z.record(z.string(), z.string()),
  /** The names of the cookies that the response sets. A deleted cookie's name ends with `=`. */
  setCookies: texts,
  /** The request's Accept begins with `text/html`, as when a browser opens a page. */
  acceptsHtml: z.literal(true).exactOptional(),
  /** The body is known to change between equal requests, as with a nonce. */
  isUnsteady: z.literal(true).exactOptional(),
  firstAt: instant,
  lastAt: instant,
});

/** The counts for one name in a list, such as a URL or a tag. */
export type TopCounts = Frozen<z.output<typeof topCounts>>;
export const topCounts = z.object({
  requests: z.number().min(0),
  /** The requests that the region did not serve from its cache, by cause. */
  causes: values,
  /**
   * The most requests that this entry may have had before it entered a full list. This is the count of the entry that
   * it evicted.
   */
  before: z.number().min(0),
  /** How many of `requests` the hit ratio excludes, such as blocked ones; absent if 0. `causes` counts them too. */
  excluded: z.number().min(0).exactOptional(),
  /** In the list `misses`: the record that describes the miss. */
  miss: miss.exactOptional(),
  /** In the list `paths`: the sum of the times to first byte. */
  millis: z.number().exactOptional(),
  /** In the lists `paths` and `failures`: the latest response. */
  latest: z.object({ at: instant, status: z.int(), content: z.enum(LABEL_VALUES.content) }).exactOptional(),
  /** In the list `paths`: the responses with 4xx, and the latest of them. */
  clientErrors: z.object({ count: z.number().min(0), at: instant, status: z.int() }).exactOptional(),
  /** In the list `paths`: the number of consecutive errors up to the latest response. */
  failedInRow: z.number().min(0).exactOptional(),
  /** In the list `paths`: the visitors that were served, as hashes of their addresses and User-Agents. */
  served: z.number().min(0).exactOptional(),
  /**
   * In the list `paths`: the visitors that got a 4xx other than 404 since the last successful response. If Meridian
   * itself refused a visitor, the set has its address but not its User-Agent.
   */
  refused: z.number().min(0).exactOptional(),
  /**
   * In the list `paths`: a request count that decays with time (`recentRequestsOf`), as of the latest response. Absent
   * if it equals `requests`.
   */
  recent: z.number().min(0).exactOptional(),
  /**
   * Set if a response for this URL was shared by all visitors. The URL is then public, so lists need not hide possible
   * secrets in it.
   */
  isShared: z.literal(true).exactOptional(),
});

export type CountryCounts = Frozen<z.output<typeof countryCounts>>;
export const countryCounts = z.object({
  requests: count,
  hits: count,
  /** The sum of the times to first byte. */
  millis: count,
  /** Requests to which an edge responded by itself, such as redirects. Any region's meter may count them. */
  atEdge: count,
  /** Requests that the hit ratio excludes. Absent without any. */
  excluded: count.exactOptional(),
});

/** A URL's request count, and details of its latest response. */
export type PopularUrl = Frozen<z.output<typeof popularUrl>>;
export const popularUrl = z.object({
  /** The URL as a fill sends it to the origin. */
  url: z.string(),
  /** The visitors' country, if that is in the cache key. */
  country: z.string().optional(),
  /** The name of the route that matched, if it has `when` conditions. */
  route: z.string().optional(),
  /** The request headers that selected the response, as a `variantKey`. */
  variant: z.string().optional(),
  requests: z.number().min(0),
  /** Set to delete the URL's entry, because its page is gone. `requests` is then 0. */
  isGone: z.literal(true).optional(),
  /** The response's tags, as concatenated hashes (`tagCode`). */
  tags: z.string().optional(),
  /** The response's media type, if it is the same for all visitors. */
  type: z.string().optional(),
  isImmutable: z.literal(true).optional(),
});

/** A request that a meter stores for `meridian logs` (past-requests.ts). */
export type PastRequest = Frozen<z.output<typeof pastRequest>>;
const timing = z.number().transform(millis).exactOptional();
const optionalText = z.string().exactOptional();
export const pastRequest = z.object({
  requestId: z.string(),
  at: instant,
  /** The time until the response's headers. */
  took: z.number().transform(millis),
  method: z.string(),
  scheme: z.string(),
  /** Host with its port, as the client wrote it. */
  host: z.string(),
  /** Path and query, shortened to `LIMITS.tailPathCharacters`. */
  path: z.string(),
  route: z.string(),
  status: z.int(),
  /** How the request was served, as metrics name it: `hit`, `miss`, `bypass` and so on. */
  outcome: z.string(),
  by: z.string(),
  /** Where a hit was served; absent for other outcomes. */
  hitFrom: z.enum(HIT_SOURCES).exactOptional(),
  /** Why the request missed or was refused: a cause as in `meridian top`, or an error's code. Absent for hits. */
  cause: optionalText,
  /** The client's network, or its address if the configuration says so. Absent on routes with `residency`. */
  client: optionalText,
  country: optionalText,
  agent: optionalText,
  etag: optionalText,
  /** When the origin sent or last confirmed a cached response. */
  fetchedAt: instant.exactOptional(),
  cacheStatus: z.array(z.string()),
  timings: z.object({ route: timing, shard: timing, shield: timing, origin: timing }),
  weight: z.number().min(1),
});
