// Lists of the most frequent names: bounded, and a frequent name is always in them.

import { describe, expect, test } from "vitest";
import { Counters } from "../../../../config/runtime/metrics/counters.ts";
import {
  addTop,
  halveTops,
  mergeTops,
  mostFrequent,
  TOP_CAUSES,
  TOP_NAME_CHARACTERS,
  type Tops,
  takeTops,
} from "../../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { MeterLedger, TOPS_HALVED_MILLIS } from "../../../../control-plane/meter/ledger.ts";
import { decodePush } from "../../../../control-plane/meter/push.ts";

const once = (cause?: string) => ({ requests: 1, causes: cause === undefined ? {} : { [cause]: 1 }, before: 0 });

test("of many rare names and some frequent ones, the frequent ones are in a short list, with bounds for their counts", () => {
  const tops: Tops = {};
  let requests = 0;
  for (let round = 0; round < 400; round += 1) {
    for (const name of ["/a", "/a", "/b"]) addTop(tops, "urls", name, once(), 16);
    for (let rare = 0; rare < 3; rare += 1) addTop(tops, "urls", `/rare/${round}/${rare}`, once(), 16);
    requests += 6;
  }
  const names = tops.urls ?? {};
  expect(Object.keys(names)).toHaveLength(16);
  expect(mostFrequent(names).slice(0, 2)).toMatchObject([
    ["/a", {}],
    ["/b", {}],
  ]);
  for (const [name, count] of [
    ["/a", 800],
    ["/b", 400],
  ] as const) {
    const { requests: min = 0, before = 0 } = names[name] ?? {};
    expect(min).toBeLessThanOrEqual(count);
    expect(min + before).toBeGreaterThanOrEqual(count);
    expect(before).toBeLessThanOrEqual(requests / 16);
  }
});

test("a name that becomes frequent later gets into a full list", () => {
  const tops: Tops = {};
  for (let round = 0; round < 100; round += 1)
    for (const name of ["/a", "/b", "/c"]) addTop(tops, "urls", name, once(), 3);
  for (let round = 0; round < 150; round += 1) addTop(tops, "urls", "/new", once(), 3);
  expect(mostFrequent(tops.urls ?? {})[0]?.[0]).toBe("/new");
});

test.each([
  ["routes", TOP_CAUSES.ofRoute],
  ["urls", TOP_CAUSES.ofOthers],
] as const)("in %s, a late cause shows its own count, and the rarest of too many count as `other`", (list, max) => {
  const tops: Tops = {};
  const miss = (cause: string) => addTop(tops, list, "pages", once(cause), 8);
  for (let cause = 0; cause < 3 * max; cause += 1) miss(`cause-${cause}`);
  for (let request = 0; request < 10; request += 1) for (const cause of ["cookie", `rare-${request}`]) miss(cause);
  const { cookie, other, ...rare } = tops[list]?.pages?.causes ?? {};
  expect(cookie).toBe(10);
  expect(Object.values(rare)).toEqual(Array(max - 2).fill(1));
  expect(other).toBe(3 * max + 10 - (max - 2));
});

test("a name is short and in ASCII, so that it fits into a header", () => {
  const tops: Tops = {};
  addTop(tops, "tags", `${"日本"}${"a".repeat(5_000)}`, once(), 8);
  expect(Object.keys(tops.tags ?? {})).toEqual([`__${"a".repeat(TOP_NAME_CHARACTERS - 2)}`]);
});

test("halving keeps ratios, and drops names that were requested once", () => {
  const tops: Tops = {};
  for (let round = 0; round < 8; round += 1) addTop(tops, "tags", "a", once(round < 4 ? "new" : undefined), 8);
  addTop(tops, "tags", "b", once(), 8);
  expect(halveTops(tops).tags).toEqual({ a: { requests: 4, causes: { new: 2 }, before: 0 } });
});

describe("on their way to the meter", () => {
  test("an edge's lists travel with its counts, a few names at a time, and are counted once", () => {
    const [edge, shard] = [new Counters("isolate-1", "weur"), new Counters("isolate-2", "weur")];
    const route = { tier: "shard", outcome: "hit", status: "2xx", route: "all" } as const;
    edge.count("meridian_requests_total", route);
    for (let page = 0; page < 10; page += 1)
      for (let request = 0; request <= page; request += 1) addTop(edge.tops, "urls", `/${page}`, once(), 64);
    const push = edge.takeDeltas(0, 12) ?? expect.unreachable();
    expect(Object.keys(push.tops?.urls ?? {})).toEqual(["/9", "/8", "/7", "/6"]);
    expect(edge.takeDeltas(0, 12)).toBe(push);
    shard.add(push);
    shard.add(push);
    const onward = shard.takeDeltas() ?? expect.unreachable();
    expect(onward.tops?.urls?.["/9"]).toEqual({ requests: 10, causes: {}, before: 0 });
    const decoded = decodePush(JSON.stringify(onward));
    expect(decoded.kind === "push" && decoded.push.tops).toEqual(onward.tops);
  });

  test("a meter forgets old requests by and by, and continues after a restart", () => {
    const start = epochMillis(1_800_000_000_000);
    const ledger = new MeterLedger(undefined, start, "isolate");
    const push = (sequence: number, name: string, requests: number) => ({
      v: 1 as const,
      region: "weur" as const,
      source: "isolate-1",
      sequence,
      deltas: { counters: {}, distributions: {}, gauges: {} },
      tops: { urls: { [name]: { requests, causes: {}, before: 0 } } },
    });
    ledger.add(push(1, "/old", 100), start);
    const later = epochMillis(start + TOPS_HALVED_MILLIS);
    const again = new MeterLedger(structuredClone(ledger.stored()), later, "other");
    again.add(push(2, "/new", 60), later);
    expect(mostFrequent(again.tops.urls ?? {}).map(([name, { requests }]) => [name, requests])).toEqual([
      ["/new", 60],
      ["/old", 50],
    ]);
  });
});

test("taking names removes them, and nothing is left to take at the end", () => {
  const tops: Tops = {};
  addTop(tops, "urls", "/a", once(), 8);
  const all: Tops = {};
  for (let taken = takeTops(tops, 1); taken !== undefined; taken = takeTops(tops, 1)) mergeTops(all, taken, 8);
  expect([all, takeTops(tops, 1)]).toEqual([{ urls: { "/a": once() } }, undefined]);
});
