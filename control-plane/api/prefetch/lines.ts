// A prefetch's output, one JSON object per line: its start and extent, each finished visit (one URL in one region), and
// its end with the remaining URLs. Nothing else of a prefetch is stored.

import * as z from "zod";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";

const region = z.enum(REGION_IDS);
const count = z.int().min(0);

/**
 * The part of a sitemap or index that a request did not reach: `locations` entries, after the first `skip`. To
 * continue, send another request with this `sitemap` and `skip`.
 */
const unreadSchema = z.object({ sitemap: z.string(), skip: count, locations: count });

export type Unread = z.output<typeof unreadSchema>;

export const prefetchLineSchema = z
  .discriminatedUnion("kind", [
    z.object({
      kind: z.literal("began"),
      /**
       * The number of URLs to prefetch, including those from sitemaps. Each is fetched in `regions` regions. This API
       * request makes `visits` of those fetches.
       */
      urls: count,
      regions: count,
      visits: count,
      /**
       * How many sitemap entries exceed this request's limits; absent if 0. The final output line repeats this number,
       * but a client may disconnect earlier.
       */
      omitted: count.optional(),
    }),
    /** A sitemap that was read, or why it could not be read. */
    z.object({
      kind: z.literal("sitemap"),
      url: z.string(),
      locations: count,
      omitted: count,
      /**
       * The host in the sitemap's entries, if this deployment does not serve that host. The entries are then fetched
       * from the host that served the sitemap.
       */
      publicHost: z.string().optional(),
    }),
    z.object({ kind: z.literal("no-sitemap"), url: z.string(), detail: z.string() }),
    z.object({
      kind: z.literal("visited"),
      url: z.string(),
      region,
      status: z.int(),
      outcome: z.string(),
      stored: z.boolean().optional(),
      bytes: count,
      millis: z.number().min(0),
      /** Why browsers may still miss the cache. */
      detail: z.string().optional(),
    }),
    /**
     * A URL was skipped: its route is restricted to other regions or stores nothing, the token may not request it, or
     * its host is not the sitemap's.
     */
    z.object({
      kind: z.literal("passed-over"),
      url: z.string(),
      region: region.optional(),
      reason: z.enum(["residency", "not-cached", "token", "other-host"]),
    }),
    z.object({ kind: z.literal("failed"), url: z.string(), region: region.optional(), detail: z.string() }),
    z.object({
      kind: z.literal("ended"),
      /**
       * Fetches, counted by result: `failed` got no response or a status of 400 or more; `unstored` got a response that
       * was not stored.
       */
      warm: count,
      unstored: count,
      passedOver: count,
      failed: count,
      bytes: count,
      /** The URLs that this request had no time or room for. Send them in another request. */
      left: z.array(z.string()),
      /** How many sitemap entries exceeded the limits of one request. `unread` says where they are. */
      omitted: count,
      unread: z.array(unreadSchema).optional(),
    }),
  ])
  .meta({
    id: "PrefetchLine",
    example: {
      ...{ kind: "visited", url: "https://shop.example/", region: "weur", status: 200, outcome: "miss" },
      ...{ stored: true, bytes: 5120, millis: 84 },
    },
  });

export type PrefetchLine = z.output<typeof prefetchLineSchema>;

/** What was prefetched and what was not. Each count is of visits: one URL in one region. */
export const prefetchResultSchema = z
  .strictObject({
    urls: count.meta({ description: "URLs, including those of sitemaps" }),
    regions: count.meta({ description: "Regions in which each was requested" }),
    warm: count.meta({ description: "Stored now, including those that were already" }),
    alreadyWarm: count,
    unstored: count.meta({ description: "Fetched, but the origin or the route forbids storing" }),
    passedOver: count.meta({
      description: "Not requested: the route stores nothing, or is restricted to other regions. Of a refill: `skipped`",
    }),
    failed: count.meta({ description: "No response, or a status of 400 or more" }),
    bytes: count,
    omitted: count.meta({ description: "URLs and sitemaps beyond the limit of one prefetch" }),
    failures: z.array(z.strictObject({ url: z.string(), region: z.string().optional(), detail: z.string() })),
    skipped: z
      .array(z.strictObject({ url: z.string(), region: z.string(), reason: z.string(), detail: z.string() }))
      .optional()
      .meta({
        description:
          "What a refill has passed over and forgotten, which is no failure. Reasons: gone, moved, private, changed, route",
      }),
    uncountedSeconds: count.optional().meta({
      description: "A refill may not know the requests of so many seconds before its purge",
    }),
  })
  .meta({
    id: "PrefetchResult",
    example: {
      ...{ urls: 2, regions: 3, warm: 6, alreadyWarm: 1, unstored: 0, passedOver: 0, failed: 0 },
      ...{ bytes: 30_720, omitted: 0, failures: [] },
    },
  });

export type PrefetchResult = z.output<typeof prefetchResultSchema>;
