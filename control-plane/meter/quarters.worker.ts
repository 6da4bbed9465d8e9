// Stores each finished quarter of an hour of a meter's history (history.ts) under a key of its own. The sums are cached
// until the next quarter begins, so an open dashboard reads no rows.

import { setLatest } from "../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import {
  endOfKeeping,
  HISTORY_HOURS,
  type Quarter,
  quarterToStore,
  startOfHistory,
  sumTraffic,
  type Traffic,
  trafficOfHosts,
} from "./history.ts";

/**
 * How many traffic summaries are cached, each with up to 350 URLs. Every period and set of hosts that a dashboard shows
 * needs one.
 */
const CACHED_SUMS = 32;

const PREFIX = "quarter ";
/** The storage key of a 15-minute record. Keys sort by time. */
const keyOf = (at: EpochMillis): string => PREFIX + new Date(at).toISOString();

export class StoredQuarters {
  readonly #storage: DurableObjectStorage;
  /** Cached sums of stored traffic, keyed by the hours and hosts that they cover. */
  readonly #sums = new Map<string, { readonly range: string; readonly traffic: Traffic }>();

  constructor(storage: DurableObjectStorage) {
    this.#storage = storage;
  }

  /** Stores a finished 15-minute traffic record, and deletes records older than a day. */
  async add(quarter: Quarter, now: EpochMillis): Promise<void> {
    const countOf = ({ tops }: Traffic): number => Object.keys(tops.paths ?? {}).length;
    let stored = quarterToStore(quarter);
    // If not all paths fit, those seen earlier in the day win ties. They are more likely real pages than a crawler's
    // URLs.
    if (countOf(stored) < countOf(quarter)) {
      const day = await this.traffic(HISTORY_HOURS, { ...quarter, tops: {} }, now);
      stored = quarterToStore(quarter, day.tops.paths);
    }
    await this.#storage.put(keyOf(quarter.at), stored);
    await this.#deleteOld(now);
  }

  /** Deletes the history that is a day old. Returns when the next row expires, if any is left. */
  async expire(now: EpochMillis): Promise<EpochMillis | undefined> {
    const [oldest] = (await this.#storage.list<Quarter>({ prefix: PREFIX, limit: 1 })).values();
    if (oldest === undefined || now < endOfKeeping(oldest)) return oldest && endOfKeeping(oldest);
    await this.#deleteOld(now);
    return this.expire(now);
  }

  async #deleteOld(now: EpochMillis): Promise<void> {
    const old = await this.#storage.list({ prefix: PREFIX, end: keyOf(startOfHistory(now, HISTORY_HOURS)) });
    await this.#storage.delete([...old.keys()]);
  }

  /**
   * Adds up the traffic of the last `hours`. `own` is the current 15-minute record. If given, `hosts` filters the URLs.
   */
  async traffic(
    hours: number,
    own: Quarter | undefined,
    now: EpochMillis,
    hosts?: readonly string[],
  ): Promise<Traffic> {
    const since = startOfHistory(now, hours);
    if (own === undefined || own.at < since) return sumTraffic([], now);
    // The range excludes the current record (`own`). After a crash it may be stored too, and would count twice.
    const [start, end] = [keyOf(since), keyOf(own.at)];
    const key = JSON.stringify([hours, hosts]);
    let sum = this.#sums.get(key);
    if (sum?.range !== start + end) {
      const quarters = await this.#storage.list<Quarter>({ start, end });
      const parts = [...quarters.values()].map((quarter) => trafficOfHosts(quarter, hosts));
      sum = { range: start + end, traffic: sumTraffic(parts, now) };
    }
    setLatest(this.#sums, key, sum, CACHED_SUMS);
    return sumTraffic([sum.traffic, trafficOfHosts(own, hosts)], now);
  }
}
