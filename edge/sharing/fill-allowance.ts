// How many new URLs may be filled right after their first request, so that the second visitor gets a hit. Most URLs of a
// real site are requested once, and such a fill doubles their cost. Without allowance, the second visitor's request is
// the fill. So a crawler's 1,000 pages cost at most 1,016 requests.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { isColdKey } from "../../config/runtime/spelling/cold-path.ts";

/** The largest allowance. An isolate of the local run begins with it. */
export const MOST_EARLY_FILLS = 16;
/** The fills that a deployed shard adds to the allowance at its first start. A region has four shards by default. */
export const EARLY_FILLS_OF_SHARD = 4;
/** This many hits on any URLs earn a fill. */
export const HITS_PER_EARLY_FILL = 1_000;

export class FillAllowance {
  /** The allowance, measured in hits. */
  #credit = 0;
  #isLimited = true;
  /** Hashes of the keys that were filled early and have had no hit yet. */
  readonly #unused = new Map<number, true>();

  add(fills: number): void {
    this.#earn(fills * HITS_PER_EARLY_FILL);
  }

  /** Removes the limit for a site's tests, whose results must not depend on how many pages earlier tests have visited. */
  lift(): this {
    this.#isLimited = false;
    return this;
  }

  /** Takes one fill from the allowance, if any is left. The key's first hit refunds it. */
  take(key: string): boolean {
    if (!this.#isLimited) return true;
    if (this.#credit < HITS_PER_EARLY_FILL || isColdKey(key)) return false;
    this.#credit -= HITS_PER_EARLY_FILL;
    setLatest(this.#unused, hash32(key), true, MOST_EARLY_FILLS);
    return true;
  }

  countHit(key: string): void {
    this.#earn(this.#unused.delete(hash32(key)) ? HITS_PER_EARLY_FILL : 1);
  }

  #earn(hits: number): void {
    this.#credit = Math.min(this.#credit + hits, MOST_EARLY_FILLS * HITS_PER_EARLY_FILL);
  }
}
