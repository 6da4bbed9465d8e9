// The response of `GET /v1/explain`: where and how a request would be served, and what each region has stored for it.
// The edge computes it and the control API forwards it, so it is defined here. The edge imports only the types.

import * as z from "zod";
import type { Frozen } from "../frozen.ts";
import { REGION_IDS } from "../geo/regions.ts";
import { adviceListSchema } from "./advice-schema.ts";
import { COUNTRY_RULES, MEMORY_ONLY, NOT_COPIED_BECAUSE, NOT_WARMED } from "./explanation.ts";

const region = z.enum(REGION_IDS);
const count = z.number().min(0);
const namedOrigin = z.strictObject({ name: z.string(), url: z.string() });

const storedVariantSchema = z.strictObject({
  tiers: z.array(z.enum(["memory", "disk"])),
  memoryOnly: z.enum(MEMORY_ONLY).optional().meta({ description: "Why it will not be written to disk" }),
  notWarmed: z.enum(NOT_WARMED).optional().meta({ description: "Why `warmRegions` does not apply to it" }),
  matches: z.boolean().meta({ description: "Whether it is the variant for the request's fields" }),
  selectedBy: z.record(z.string(), z.string()).meta({
    description: "The request fields that select it, with normalized values; empty if it serves every request",
  }),
  status: z.int(),
  bytes: count.optional().meta({ description: "Of the body; absent if unknown" }),
  ageSeconds: count,
  freshSeconds: z.number().meta({ description: "The freshness left; negative: for how long it has been stale" }),
  tags: z.array(z.string()),
  purges: z
    .array(
      z.strictObject({
        id: z.string().meta({ description: "The id of its receipt" }),
        /** Such as `tag product-7` or `everything`. A folded purge shows the wider scope. */
        scope: z.string(),
        soft: z.boolean(),
        known: z.boolean().meta({
          description: "Whether it was known when the response's fetch began, so that it does not affect the response",
        }),
      }),
    )
    .meta({ description: "The latest purges that match it" }),
});

const liveRegionSchema = z.strictObject({
  region,
  state: z.enum(["alive", "cut-off", "silent", "excluded"]).meta({
    description:
      "cut-off: it may lack purges; silent: it did not respond in time; excluded: the route's residency excludes it, so it was not queried",
  }),
  drained: z.boolean(),
  shard: z.int().min(0).meta({ description: "The shard that owns the key" }),
  stored: z.array(storedVariantSchema).meta({ description: "The variant for the request comes first" }),
  learned: z
    .strictObject({
      harmless: z.array(z.string()).meta({ description: "Visitors who have them get the shared response" }),
      suspect: z.array(z.string()).meta({ description: "A visitor who had them got another response" }),
      compared: z.array(z.string()).meta({ description: "New values are still compared" }),
    })
    .optional()
    .meta({ description: "What visitors' own responses have shown about cookies (`name=`) and headers" }),
  next: z
    .strictObject({
      /**
       * `hit`: a fresh stored response; `stale`: a stale one, while a new one is fetched;
       * `confirmed`: the stored response, if the next tier confirms it; `fetched`: a response from the next tier; `bypass`:
       * the origin's own response; `error`: an error of ours; `elsewhere`: this region does not serve it; `edge`: the edge
       * responds by itself.
       */
      outcome: z.enum(["hit", "stale", "confirmed", "fetched", "bypass", "error", "elsewhere", "edge"]),
      text: z.string(),
      cause: z
        .string()
        .optional()
        .meta({ description: "Why the origin would get the whole request, as in the `detail` of Cache-Status" }),
    })
    .meta({ description: "What the next request to this region would get, as a word and as a sentence" }),
});

const explainedShardSchema = z
  .strictObject({
    region: z.enum(REGION_IDS),
    index: z.int(),
    ring: z.string(),
    earlierIndex: z
      .int()
      .optional()
      .meta({ description: "After a change: the shard from which it fetches what it lacks" }),
  })
  .meta({
    description: "Owner of the key in the first region; absent if the edge sends the request straight to the origin",
  });

export const explanationShape = z.strictObject({
  url: z.string(),
  method: z.string(),
  route: z.string(),
  mode: z.enum(["cache", "bypass"]),
  cause: z.string().optional().meta({
    description: "Why this request bypasses the cache although its route caches, as in the `detail` of Cache-Status",
  }),
  /** The cache key; absent for responses that are never stored. */
  key: z.string().optional(),
  client: z.strictObject({
    coordinates: z.strictObject({ latitude: z.number(), longitude: z.number() }),
    country: z.string().optional(),
    /** How the client's place was determined. */
    source: z.string(),
    dataCentre: z.string().optional().meta({
      description:
        "Code of the platform's data centre that most likely accepts the client's connection; in the local run, the emulated one",
    }),
  }),
  edgeAnswer: z
    .strictObject({
      status: z.int(),
      reason: z.string().meta({ description: "The code of a refusal, `redirect` or `preflight`" }),
      text: z.string(),
    })
    .optional()
    .meta({
      description:
        "The edge's own response, because of the route's actions. Rate limits and waiting rooms are left out",
    }),
  edge: z
    .strictObject({
      copies: z.boolean(),
      because: z.enum(NOT_COPIED_BECAUSE).optional().meta({ description: "Why it keeps no copy" }),
      leaseSeconds: count.optional().meta({ description: "For how long a copy is served without a shard, at most" }),
      text: z.string(),
    })
    .optional()
    .meta({
      description: "Whether the client's data centre keeps a copy. With `live=true`, the stored response counts too",
    }),
  /** In the order in which they are tried. */
  regions: z.array(
    z.strictObject({
      region,
      distanceKm: count,
      rttMillis: count.meta({ description: "The round trip by which the region is ranked" }),
      rttSource: z.enum(["measured", "published", "distance"]).meta({
        description: "Measured by the edge, estimated from published times, or estimated from the distance",
      }),
      reason: z.string(),
      avoided: z
        .strictObject({ since: z.string(), because: z.enum(["lost", "slow"]) })
        .optional()
        .meta({
          description:
            "Since when the edge that explains tries this region last: it did not respond (lost), or was slow",
        }),
    }),
  ),
  excluded: z
    .array(z.strictObject({ region, because: z.enum(["drained", "residency"]) }))
    .optional()
    .meta({ description: "The configured regions that get no requests for this URL, and why" }),
  shard: explainedShardSchema.optional(),
  shield: z.strictObject({ region, index: z.int() }).optional().meta({
    description:
      "The only node that contacts the origin for this key; absent if the edge sends the request straight to the origin",
  }),
  byCountry: z
    .array(z.enum(COUNTRY_RULES))
    .optional()
    .meta({ description: "What the client's country decides for this URL; absent if nothing" }),
  origin: namedOrigin,
  replicas: z
    .strictObject({
      primary: z.string(),
      whyPrimary: z
        .string()
        .optional()
        .meta({ description: "As `meridian-primary` in Cache-Status; absent if a replica is used" }),
      text: z.string(),
    })
    .optional()
    .meta({ description: "With replicas: why `origin` is used. Only `live=true` shows recent purges and changes" }),
  image: z
    .strictObject({
      width: z.int().optional(),
      format: z.string().optional(),
      reason: z.string().optional(),
      text: z.string(),
    })
    .optional()
    .meta({
      description: "For an image on a route with `images`: its width and format, or the `reason` for the original",
    }),
  originPath: z
    .string()
    .optional()
    .meta({ description: "Path and query for the origin; absent unless the route rewrites them" }),
  actions: z
    .strictObject({
      site: z.array(z.string()).meta({ description: "Those beside `routes` that apply here" }),
      route: z.array(z.string()).meta({ description: "The route's own" }),
      off: z.array(z.string()).meta({ description: "Those of the site that the route switches off" }),
    })
    .optional()
    .meta({ description: "The names of the actions, by where they come from; absent without any" }),
  guardedBy: z.array(z.string()).optional().meta({
    description: "Routes whose guards apply too, because they match the path with or without a final slash",
  }),
  ownCode: z
    .array(z.enum(["fetch", "fetchOrigin"]))
    .optional()
    .meta({
      description: "The handlers of meridian.worker.ts, which an explanation does not run; absent without any",
    }),
  otherOrigins: z.array(namedOrigin).optional().meta({ description: "Tried in this order if `origin` fails" }),
  varyWithheld: z.array(z.string()).optional().meta({
    description: "Request fields in the origin's `Vary` that shared fills do not forward to it",
  }),
  live: z.array(liveRegionSchema).optional().meta({
    description: "With `live=true`: what each region has stored now, and what the next request there would get",
  }),
  recentCause: z.string().optional().meta({
    description: "With `live=true`: the main cause of the last minutes' misses of its path, if it had any",
  }),
  advice: adviceListSchema,
  /** The matching route's caching settings, with defaults filled in. */
  rules: z.strictObject({
    ttl: z.record(z.string(), z.unknown()),
    key: z.record(z.string(), z.unknown()),
    residency: z.array(region).optional(),
    whenCutOff: z.enum(["serve", "revalidate", "refuse"]),
    sameForAll: z.boolean().optional().meta({ description: "Absent unless it is set" }),
    unknownCookies: z.enum(["compare", "ignore", "origin"]).optional().meta({ description: "Absent unless it is set" }),
  }),
});

/** An explanation as the edge computes it. The control API adds what only the meters know. */
export type Explanation = Frozen<Omit<z.output<typeof explanationShape>, "recentCause" | "advice">>;
/** A region that may serve the explained request, and the reason for its rank. */
export type ExplainedRegion = Explanation["regions"][number];
export type EdgeTier = NonNullable<Explanation["edge"]>;
export type ReplicaChoice = NonNullable<Explanation["replicas"]>;
/** What one region has stored for a URL now. */
export type LiveRegion = Frozen<z.output<typeof liveRegionSchema>>;
export type LearnedTraits = NonNullable<LiveRegion["learned"]>;
/** One stored response for a URL, without its content. */
export type StoredVariant = LiveRegion["stored"][number];
/** A purge that matches a stored response. Only each hub's latest purge of a scope is listed, the latest first. */
export type MatchingPurge = StoredVariant["purges"][number];

/** An explanation, or the invalid part of the query and why. */
export type Explained =
  | { readonly kind: "explained"; readonly explanation: Explanation }
  | { readonly kind: "invalid"; readonly parameter: "url" | "from" | "method" | "fields"; readonly detail: string };
