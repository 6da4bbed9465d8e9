// What memory keeps, on small traces made here. `npm run bench -- traces` measures real ones.

import { describe, expect, test } from "vitest";
import { bytes, KiB, MiB } from "../../../config/runtime/units.ts";
import { type Trace, withForesight, withLru, withProduction } from "../../fixtures/replay.ts";
import { Chance } from "../../sim/chance.ts";

/** Requests for pages of 2 to 200 KiB, few of which are popular, as on the web. */
function pages(count: number): { readonly sizes: number[]; readonly requests: number[] } {
  const chance = new Chance(7);
  const sizes = Array.from({ length: 5_000 }, () => Math.round(2 * KiB * 100 ** chance.number()));
  const requests = Array.from({ length: count }, () => Math.floor(sizes.length ** chance.number()) - 1);
  return { sizes, requests };
}

const MEMORY = bytes(6 * MiB);

test("a third of what LRU misses, but could have known, is a hit", () => {
  const trace = pages(60_000);
  const [lru, store, best] = [withLru, withProduction, withForesight].map((run) => run(trace, MEMORY).objects);
  expect((store ?? 0) - (lru ?? 0)).toBeGreaterThan(((best ?? 0) - (lru ?? 0)) / 3);
});

describe("pages stay in memory", () => {
  const { sizes, requests } = pages(30_000);

  /** The share of hits after `others` were requested once each, in relation to that without them. */
  function costOf(others: readonly number[]): number {
    const all = [...sizes, ...others];
    const interrupted = [
      ...requests.slice(0, 20_000),
      ...others.map((_, index) => sizes.length + index),
      ...requests.slice(20_000),
    ];
    const hits = (trace: Trace): number => withProduction(trace, MEMORY).objects * trace.requests.length;
    return 1 - hits({ sizes: all, requests: interrupted }) / hits({ sizes, requests });
  }

  test("while a film of ten times the memory passes", () => {
    expect(costOf([10 * MEMORY])).toBeLessThan(0.01);
  });

  test("while a crawler reads 5,000 pages that nobody else wants", () => {
    expect(costOf(Array.from({ length: 5_000 }, () => 20 * KiB))).toBeLessThan(0.05);
  });
});
