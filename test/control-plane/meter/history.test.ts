// A meter's last day: what it keeps, for how long, and what that costs.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { isOver, MINUTE_MILLIS, QUARTER_MILLIS } from "../../../control-plane/meter/history.ts";
import { MeterLedger, type StoredLedger } from "../../../control-plane/meter/ledger.ts";
import { StoredQuarters } from "../../../control-plane/meter/quarters.worker.ts";

const T0 = Date.UTC(2026, 10, 20);
const HOUR = 60 * MINUTE_MILLIS;
const URL = "https://shop.example/tea";

/** The keys of a Durable Object, as its documentation describes them: `end` is excluded. */
class Keys {
  readonly values = new Map<string, unknown>();
  written = 0;
  read = 0;

  async put(key: string, value: unknown) {
    this.written += 1;
    this.values.set(key, structuredClone(value));
  }

  async delete(keys: readonly string[]) {
    for (const key of keys) if (this.values.delete(key)) this.written += 1;
  }

  async list({ prefix = "", start = "", end = "~", limit = Number.POSITIVE_INFINITY }) {
    const found = [...this.values].filter(([key]) => key.startsWith(prefix) && key >= start && key < end);
    this.read += Math.min(limit, found.length);
    return new Map(found.sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, limit));
  }
}

/** A meter that restarts for every request, as that of a quiet site does. */
class Meter {
  readonly keys = new Keys();
  stored: StoredLedger | undefined;
  #sequence = 0;

  quarters = () => new StoredQuarters(this.keys as unknown as DurableObjectStorage);

  async count(time: number): Promise<void> {
    const now = epochMillis(time);
    const ledger = new MeterLedger(this.stored, now, `${time}`);
    if (ledger.quarter && isOver(ledger.quarter, now)) await this.quarters().add(ledger.quarter, now);
    const deltas = { counters: { "meridian_requests_total|edge|hit|2xx|all": 1 }, distributions: {}, gauges: {} };
    const tops = { paths: { [URL]: { requests: 1, causes: {}, before: 0 } } };
    this.#sequence += 1;
    ledger.add({ v: 1, region: "weur", source: "a", sequence: this.#sequence, deltas, tops }, now);
    this.stored = structuredClone(ledger.stored());
  }

  async requests(hours: number, time: number, quarters = this.quarters()) {
    const { samples, tops } = await quarters.traffic(hours, this.stored?.quarter, epochMillis(time));
    const total = samples.reduce((sum, { requests }) => sum + requests, 0);
    return { total, ofUrl: tops.paths?.[URL]?.requests ?? 0, spans: samples.length };
  }
}

test("three days of requests leave the last day, in quarters, and the last hour in minutes", async () => {
  const meter = new Meter();
  const end = T0 + 72 * HOUR;
  for (let time = T0; time <= end; time += 5 * MINUTE_MILLIS) await meter.count(time);
  expect(await meter.requests(24, end)).toEqual({ total: 289, ofUrl: 289, spans: 92 + 13 });
  expect(await meter.requests(1, end)).toEqual({ total: 13, ofUrl: 13, spans: 13 });
  expect(meter.keys.values.size).toBe(96);
  // A row and a deletion for each quarter, however many requests it had.
  expect(meter.keys.written).toBe(3 * 96 + 2 * 96);
  expect(meter.stored?.tops?.names.paths ?? {}).toEqual({});
});

test("a single request can be seen for a day, and no longer", async () => {
  const meter = new Meter();
  await meter.count(T0);
  expect(await meter.requests(24, T0 + 24 * HOUR)).toMatchObject({ total: 1, ofUrl: 1 });
  expect(await meter.requests(24, T0 + 24 * HOUR + QUARTER_MILLIS)).toMatchObject({ total: 0, ofUrl: 0 });
  await meter.count(T0 + 25 * HOUR);
  expect(meter.keys.values.size).toBe(0);
});

test("a quarter whose row was written just before a crash counts once", async () => {
  const meter = new Meter();
  await meter.count(T0);
  const beforeCrash = meter.stored;
  await meter.count(T0 + QUARTER_MILLIS);
  meter.stored = beforeCrash;
  expect(await meter.requests(24, T0 + QUARTER_MILLIS)).toMatchObject({ total: 1, ofUrl: 1 });
});

test("an open dashboard reads the rows once a quarter, and still sees new requests", async () => {
  const meter = new Meter();
  for (const time of [T0, T0 + HOUR, T0 + 2 * HOUR]) await meter.count(time);
  const quarters = meter.quarters();
  await meter.requests(24, T0 + 2 * HOUR, quarters);
  await meter.count(T0 + 2 * HOUR + 1);
  expect(await meter.requests(24, T0 + 2 * HOUR + 2, quarters)).toMatchObject({ total: 4, ofUrl: 4 });
  expect(meter.keys.read).toBe(2);
  await meter.count(T0 + 3 * HOUR);
  expect(await meter.requests(24, T0 + 3 * HOUR, quarters)).toMatchObject({ total: 5, ofUrl: 5 });
});

test("what release 0.15.0 has stored is masked when it is read, and its rows are merged", async () => {
  const [meter, at] = [new Meter(), epochMillis(T0)];
  const unshared = { requests: 1, causes: { private: 1 }, before: 7 };
  const paths = {
    "https://shop.example/reset/5f4dcc3b5aa765d61d8327deb882cf99": unshared,
    "https://shop.example/reset/1A530637289A03B07199A44E8D531427": unshared,
    "https://shop.example/app.3b5aa765d61d.js": { requests: 9, causes: { new: 1 }, before: 0 },
  };
  await meter.keys.put(`quarter ${new Date(at).toISOString()}`, {
    at,
    samples: [],
    tops: { paths, failures: { ...paths } },
  });
  await meter.count(T0 + HOUR);
  const { tops } = await meter.quarters().traffic(24, meter.stored?.quarter, epochMillis(T0 + HOUR));
  expect(tops.paths).toMatchObject({
    "https://shop.example/reset/…": { requests: 2 },
    "https://shop.example/app.3b5aa765d61d.js": { requests: 9 },
  });
  expect(JSON.stringify(tops)).not.toMatch(/5f4dcc|1A5306/);
});

test("a full quarter keeps the page that earlier quarters know, among those of a crawler", async () => {
  const meter = new Meter();
  await meter.count(T0);
  await meter.count(T0 + HOUR);
  const crawled = Array.from({ length: 3_000 }, (_, index) => `https://shop.example/archive/${index}`);
  const paths = Object.fromEntries([...crawled, URL].map((url) => [url, { requests: 1, causes: {}, before: 0 }]));
  await meter
    .quarters()
    .add({ at: epochMillis(T0 + QUARTER_MILLIS), samples: [], tops: { paths } }, epochMillis(T0 + HOUR));
  expect(await meter.requests(24, T0 + HOUR)).toMatchObject({ ofUrl: 3 });
});

test("a request counts when the clock was set back", async () => {
  const meter = new Meter();
  for (const time of [T0 + HOUR, T0]) await meter.count(time);
  expect(await meter.requests(24, T0 + HOUR)).toMatchObject({ total: 2, ofUrl: 2 });
});
