// The schemas and types of the probes' requests and results (probes.ts). The edge imports only the types.

import * as z from "zod";
import { LIMITS } from "../limits.ts";
import { REGION_IDS } from "../runtime/geo/regions.ts";

export const probedUrlSchema = z.strictObject({
  origin: z.string().max(256).meta({ description: "The name of a configured origin" }),
  path: z
    .string()
    .max(LIMITS.urlCharacters)
    .regex(/^\/[!-~]*$/, "must begin with /, and have only visible ASCII"),
  clientHost: z.string().max(260).meta({ description: 'The site\'s host, for an origin with host: "client"' }),
  fields: z
    .record(z.string().regex(/^[a-z0-9_-]{1,64}$/, "must be a field's name in lower case"), z.string().max(8_192))
    .refine((headers) => !("upgrade" in headers), "must not have upgrade")
    .meta({ description: "Request fields that the route adds" }),
});

const orError = <Schema extends z.ZodType>(schema: Schema) => z.union([schema, z.object({ fault: z.string() })]);
/** `fields` has the response's `PROBED_HEADERS`, by lower-case name. */
const replySchema = orError(z.object({ status: z.int(), fields: z.record(z.string(), z.string()) }));
/** How many calls a probe made before `error` stopped it. Without an error, the probe ended at its own maximum. */
const callsSchema = orError(z.object({ reached: z.int(), error: z.string().optional() }));

/**
 * One test of a Durable Object's clock. The probe starts timers of 1 and 2 ms, and keeps the processor busy so that
 * both are late. All times count from the timers' start.
 */
const clockSchema = z.object({
  /** The clock's reading in the callback of the probe's overdue 1 ms timer. */
  inTimerMillis: z.number(),
  /** The clock's reading one event after the probe's overdue 1 ms timer has fired, with no timer left pending. */
  afterTimerMillis: z.number(),
  /**
   * The time that really passed since the probe started its timers. A call to another object updates the clock first,
   * and that call's duration is subtracted.
   */
  passedMillis: z.number(),
});

const bodyEndSchema = z.enum(["broke-off", "ended"]);
/** Two GETs with the platform's `resolveOverride` and one without. They carry no secret. */
const overrideSchema = z.object({ with: z.array(replySchema), without: replySchema });

export const probesShape = z.strictObject({
  acceptEncoding: z
    .object({ field: z.string().optional(), client: z.string().optional() })
    .meta({ description: "This request's Accept-Encoding as the Worker sees it, and cf.clientAcceptEncoding" }),
  clock: orError(z.array(clockSchema)).meta({
    description: "For each sample, an object's clock in a late timer's callback, in the next event, and after a call",
  }),
  brokenBodies: orError(z.object({ made: bodyEndSchema, forwarded: bodyEndSchema })).meta({
    description:
      "How a body that broke off in an object ended at the edge, if the object made it, and if it forwarded it",
  }),
  chain: callsSchema.meta({
    description: "How many invocations nested calls reached, and the error that ended them",
  }),
  roundTrips: callsSchema.meta({ description: "The same for consecutive round trips between two objects" }),
  callsAtOnce: orError(z.int()).meta({ description: "How many of one object's calls were open at once" }),
  fetchMillis: orError(z.array(z.number())).meta({ description: "The times of concurrent HEADs for the last URL" }),
  fetcher: orError(z.object({ startMillis: z.number(), callMillis: z.number() })).meta({
    description: "The times of an object's first and second call to a new fetcher",
  }),
  fetcherRead: replySchema.optional().meta({ description: "The reply to a GET for the last URL through a fetcher" }),
  isUnlimited: z.boolean().optional().meta({ description: 'Whether MERIDIAN_CONNECTIONS is "unlimited"' }),
  urls: z
    .array(
      orError(
        z.object({
          replies: z.array(replySchema),
          returned: z.boolean().optional(),
          override: overrideSchema.optional(),
        }),
      ),
    )
    .meta({
      description:
        "For each URL, the replies to two GETs, a HEAD and a range; for an origin with a host, also to GETs with and without resolveOverride; for an origin with a name of the site, whether a request returned to an edge",
    }),
});

const regionSchema = z.enum(REGION_IDS);
/** The first HEAD opens the connection, and is not timed. `isCached` also counts a cache on the origin's machine. */
const regionTimesSchema = z.union([
  z.object({ region: regionSchema, status: z.int(), isCached: z.boolean(), headMillis: z.array(z.number()).min(1) }),
  z.object({ region: regionSchema, fault: z.string() }),
]);

export const originTimesShape = z.strictObject({
  origins: z.array(
    z.object({
      origin: z.string(),
      shield: regionSchema,
      decidedBy: z.enum(["place", "shield"]).meta({ description: "The setting that would select another shield" }),
      regions: z.array(regionTimesSchema).meta({
        description: "For each region that residency allows, the times of consecutive HEADs on an open connection",
      }),
    }),
  ),
});

export type ProbedUrl = Readonly<z.output<typeof probedUrlSchema>>;
/** Why a probe has no result. */
export type ProbeError = { readonly fault: string };
export type ProbedReply = z.output<typeof replySchema>;
export type ProbedResponse = Exclude<ProbedReply, ProbeError>;
export type ProbedCalls = Exclude<z.output<typeof callsSchema>, ProbeError>;
export type ProbedClock = z.output<typeof clockSchema>;
/** How a body without a length ended for its reader: with an error, or as if it were whole. */
export type BodyEnd = z.output<typeof bodyEndSchema>;
export type ProbeResults = Omit<z.output<typeof probesShape>, "acceptEncoding">;
export type ProbedBodies = Exclude<ProbeResults["brokenBodies"], ProbeError>;
export type FetcherTimes = Exclude<ProbeResults["fetcher"], ProbeError>;
/** `replies` has one reply for each of `PROBE_REQUESTS`, up to the first error. */
export type UrlProbe = Exclude<ProbeResults["urls"][number], ProbeError>;
export type RegionTimes = z.output<typeof regionTimesSchema>;
/** How an origin responded to consecutive HEADs. */
export type HeadTimes = Omit<Exclude<RegionTimes, ProbeError>, "region">;
/** An origin's response times from each region that may be its shield. */
export type OriginTimes = z.output<typeof originTimesShape>["origins"][number];
