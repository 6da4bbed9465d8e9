// Keeps the requests that edges report for `meridian tail` until the listeners' next query, in memory only. It also
// decides how much each edge may report, by the number of isolates that do. Everything is bounded, and what is dropped
// is counted.

import {
  matchesFilter,
  type TailFilter,
  type TailLine,
  type TailQuota,
  type TailReport,
  type TailRequest,
  type TailResponse,
  type TailWatch,
} from "../../config/runtime/metrics/tail.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { METER_LIMITS } from "./limits.ts";

/** How many requests a meter buffers for `meridian tail`: a second's worth, at about 300 bytes each. */
export const TAIL_LINES = 1_024;
/**
 * How many requests a region's edges together may report each second for `meridian tail`. `TAIL_REPORTS_PER_SECOND`
 * limits their messages to a fifth of the meter's capacity.
 */
export const TAIL_LINES_PER_SECOND = 400;
export const TAIL_REPORTS_PER_SECOND = 200;
/** How many `meridian tail` listeners a meter remembers: many more than a team has. */
const MAX_LISTENERS = 64;
/**
 * The maximum total length of the listeners' filters, which reach edges in a header of every shard response. Beyond it,
 * edges report all requests, and only the meter filters.
 */
const TAIL_FILTER_CHARACTERS = 2_048;
/** A listener that has not polled for this long is gone, and so is an edge that has not reported. */
const LISTENER_MILLIS = 10_000;
/** How often shards are notified of `meridian tail` listeners. A shard forgets a listener after three times as long. */
export const WATCH_RENEWED_MILLIS = 5_000;

export class TailBuffer {
  /** The buffer's unique name, which shows whether a listener's position is from an earlier buffer. */
  readonly #name: string;
  #lines: readonly TailLine[] = [];
  /** How many requests edges have reported, and how many they have left out. */
  #arrived = 0;
  #omitted = 0;
  readonly #listeners = new Map<string, { readonly filter: TailFilter; readonly at: EpochMillis }>();
  /** The isolates that have reported, with the time of their last report. */
  readonly #sources = new Map<string, EpochMillis>();
  #toldAt: EpochMillis | undefined;

  /** `name` must differ from that of every earlier buffer. */
  constructor(name: string) {
    this.#name = name;
  }

  /** Returns the requests that a listener has not seen yet, and registers its filter until it stops polling. */
  read({ listener, filter, after }: TailRequest, now: EpochMillis): TailResponse {
    for (const [name, { at }] of this.#listeners) if (now - at > LISTENER_MILLIS) this.#listeners.delete(name);
    if (!this.#listeners.has(listener)) this.#toldAt = undefined;
    setLatest(this.#listeners, listener, { filter, at: now }, MAX_LISTENERS);
    const next = { meter: this.#name, lines: this.#arrived, omitted: this.#omitted };
    if (after === undefined) return { v: 1, lines: [], omitted: 0, next };
    const before = after.meter === this.#name ? after : { lines: 0, omitted: 0 };
    const missed = this.#arrived - before.lines;
    const lines = missed === 0 ? [] : this.#lines.slice(-missed);
    const omitted = this.#omitted - before.omitted + missed - lines.length;
    return { v: 1, lines: lines.filter((line) => matchesFilter(filter, line)), omitted, next };
  }

  /** The filters of the current listeners, for edges to apply. Undefined without listeners. */
  wanted(now: EpochMillis): TailWatch | undefined {
    const present = [...this.#listeners.values()].filter(({ at }) => now - at <= LISTENER_MILLIS);
    if (present.length === 0) return undefined;
    const filters = present.map(({ filter }) => filter);
    const isLong = JSON.stringify(filters).length > TAIL_FILTER_CHARACTERS;
    return { lasts: millis(3 * WATCH_RENEWED_MILLIS), filters: isLong ? [{}] : filters };
  }

  /** The listeners' filters to send to all shards; undefined if these were sent recently. */
  watchUpdate(now: EpochMillis): TailWatch | undefined {
    if (this.#toldAt !== undefined && now - this.#toldAt < WATCH_RENEWED_MILLIS) return undefined;
    this.#toldAt = now;
    return this.wanted(now);
  }

  /**
   * Adds an edge's report. Returns how long the edge must wait before its next report, and how many requests that may
   * contain.
   */
  add({ source, lines, omitted }: TailReport, now: EpochMillis): TailQuota {
    this.#lines = [...this.#lines, ...lines].slice(-TAIL_LINES);
    this.#arrived += lines.length;
    this.#omitted += omitted;
    this.#sources.delete(source);
    this.#sources.set(source, now);
    // Forgets silent and surplus isolates. The map has the least recent first.
    for (const [name, at] of this.#sources) {
      if (now - at <= LISTENER_MILLIS && this.#sources.size <= METER_LIMITS.meterSources) break;
      this.#sources.delete(name);
    }
    const pause = Math.max(1_000, (1_000 * this.#sources.size) / TAIL_REPORTS_PER_SECOND);
    const share = (TAIL_LINES_PER_SECOND * pause) / 1_000 / this.#sources.size;
    return { v: 1, pause: millis(pause), lines: Math.max(1, Math.floor(share)) };
  }
}
