// The default eviction policy, which decides which items are worth their memory. An item's worth grows with how often
// it was used, and falls with its size. If a page is requested as often as a film, the page saves as many requests, and
// leaves room for thousands of other pages. A new item's worth begins at the worth of the last evicted item, so new
// items eventually outrank an item that is no longer used. This is GreedyDual-Size with frequency (Cao and Irani 1997,
// Cherkasova 1998), with a random sample in place of a sorted queue. An evicted item's frequency is remembered for a
// while. `npm run bench -- traces` measures the result.

import { hash32 } from "../../config/runtime/hash.ts";
import { SHARD_LIMITS } from "../limits.ts";

/** The maximum number of uses that count towards an item's worth. More would retain once-popular items for too long. */
const COUNTED_USES = 15;
/**
 * How many random entries are compared for each eviction. With only 16, the policy's gain in hit ratio is a tenth
 * smaller.
 */
const SAMPLED_ITEMS = 32;
/** The size of the table of use counts for evicted or refused entries. Each count takes one byte. */
const PAST_FREQUENCIES = 65_536;

/** The values that the eviction policy stores in each item. */
export interface Valued {
  /**
   * A factor that favours small entries: the size to the power of `-sizeExponent`. A segment uses its whole object's
   * size.
   */
  readonly lightness: number;
  /** How often the item was used, up to `COUNTED_USES`. */
  frequency: number;
  worth: number;
  /** The item's position in the array of all items. */
  index: number;
}

export class Worth<Item extends Valued> {
  readonly #items: Item[] = [];
  /** The use counts of evicted or refused entries, by hash. An entry that returns resumes its count. */
  readonly #past = new Uint8Array(PAST_FREQUENCIES);
  #noted = 0;
  /**
   * The highest score of any evicted or refused entry. New scores start from here, so unused entries fall behind over
   * time.
   */
  #level = 0;
  #random = 1;

  /** The initial values of a new item. `before` is the item that the new item replaces. */
  valuesOf(name: string, size: number, before: Item | undefined): Valued {
    const frequency = Math.min(COUNTED_USES, before?.frequency ?? (this.#past[this.#slotOf(name)] ?? 0) + 1);
    const lightness = size ** -SHARD_LIMITS.sizeExponent;
    return { lightness, frequency, worth: this.#level + frequency * lightness, index: -1 };
  }

  add(item: Item): void {
    item.index = this.#items.length;
    this.#items.push(item);
  }

  remove(item: Item): void {
    const last = this.#items.pop();
    if (last === undefined || last === item) return;
    this.#items[item.index] = last;
    last.index = item.index;
  }

  used(item: Item): void {
    item.frequency = Math.min(COUNTED_USES, item.frequency + 1);
    item.worth = this.#level + item.frequency * item.lightness;
  }

  /** The item to evict; undefined if there is none, or if `candidate` is worth less than all sampled items. */
  victim(candidate?: Valued): Item | undefined {
    let cheapest: Item | undefined;
    for (let count = 0; count < SAMPLED_ITEMS; count += 1) {
      // A linear congruential generator: any sequence will do, and a fixed sequence makes tests repeatable.
      this.#random = (Math.imul(this.#random, 1_103_515_245) + 12_345) >>> 0;
      const item = this.#items[(this.#random >>> 8) % this.#items.length];
      if (item !== undefined && (cheapest === undefined || item.worth < cheapest.worth)) cheapest = item;
    }
    const isRefused = candidate !== undefined && (cheapest === undefined || cheapest.worth > candidate.worth);
    this.#level = Math.max(this.#level, (isRefused ? candidate : cheapest)?.worth ?? 0);
    return isRefused ? undefined : cheapest;
  }

  /** Remembers how often an item was used, after the item was evicted or refused. */
  note(name: string, { frequency }: Pick<Valued, "frequency">): void {
    const slot = this.#slotOf(name);
    this.#past[slot] = Math.max(this.#past[slot] ?? 0, frequency);
    this.#noted += 1;
    if (this.#noted < this.#past.length) return;
    this.#noted = 0;
    for (const [index, past] of this.#past.entries()) this.#past[index] = past >> 1;
  }

  #slotOf(name: string): number {
    return hash32(name) % this.#past.length;
  }
}
