// How many new URLs may be filled right after their first request, so that the second visitor gets a hit. Most URLs of a
// real site are requested once, and such a fill doubles their cost. Without allowance, the second visitor's request is
// the fill. So a crawler's 1,000 pages cost at most 1,016 requests.
// **Decided: for a slow page, the second visitor's time comes before the origin's load.** Such pages have an allowance
// of their own, which hits earn much sooner.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { isColdKey } from "../../config/runtime/spelling/cold-path.ts";
import type { Fields } from "../http/fields.ts";
import type { Timings } from "../tier/wire.ts";

/** The largest allowance. An isolate of the local run begins with it. */
export const MOST_EARLY_FILLS = 16;
/** The fills that a deployed shard adds to the allowance at its first start. A region has four shards by default. */
export const EARLY_FILLS_OF_SHARD = 4;
/** This many hits on any URLs earn a fill. */
export const HITS_PER_EARLY_FILL = 1_000;
/** This many earn a fill of a slow page. On real logs, that adds up to four origin requests to 100 client requests. */
export const HITS_PER_SLOW_PAGE = 6;
/** The origin's time from which a visitor notices the difference between a miss and a hit. */
export const SLOW_PAGE_MILLIS = 200;

/** Whether a browser has waited long for the origin to make a page. The way to the shield does not count. */
export const isSlowPage = (request: Fields, { origin }: Timings): boolean =>
  (origin ?? 0) >= SLOW_PAGE_MILLIS && request.get("sec-fetch-mode") === "navigate";

export class FillAllowance {
  readonly #any = new Credit(HITS_PER_EARLY_FILL);
  readonly #slowPages = new Credit(HITS_PER_SLOW_PAGE);
  #isLimited = true;

  add(fills: number): void {
    this.#any.earn(fills * HITS_PER_EARLY_FILL);
  }

  /** Removes the limit for a site's tests, whose results must not depend on how many pages earlier tests have visited. */
  lift(): this {
    this.#isLimited = false;
    return this;
  }

  /** Takes one fill from the allowance, if any is left. The key's first hit refunds it. */
  take(key: string, kind: "slow-page" | "any" = "any"): boolean {
    if (!this.#isLimited) return true;
    if (isColdKey(key)) return false;
    return (kind === "slow-page" && this.#slowPages.spend(hash32(key))) || this.#any.spend(hash32(key));
  }

  countHit(key: string): void {
    const hash = hash32(key);
    this.#any.countHit(hash);
    this.#slowPages.countHit(hash);
  }
}

/** An allowance, measured in hits. */
class Credit {
  readonly #price: number;
  #hits = 0;
  /** Hashes of the keys that were filled early and have had no hit yet. */
  readonly #unused = new Map<number, true>();

  /** `price`: the hits that one fill costs. */
  constructor(price: number) {
    this.#price = price;
  }

  spend(hash: number): boolean {
    if (this.#hits < this.#price) return false;
    this.#hits -= this.#price;
    setLatest(this.#unused, hash, true, MOST_EARLY_FILLS);
    return true;
  }

  countHit(hash: number): void {
    this.earn(this.#unused.delete(hash) ? this.#price : 1);
  }

  earn(hits: number): void {
    this.#hits = Math.min(this.#hits + hits, MOST_EARLY_FILLS * this.#price);
  }
}
