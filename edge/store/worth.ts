// Which items are worth their memory. An item's worth grows with how often it was used and falls with its size, because
// a page that is requested as often as a film saves as many requests, and leaves room for thousands of others. An item
// that is no longer used is overtaken by newer ones, whose worth begins at the worth of what was evicted last. This is
// GreedyDual-Size with frequency (Cao and Irani 1997, Cherkasova 1998), with a random sample in place of a sorted
// queue. What was evicted keeps its frequency for a while. `npm run bench -- traces` measures the result.

import { hash32 } from "../../config/runtime/hash.ts";
import { SHARD_LIMITS } from "../limits.ts";

/** Uses of an item that count towards its worth: more would keep yesterday's news for too long. */
const COUNTED_USES = 15;
/** Items that are compared for each eviction: 16 close a tenth less of the gap to the best possible hit ratio. */
const SAMPLED_ITEMS = 32;
/** Frequencies of items that are not stored, one byte each. */
const PAST_FREQUENCIES = 65_536;

/** What an item must remember for this. */
export interface Valued {
  /** Its bytes, or those of the object that it is a piece of, raised to a negative power. */
  readonly lightness: number;
  /** Uses, up to `COUNTED_USES`. */
  frequency: number;
  worth: number;
  /** Its position among all items. */
  index: number;
}

export class Worth<Item extends Valued> {
  readonly #items: Item[] = [];
  /** The frequencies of names that are not stored, by hash; names with the same hash share one. */
  readonly #past = new Uint8Array(PAST_FREQUENCIES);
  #noted = 0;
  /** The worth of what was evicted last. */
  #level = 0;
  #random = 1;

  /** The values of a new item; `before` is the item that it replaces. */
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

  /** The item to evict; undefined if there is none, or if `candidate` is worth less than all that were looked at. */
  victim(candidate?: Valued): Item | undefined {
    let cheapest: Item | undefined;
    for (let count = 0; count < SAMPLED_ITEMS; count += 1) {
      // A linear congruential generator: any sequence will do, and the same one makes tests repeatable.
      this.#random = (Math.imul(this.#random, 1_103_515_245) + 12_345) >>> 0;
      const item = this.#items[(this.#random >>> 8) % this.#items.length];
      if (item !== undefined && (cheapest === undefined || item.worth < cheapest.worth)) cheapest = item;
    }
    const isRefused = candidate !== undefined && (cheapest === undefined || cheapest.worth > candidate.worth);
    this.#level = Math.max(this.#level, (isRefused ? candidate : cheapest)?.worth ?? 0);
    return isRefused ? undefined : cheapest;
  }

  /** Remembers how often an item was used that is not stored any more, or not at all. */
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
