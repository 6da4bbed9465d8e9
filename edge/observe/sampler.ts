// Chooses the requests that are looked at in detail, so that this costs the same however many there are. All choices
// follow from one random number, the draw in the request's id (edge/request/trace.ts). The samples therefore overlap:
// of the requests that Meridian itself chose to trace, the log has every one, unless its percentage is the smaller.

import { drawOf } from "../../config/runtime/metrics/past-requests.ts";
import type { TailLine } from "../../config/runtime/metrics/tail.ts";
import { TokenBucket } from "../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { type TraceContext, traceOf } from "../request/trace.ts";
import type { RequestRecord } from "./record.ts";

/**
 * How many requests a second an isolate counts by URL and tag, which takes 0.1 % of a processor. Above this rate it
 * samples.
 */
export const TOP_REQUESTS = 50;
/** The burst and the rate per second at which an isolate traces requests whose `traceparent` demands it. */
export const CLIENT_TRACES_BURST = 100;
export const CLIENT_TRACES_PER_SECOND = 10;
/** In a burst, the top lists sample at most this many times their usual requests per second. */
const BURST = 4;
const CLIENT_TRACES = { burst: CLIENT_TRACES_BURST, perSecond: CLIENT_TRACES_PER_SECOND };

const isAmong = (share: number, { request }: RequestRecord): boolean => share >= 1 || drawOf(request.requestId) < share;

export class Sampler {
  #second = 0;
  #requests = 0;
  #counted = 0;
  #share = 1;
  readonly #clientTraces = new TokenBucket(CLIENT_TRACES);

  /**
   * The request's weight in `meridian top`, that is, how many requests it represents; 0 if it is not sampled. While
   * there are few, all are counted. The sampling rate follows from the previous second, so of a sudden burst only the
   * first requests are counted.
   */
  weigh(record: RequestRecord): number {
    const second = Math.floor(record.response.respondedAt / 1_000);
    if (second !== this.#second) {
      // After a second without requests, count every request again.
      const last = second === this.#second + 1 ? this.#requests : 0;
      this.#share = Math.min(1, TOP_REQUESTS / last);
      this.#second = second;
      this.#requests = 0;
      this.#counted = 0;
    }
    this.#requests += 1;
    if (this.#counted >= BURST * TOP_REQUESTS || !isAmong(this.#share, record)) return 0;
    this.#counted += 1;
    return 1 / this.#share;
  }

  /** Whether a request is in a log of `percent` of all requests. */
  isLogged(record: RequestRecord, percent: number): boolean {
    return isAmong(percent / 100, record);
  }

  /**
   * A request's trace, if it is traced. A client's trace is continued if the client has sampled it, so any client can
   * request traces, and a collector may charge for each. Their rate is therefore limited.
   */
  trace({ request }: RequestRecord, percent: number, now: EpochMillis): TraceContext | undefined {
    const context = traceOf(request.received.headers.get("traceparent"), request.requestId, percent);
    if ((context.flags & 1) === 0) return undefined;
    if (context.parentId === undefined) return context;
    return this.#clientTraces.take(now) ? context : undefined;
  }
}

/**
 * The requests that `meridian tail` gets in one report. Each has the same chance, however many there are (reservoir
 * sampling, Vitter 1985, algorithm R), and those that are left out are counted.
 */
export class LineSample {
  #lines: TailLine[] = [];
  #requests = 0;

  /** Adds a request to a sample of at most `max`. */
  add(line: TailLine, max: number): void {
    this.#requests += 1;
    if (this.#lines.length < max) {
      this.#lines.push(line);
      return;
    }
    const position = Math.floor(drawOf(line.requestId) * this.#requests);
    if (position < max) this.#lines[position] = line;
  }

  /** Counts requests as left out of the sample. */
  omit(requests: number): void {
    this.#requests += requests;
  }

  /** The sample in the order of arrival, and the number of requests that are not in it. Begins a new one. */
  take(): { readonly lines: readonly TailLine[]; readonly omitted: number } {
    const lines = this.#lines.sort((a, b) => a.at - b.at);
    const omitted = this.#requests - lines.length;
    this.#lines = [];
    this.#requests = 0;
    return { lines, omitted };
  }
}
