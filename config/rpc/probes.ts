// The probes of `POST /v1/diagnosis/probes`: what they request, and what they saw. They settle what the platform's
// documentation leaves open. These are observations only; `meridian doctor` evaluates them.
// `POST /v1/diagnosis/origins` uses the same objects to time origins.

import type { RegionId } from "../runtime/geo/regions.ts";

/** A resource at a configured origin. */
export interface ProbedUrl {
  /** The origin's name in the configuration. */
  readonly origin: string;
  /** Path and query. */
  readonly path: string;
  /** The site's host, for an origin with `host: "client"`. */
  readonly clientHost: string;
  /** Headers that the route adds. */
  readonly fields: Readonly<Record<string, string>>;
}

/** Why a probe has no result. */
export interface ProbeError {
  readonly fault: string;
}

/** The headers of a response that probes report. No cookie and no body is ever reported. */
export const PROBED_HEADERS = [
  "cache-tag",
  "cf-cache-status",
  "cf-mitigated",
  "content-encoding",
  "content-length",
  "content-type",
  "etag",
  "location",
  "meridian-request-id",
] as const;

export interface ProbedResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly fields: Readonly<Record<string, string>>;
}

export type ProbedReply = ProbedResponse | ProbeError;

/**
 * The requests for each URL, in this order. The command line sends the same ones to the origin itself. Only the last accepts
 * an encoding, because a conversion weakens entity tags. Earlier releases do not send that one.
 */
export const PROBE_REQUESTS = [
  { name: "GET", method: "GET", headers: { "accept-encoding": "identity" } },
  { name: "a second GET", method: "GET", headers: { "accept-encoding": "identity" } },
  { name: "HEAD", method: "HEAD", headers: { "accept-encoding": "identity" } },
  { name: "a range", method: "GET", headers: { "accept-encoding": "identity", range: "bytes=0-0" } },
  { name: "a GET that accepts encodings", method: "GET", headers: { "accept-encoding": "br, gzip" } },
] as const;

export interface UrlProbe {
  /** One for each of `PROBE_REQUESTS`, up to the first error. */
  readonly replies: ProbedReply[];
  /**
   * Whether a request returned to an edge of this deployment. Absent if the origin is not fetched by a name of
   * the site, and in earlier releases.
   */
  readonly returned?: boolean | undefined;
  /**
   * For an origin whose `host` needs the platform's `resolveOverride`: two GETs with it, and one without. They carry no
   * secret.
   */
  readonly override?: { readonly with: ProbedReply[]; readonly without: ProbedReply } | undefined;
}

/** How far calls got, and the error that ended them. Without one, the probe stopped by itself. */
export interface ProbedCalls {
  readonly reached: number;
  readonly error?: string | undefined;
}

/** What an object's clock showed after a computation had made a timer of 1 ms late. All count from the timer's start. */
export interface ProbedClock {
  /** In the timer's callback. */
  readonly inTimerMillis: number;
  /** In the next event, after a second overdue timer was cleared. */
  readonly afterTimerMillis: number;
  /** After a call to another object, less the time of such a call. */
  readonly passedMillis: number;
}

export interface ProbeResults {
  /** One for each sample. */
  readonly clock: ProbedClock[] | ProbeError;
  /** Nested calls. It counts invocations, including the Worker's own. */
  readonly chain: ProbedCalls | ProbeError;
  /** Round trips between two objects, one after another. */
  readonly roundTrips: ProbedCalls | ProbeError;
  /** Of `LIMITS.probeBurst` calls from one object to another, how many arrived before any got a response. */
  readonly callsAtOnce: number | ProbeError;
  /** When the responses to as many concurrent HEADs for the last URL arrived, in milliseconds. */
  readonly fetchMillis: number[] | ProbeError;
  /** Each of these two bursts was charged to two requests. Releases up to 0.20.0 charge one. */
  readonly splitsBursts?: true;
  /** In the order of the request. */
  readonly urls: (UrlProbe | ProbeError)[];
}

/** How an origin responded to consecutive HEADs. The first, which opens the connection, is not timed. */
export interface HeadTimes {
  readonly status: number;
  /** Whether a cache gave one of the responses. It may run on the origin's own machine. */
  readonly isCached: boolean;
  readonly headMillis: number[];
}

export type RegionTimes = { readonly region: RegionId } & (HeadTimes | ProbeError);

/** An origin's times from each region that may be its shield. */
export interface OriginTimes {
  /** The origin's name in the configuration. */
  readonly origin: string;
  readonly shield: RegionId;
  /** The setting that would select another shield. */
  readonly decidedBy: "place" | "shield";
  readonly regions: RegionTimes[];
}
