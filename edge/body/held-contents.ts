// The memory of contents that an edge isolate reads for cache keys. A client that sends slowly could otherwise fill it.
// The platform may end an invocation in the middle of the code, which then never returns its reservation, so each one
// expires.

import { addMillis, type EpochMillis, type Millis } from "../../config/runtime/units.ts";

/** Memory for the content of one request. */
export interface Reservation {
  /** Returns what is not needed. */
  shrink(size: number): void;
  end(): void;
}

export class HeldContents {
  readonly #most: number;
  readonly #lasts: Millis;
  readonly #hold: (byteLength: number) => void;
  /** In the order in which they expire. */
  readonly #held = new Map<symbol, { size: number; readonly until: EpochMillis }>();
  #size = 0;

  /** At most `most` bytes; no reservation lasts longer than `lasts`. `hold` counts them in the isolate's budget. */
  constructor(most: number, lasts: Millis, hold: (byteLength: number) => void) {
    this.#most = most;
    this.#lasts = lasts;
    this.#hold = hold;
  }

  /** Undefined if there is not enough memory. */
  reserve(size: number, now: EpochMillis): Reservation | undefined {
    for (const [id, { until }] of this.#held) {
      if (until > now) break;
      this.#resize(id, 0);
    }
    if (this.#size + size > this.#most) return undefined;
    const id = Symbol("content");
    this.#held.set(id, { size: 0, until: addMillis(now, this.#lasts) });
    this.#resize(id, size);
    return { shrink: (to) => this.#resize(id, to), end: () => this.#resize(id, 0) };
  }

  #resize(id: symbol, size: number): void {
    const held = this.#held.get(id);
    if (held === undefined) return;
    const change = size - held.size;
    held.size = size;
    this.#size += change;
    this.#hold(change);
    if (size === 0) this.#held.delete(id);
  }
}
