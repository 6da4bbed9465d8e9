// Remembers the cache keys that a shard has recently handed over (handover.ts). The next fill of such a key counts one
// extra visitor, and so waits longer for a connection (urgency.ts). Otherwise a page whose visitors never overlap could
// be handed over every time, and never be stored.

import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";

const RECENT_MILLIS = 10_000;
/** How many handed-over cache keys are remembered: enough for 200 handovers a second. */
const RECENT_KEYS = 2_048;

export class RecentHandovers {
  readonly #times = new Map<number, EpochMillis>();

  add(key: string, now: EpochMillis): void {
    setLatest(this.#times, hash32(key), now, RECENT_KEYS);
  }

  has(key: string, now: EpochMillis): boolean {
    const at = this.#times.get(hash32(key));
    return at !== undefined && now - at < RECENT_MILLIS;
  }
}
