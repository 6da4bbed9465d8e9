// What transformations count against the day's limit, and the memory that they take in an isolate.

import { hash } from "node:crypto";
import { describe, expect, test } from "vitest";
import { sharesOf } from "../../../config/runtime/platform/memory-budget.ts";
import { epochMillis, MiB } from "../../../config/runtime/units.ts";
import { FlightMemory } from "../../../edge/body/flight-memory.ts";
import type { Body } from "../../../edge/body/source.ts";
import { BilledSizes } from "../../../edge/images/billed-sizes.ts";
import { IMAGE_LIMITS } from "../../../edge/images/limits.ts";
import { type ImageService, Transformer } from "../../../edge/images/transformer.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

const DAY = 86_400_000;
const PICTURE = { type: "image/webp", bytes: new Uint8Array(1) };
const bodyOf = (text: string): Body => ({ kind: "bytes", bytes: new TextEncoder().encode(text.padEnd(9)) });
const diskOf = (rows: Map<string, unknown>) => ({ get: rows.get.bind(rows), put: rows.set.bind(rows) });

/** A stream of `length` bytes that does not announce it. */
function chunked(length: number): Body {
  const chunks = Array.from({ length: length / 100_000 }, () => new Uint8Array(100_000));
  return {
    kind: "stream",
    length: undefined,
    open: () => ({ read: async () => chunks.shift(), cancel: () => undefined }),
  };
}

class Isolate {
  readonly time = new VirtualTime();
  readonly memory = new FlightMemory();
  maxHeld = 0;
  /** How often an original was requested. */
  loads = 0;
  service: ImageService = () => new Promise((resolve) => this.time.at(300, () => resolve(PICTURE)));

  /** Starts a shard with these stored rows, and returns its way to request a size. */
  shard(rows = new Map<string, unknown>()) {
    const { time, memory } = this;
    const transformer = new Transformer({
      connect: (call) => call(),
      service: (...call) => this.service(...call),
      digest: (bytes) => hash("sha256", bytes.subarray(0, 9), "base64url"),
      disk: diskOf(rows),
      memory,
      hold: (bytes) => {
        memory.hold(bytes);
        this.maxHeld = Math.max(this.maxHeld, memory.held);
      },
      now: () => epochMillis(time.now),
      after: (delay, act) => time.at(delay, act),
    });
    return async (load: () => Body, { perDay = 2, rendition = "640.webp.75" } = {}) => {
      const result = await transformer.run((transform) => {
        this.loads += 1;
        return transform({ body: load(), leaveUnread: () => undefined, type: "image/png", rendition, perDay });
      });
      return typeof result === "string" ? result : result.outcome;
    };
  }

  async outcomes(jobs: Promise<string>[]): Promise<string[]> {
    await new Promise(setImmediate);
    await this.time.run(this.time.now + IMAGE_LIMITS.transformMillis + 1);
    return Promise.all(jobs);
  }
}

describe("the day's limit", () => {
  const [a, b, c] = [() => bodyOf("a"), () => bodyOf("b"), () => bodyOf("c")];

  test("counts calls that hang and are given up, until the next day", async () => {
    const isolate = new Isolate();
    const [size, { service }] = [isolate.shard(), isolate];
    isolate.service = () => new Promise(() => undefined);
    expect(await isolate.outcomes([size(a), size(a), size(a)])).toEqual(["slow", "slow", "slow"]);
    expect(isolate.memory.held).toBe(0);
    isolate.service = service;
    await isolate.time.run(DAY - 1);
    expect(await size(a)).toBe("per-day");
    await isolate.time.run(DAY);
    expect(await isolate.outcomes([size(a)])).toEqual(["made"]);
  });

  test("counts a size once in a month, also at the same time or after a restart", async () => {
    const [isolate, rows] = [new Isolate(), new Map()];
    let size = isolate.shard(rows);
    await isolate.outcomes([size(a), size(a)]);
    expect(await isolate.outcomes([size(b)])).toEqual(["made"]);
    size = isolate.shard(rows);
    const jobs = [size(a), size(c), size(a, { rendition: "384.webp.75" }), size(a, { perDay: 0 })];
    expect(await isolate.outcomes(jobs)).toEqual(["made", "per-day", "per-day", "per-day"]);
    await isolate.time.run(31 * DAY);
    expect(await isolate.outcomes([size(a), size(c), size(b)])).toEqual(["made", "made", "per-day"]);
  });

  test("does not take a refused size for a paid one", async () => {
    const isolate = new Isolate();
    const [size, { service }] = [isolate.shard(), isolate];
    isolate.service = async () => "refused";
    expect(await size(a)).toBe("failed");
    isolate.service = service;
    expect(await isolate.outcomes([size(b), size(c), size(a)])).toEqual(["made", "made", "per-day"]);
  });

  test("continues the count that 0.19 has stored", async () => {
    const isolate = new Isolate();
    const size = isolate.shard(new Map([["transformations", { day: 0, count: 1 }]]));
    expect(await isolate.outcomes([size(a), size(b)])).toEqual(["made", "per-day"]);
  });

  test("remembers a bounded number of sizes", () => {
    const keys = new Set<string>();
    let row: unknown;
    // All rows share one value, so it fills quickly.
    const put = (key: string, value: unknown) => {
      if (key === "transformations") return;
      keys.add(key);
      row = value;
    };
    const billed = new BilledSizes({ get: () => row, put }, () => epochMillis(0));
    for (let size = 0; size < 8_000; size++) billed.charge(`${size}`, 1)?.("made");
    expect(keys.size).toBeLessThanOrEqual(4_096);
    expect(row).toHaveProperty("sizes.length", 64);
  });
});

describe("an isolate's memory", () => {
  const large: Body = { kind: "bytes", bytes: new Uint8Array(6e6) };

  test.each([
    ["one shard", 1, () => large],
    ["sixteen shards", 16, () => large],
    ["originals of unknown length", 4, () => chunked(6e6)],
  ])("stays half free while large photographs wait, with %s", async (_, count, load) => {
    const isolate = new Isolate();
    const half = isolate.memory.free / 2;
    const shards = Array.from({ length: count }, () => isolate.shard());
    const jobs = shards.flatMap((size) => Array.from({ length: 16 / count }, () => size(load)));
    expect(await isolate.outcomes(jobs)).toEqual(Array(16).fill("made"));
    expect(isolate.maxHeld).toBeLessThanOrEqual(half);
    expect(isolate.loads).toBeLessThanOrEqual(2 * 16);
    expect(isolate.memory.held).toBe(0);
  });

  test("lets small originals wait without a second request", async () => {
    const isolate = new Isolate();
    const size = isolate.shard();
    await isolate.outcomes(Array.from({ length: 20 }, () => size(() => chunked(200_000))));
    expect(isolate.loads).toBe(20);
  });

  test("that downloads occupy still has room for a small picture, and a large one is given up", async () => {
    const isolate = new Isolate();
    const size = isolate.shard();
    isolate.memory.hold(40 * MiB);
    expect(await isolate.outcomes([size(() => large), size(() => chunked(200_000))])).toEqual(["slow", "made"]);
  });

  test("that could never hold an original refuses it at once", async () => {
    const isolate = new Isolate();
    isolate.memory.divide(sharesOf(48), () => undefined);
    expect(await isolate.shard()(() => large)).toBe("too-large");
  });
});
