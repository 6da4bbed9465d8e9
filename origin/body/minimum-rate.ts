// Enforces a minimum rate of a body: a number of bytes per time spent waiting for its sender. Time without a pending
// read does not count, so a sender is never blamed for a slow reader. A burst earns no credit for a later pause. This
// file keeps no timer and reads no clock. Web servers limit uploads alike (Apache's `RequestReadTimeout`, Kestrel's
// `MinRequestBodyDataRate`).

import { LIMITS } from "../../config/limits.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";

/** A minimum rate: at least `bytes` must arrive in every period `within` of waiting for the sender. */
export interface MinRate {
  readonly bytes: number;
  readonly within: Millis;
}

/** The minimum rate of uploads, and of responses that keep a slot. */
const MIN_RATE: MinRate = { bytes: LIMITS.minRateBytes, within: millis(LIMITS.minRateMillis) };

export class MinimumRate {
  readonly #rate: MinRate;
  #bytes = 0;
  #waited = 0;

  constructor(rate = MIN_RATE) {
    this.#rate = rate;
  }

  /** How much longer to wait for the sender before the body counts as too slow. */
  get left(): Millis {
    return millis(Math.max(0, this.#rate.within - this.#waited));
  }

  /** Records how long the sender was waited for, and how many bytes it then sent. */
  add(waited: Millis, bytes: number): "in-time" | "too-slow" {
    this.#waited += waited;
    this.#bytes += bytes;
    if (this.#waited >= this.#rate.within) return "too-slow";
    if (this.#bytes >= this.#rate.bytes) {
      this.#bytes = 0;
      this.#waited = 0;
    }
    return "in-time";
  }
}
