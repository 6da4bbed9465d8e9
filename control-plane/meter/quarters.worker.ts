// Stores the finished quarters of a meter's history (history.ts), each under a key of its own. Their sums are kept until
// the next quarter begins, so an open dashboard reads no rows.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { HISTORY_HOURS, type Quarter, startOfHistory, sumTraffic, type Traffic } from "./history.ts";

const PREFIX = "quarter ";
/** Keys sort by time. */
const keyOf = (at: EpochMillis): string => PREFIX + new Date(at).toISOString();

export class StoredQuarters {
  readonly #storage: DurableObjectStorage;
  /** By the hours that they cover. */
  readonly #sums = new Map<number, { readonly range: string; readonly traffic: Traffic }>();

  constructor(storage: DurableObjectStorage) {
    this.#storage = storage;
  }

  /** Stores a quarter that has ended, and deletes those that the history does not reach any more. */
  async add(quarter: Quarter, now: EpochMillis): Promise<void> {
    await this.#storage.put(keyOf(quarter.at), quarter);
    const old = await this.#storage.list({ prefix: PREFIX, end: keyOf(startOfHistory(now, HISTORY_HOURS)) });
    await this.#storage.delete([...old.keys()]);
  }

  /** The traffic of the last `hours`, with that of the ledger's own quarter. */
  async traffic(hours: number, own: Quarter | undefined, now: EpochMillis): Promise<Traffic> {
    const since = startOfHistory(now, hours);
    if (own === undefined || own.at < since) return sumTraffic([], now);
    // After a crash, the ledger's quarter may have a row too.
    const [start, end] = [keyOf(since), keyOf(own.at)];
    let sum = this.#sums.get(hours);
    if (sum?.range !== start + end) {
      const quarters = await this.#storage.list<Quarter>({ start, end });
      sum = { range: start + end, traffic: sumTraffic([...quarters.values()], now) };
      this.#sums.set(hours, sum);
    }
    return sumTraffic([sum.traffic, own], now);
  }
}
