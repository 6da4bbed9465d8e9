// Which hubs this hub has heard, and when (docs/consistency.md, rule 4). A hub is heard if it has joined and answered a query,
// and this hub has stored all events that the answer named. A hearing counts from before the query. So a purge that the
// other hub had at that time is known here. An incoming message alone proves nothing, since it may be old.

import type { EpochMillis, Millis } from "../../../config/units.ts";
import type { RegionId } from "../../../config/world/regions.ts";

export class Hearing {
  readonly #askedAt = new Map<RegionId, EpochMillis>();

  /** `region`'s hub answered a query sent at `askedAt`, and this hub has all events that the answer named. */
  heard(region: RegionId, askedAt: EpochMillis): void {
    const before = this.#askedAt.get(region);
    if (before === undefined || askedAt > before) this.#askedAt.set(region, askedAt);
  }

  /** The log was abandoned, and its hearings with it. */
  forget(): void {
    this.#askedAt.clear();
  }

  /** Whether a region's hub was heard by a query sent at most `within` before `now`. */
  isHeard(region: RegionId, now: EpochMillis, within: Millis): boolean {
    const askedAt = this.#askedAt.get(region);
    // A clock that was set back voids the hearing instead of extending it.
    // mutant: hearing-for-ever
    return askedAt !== undefined && now >= askedAt && now - askedAt <= within;
  }
}
