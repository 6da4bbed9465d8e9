// The types of a latency report, which `--json` prints and the table and the page show. Times are milliseconds with
// three decimals, from writing the request to an open connection until the response's head has been read, without
// connecting. A page view lasts until the last byte of its last file.

import type { HitSource } from "../../config/runtime/metrics/hit-source.ts";
import type { EpochMillis, Millis } from "../../config/runtime/units.ts";
import type { ProbePlace } from "./places.ts";
import type { ProbeKind } from "./plan.ts";

/** Percentiles and extremes of one series. */
export interface LatencyDistribution {
  readonly p50: Millis;
  readonly p90: Millis;
  readonly p99: Millis;
  readonly min: Millis;
  readonly max: Millis;
  readonly mean: Millis;
}

/** All counted probes of one kind from one place. */
export interface Series {
  /** Successful probes; errors are not counted. */
  readonly count: number;
  readonly errors: number;
  /** Errors by message, most frequent first; at most five. */
  readonly errorKinds: Readonly<Record<string, number>>;
  /** Absent if no probe succeeded, and for page views. */
  readonly timeToFirstByte?: LatencyDistribution;
  /** The times of whole page views. Each view is one probe, but the counts by response include its files. */
  readonly pageView?: LatencyDistribution;
  /** The file of the page views with the highest median time, from its request to its last byte. */
  readonly slowestFile?: { readonly path: string; readonly p50: Millis };
  /** The median time until the whole body has arrived; absent if no body was read whole. */
  readonly timeToLastByteP50?: Millis;
  /** The median time of TCP and TLS from this place, which no other time includes. Emulated in the local run. */
  readonly handshakesP50?: Millis;
  /**
   * Every counted time, in the order of the responses, so that a later run can be compared with this one.
   */
  readonly times: readonly Millis[];
  /** Responses by cache result: `hit`, `stale hit`, `revalidated`, `shield` (a miss that the shield had cached), `miss`, `bypass`, `unknown`. */
  readonly outcomes: Readonly<Record<string, number>>;
  /** The series' hits by where they were served. Absent if there were none. */
  readonly hitsFrom?: Readonly<Record<HitSource, number>>;
  /** Responses by serving region, if they named one. */
  readonly regions: Readonly<Record<string, number>>;
  readonly statuses: Readonly<Record<string, number>>;
  /**
   * The median of each tier's part in `Server-Timing`, in milliseconds. `shard` is 0 if edges served the requests
   * alone.
   */
  readonly serverTimingP50: Readonly<Record<string, Millis>>;
}

/**
 * The phases of a first request over a new connection: medians in milliseconds, each from the end of the phase before
 * it.
 */
export interface ConnectionPhases {
  /** How many connections were opened. */
  readonly count: number;
  /** The DNS lookup; absent if the URL's host is an IP address. */
  readonly lookup?: Millis;
  readonly tcp?: Millis;
  readonly tls?: Millis;
  readonly firstByte?: Millis;
  /** Absent if no body was read whole. */
  readonly lastByte?: Millis;
}

/** What a series measured: whole page views, or else the time to first byte. */
export const timesOf = (series: Series | undefined): LatencyDistribution | undefined =>
  series?.pageView ?? series?.timeToFirstByte;

export interface PlaceReport extends ProbePlace {
  /** The region that served most of this place's probes through the CDN. */
  readonly region?: string;
  /**
   * The results by kind of probe. `direct` (without the CDN) is optional. `first` (a visit's first request) needs edge
   * copies, and is skipped at a fixed rate.
   */
  readonly series: Readonly<Partial<Record<ProbeKind, Series>>>;
}

export interface LatencyReport {
  readonly v: 1;
  /** The measured URL, and the origin's if it was measured too. */
  readonly url: string;
  readonly directUrl?: string;
  /** Set if whole page views were measured. `files` has the paths that each view loaded after the page. */
  readonly page?: { readonly files: readonly string[] };
  readonly startedAt: EpochMillis;
  readonly tookMillis: Millis;
  readonly samples: number;
  /** How many probes could run at a time, each on its own connection. */
  readonly concurrency: number;
  /** Set if requests were sent at a fixed rate. Then times count from when each request was due. */
  readonly perSecond?: number;
  /** The share of this machine's processors that was in use meanwhile, by any process: 0 to 1. */
  readonly machineBusy: number;
  /** The phases of a new connection from this machine to `url`. Absent if the first attempt got no response. */
  readonly newConnection?: ConnectionPhases;
  /** The same for `directUrl`. */
  readonly newDirectConnection?: ConnectionPhases;
  /**
   * `placed`: each probe named its place; `here`: all came from this machine's own address; `globalping`: they came
   * from Globalping's probes in other countries.
   */
  readonly clients: "placed" | "here" | "globalping";
  readonly places: readonly PlaceReport[];
  /** Caveats for the reader, in whole sentences. */
  readonly notes: readonly string[];
}

/** A report, or why the measurement could not be made, in words for the user. */
export type LatencyResult =
  { readonly kind: "measured"; readonly report: LatencyReport } | { readonly kind: "refused"; readonly detail: string };
