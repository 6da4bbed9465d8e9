// Holds the filters of the people who listen with `meridian tail`. A region's meter sends the filters to its shards.
// The shards add them to their responses, so that edges learn which requests to report. The filters expire unless the
// meter repeats them.

import type { TailWatch } from "../../config/runtime/metrics/tail.ts";
import { addMillis, type EpochMillis, millis } from "../../config/runtime/units.ts";

export class TailListeners {
  #watch: { readonly filters: TailWatch["filters"]; readonly until: EpochMillis } | undefined;

  listen({ filters, lasts }: TailWatch, now: EpochMillis): void {
    this.#watch = { filters, until: addMillis(now, lasts) };
  }

  /** The listeners' filters, and how long they last. Undefined if nobody listens. */
  watch(now: EpochMillis): TailWatch | undefined {
    if (this.#watch === undefined || this.#watch.until <= now) return undefined;
    return { filters: this.#watch.filters, lasts: millis(this.#watch.until - now) };
  }
}
