// Limits *catch-up fills*, with which a shard later stores the files that it has handed over (handover.ts). Many such
// files are never requested again, and storing all would raise the platform's bill by a fifth. Popular files get stored
// anyway (recent-handovers.ts).

import type { EpochMillis } from "../../../config/runtime/units.ts";

/** A shard begins a catch-up fill only with fewer flights than this: about a second's work with a distant shield. */
export const MAX_FLIGHTS_TO_CATCH_UP = 16;
const CATCH_UP_RATE: Rate = { burst: 16, intervalMillis: 30_000 };

interface Rate {
  readonly burst: number;
  readonly intervalMillis: number;
}

export class CatchUpAllowance {
  readonly #rate: Rate;
  #fullAt = 0;

  constructor(rate: Rate = CATCH_UP_RATE) {
    this.#rate = rate;
  }

  /** Whether the rate limit allows another fill. If so, counts the fill. */
  take(now: EpochMillis): boolean {
    const { burst, intervalMillis } = this.#rate;
    const fullAt = Math.max(this.#fullAt, now) + intervalMillis;
    if (fullAt - now > burst * intervalMillis) return false;
    this.#fullAt = fullAt;
    return true;
  }
}
