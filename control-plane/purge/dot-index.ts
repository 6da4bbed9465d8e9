// An index for finding the scopes that were purged beyond a vector, without scanning tens of thousands. Hubs and shards
// need that hundreds of times a second. It lists each hub's dots in order, each with its scope. A scope that is purged
// again leaves its earlier dot behind, so callers check the scope's current state, and rebuild after `clear`.

import type { HubId, Vector } from "./vector.ts";

interface Listed {
  readonly counter: number;
  readonly key: string;
}

interface HubList {
  readonly dots: Listed[];
  isSorted: boolean;
}

export class DotIndex {
  readonly #byHub = new Map<HubId, HubList>();
  #size = 0;

  /** The number of listed dots, including superseded ones. */
  get size(): number {
    return this.#size;
  }

  /** Indexes the scope `key` under each dot in the vector `now` that `before` lacks. */
  add(key: string, before: Vector, now: Vector): void {
    if (before === now) return;
    for (const hub in now) {
      const counter = now[hub] as number;
      if (counter === (before[hub] ?? 0)) continue;
      const list = this.#listOf(hub);
      // Events arrive nearly in order; the next query sorts those that do not.
      if (counter < (list.dots.at(-1)?.counter ?? 0)) list.isSorted = false;
      list.dots.push({ counter, key });
      this.#size += 1;
    }
  }

  /**
   * Returns the keys of the scopes that may have purges not covered by `vector`. Ordered by hub, then oldest purge
   * first.
   */
  beyond(vector: Vector): ReadonlySet<string> {
    const keys = new Set<string>();
    for (const [hub, list] of this.#byHub) {
      if (!list.isSorted) {
        list.dots.sort((one, other) => one.counter - other.counter);
        list.isSorted = true;
      }
      const { dots } = list;
      for (let at = firstBeyond(dots, vector[hub] ?? 0); at < dots.length; at += 1) keys.add((dots[at] as Listed).key);
    }
    return keys;
  }

  clear(): void {
    this.#byHub.clear();
    this.#size = 0;
  }

  #listOf(hub: HubId): HubList {
    return this.#byHub.getOrInsertComputed(hub, () => ({ dots: [], isSorted: true }));
  }
}

function firstBeyond(dots: readonly Listed[], counter: number): number {
  let low = 0;
  let high = dots.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((dots[middle] as Listed).counter > counter) high = middle;
    else low = middle + 1;
  }
  return low;
}
