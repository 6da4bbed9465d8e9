// When batches are sent, and what happens to those that a receiver does not take.

import { afterEach, expect, test, vi } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { edgeCounters } from "../../../edge/observe/counters.worker.ts";
import { EXPORT_BATCH_CHARACTERS, EXPORT_GATHERED_MILLIS, Exporter } from "../../../edge/observe/exporter.worker.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const DELIVERY_MILLIS = 3;

const DELIVERIES = {
  sent: { kind: "sent" },
  partly: { kind: "sent", partly: { rejected: 2, reason: "too old" } },
  dropped: { kind: "dropped", status: 413 },
  throttled: { kind: "failed", problem: "429", retryAfterMillis: 120_000 },
} as const;

type Delivery = keyof typeof DELIVERIES | "failed" | "ended";

/** An exporter whose receiver sends these responses, then accepts everything except `poison`. */
function makeExporter(...deliveries: Delivery[]) {
  vi.useFakeTimers();
  // Every pause is as short as it can be.
  vi.spyOn(Math, "random").mockReturnValue(0);
  const received: string[] = [];
  const work: Promise<unknown>[] = [];
  const exporter = new Exporter<undefined>({
    name: "traces",
    metric: "meridian_traces_total",
    deliver: async ({ lines }) => {
      await new Promise((resolve) => setTimeout(resolve, DELIVERY_MILLIS));
      const delivery = deliveries.shift() ?? (lines.includes("poison") ? "failed" : "sent");
      received.push(`${lines.join("")} ${delivery}`);
      // The platform has ended the request that delivers: nothing of it continues.
      if (delivery === "ended") return new Promise(() => undefined);
      if (delivery === "failed") throw new Error("the receiver answered 503");
      return DELIVERIES[delivery];
    },
  });
  const waitUntil = (one: Promise<unknown>): void => void work.push(one);
  const add = (line: string) => exporter.add(line, undefined, { region: "weur", env: {} as Environment, waitUntil });
  return {
    received,
    work,
    add,
    pass: () => vi.advanceTimersByTimeAsync(EXPORT_GATHERED_MILLIS + 3 * DELIVERY_MILLIS),
  };
}

test("lines are gathered, and one request keeps the isolate alive until they are sent", async () => {
  const { received, work, add, pass } = makeExporter();
  for (const line of ["a", "b", "c"]) add(line);
  expect([work.length, received]).toEqual([1, []]);
  await pass();
  expect(received).toEqual(["abc sent"]);
  add("d");
  await pass();
  expect(received).toEqual(["abc sent", "d sent"]);
});

test("a large batch is sent at once", async () => {
  const { received, add } = makeExporter();
  add("x".repeat(EXPORT_BATCH_CHARACTERS));
  await vi.advanceTimersByTimeAsync(DELIVERY_MILLIS);
  expect(received).toHaveLength(1);
});

test("lines that are added during a delivery are gathered, too", async () => {
  const { received, add } = makeExporter();
  const seconds = 20;
  for (let at = 0; at < seconds * 1_000; at += 1) {
    add("x");
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(received.length).toBeLessThanOrEqual((seconds * 1_000) / EXPORT_GATHERED_MILLIS);
});

test("a batch that failed is sent again before the next one", async () => {
  const { received, add, pass } = makeExporter("failed");
  add("a");
  await pass();
  add("b");
  expect(received).toEqual(["a failed"]);
  await pass();
  expect(received).toEqual(["a failed", "a sent", "b sent"]);
});

test("a batch whose delivery the platform has ended is sent again", async () => {
  const { received, add, pass } = makeExporter("ended");
  add("a");
  await pass();
  add("b");
  await pass();
  expect(received).toEqual(["a ended", "b sent"]);
  await vi.advanceTimersByTimeAsync(LIMITS.exportSendMillis);
  add("c");
  await pass();
  expect(received).toEqual(["a ended", "b sent", "a sent", "c sent"]);
});

test("a receiver that fails gets no more requests because the buffer is full", async () => {
  const { received, add, pass } = makeExporter("failed");
  const batch = "x".repeat(EXPORT_BATCH_CHARACTERS);
  for (let lines = 0; lines < 3; lines += 1) {
    add(batch);
    await vi.advanceTimersByTimeAsync(DELIVERY_MILLIS);
  }
  expect(received).toHaveLength(1);
  await pass();
  expect(received).toHaveLength(3);
});

test("a batch that the receiver refuses is dropped, and does not hold up later ones", async () => {
  const { received, add, pass } = makeExporter("dropped");
  add("a");
  await pass();
  add("b");
  await pass();
  expect(received).toEqual(["a dropped", "b sent"]);
});

test("a batch that the receiver cannot process does not hold up later ones for ever", async () => {
  const { received, add, pass } = makeExporter();
  for (const line of ["poison", "b", "c", "d"]) {
    add(line);
    await pass();
  }
  expect(received.filter((one) => one.endsWith("sent"))).toEqual(["bc sent"]);
});

test("a receiver that keeps failing is called ever more rarely, and gets everything once it is back", async () => {
  const { received, add, pass } = makeExporter(...Array<Delivery>(6).fill("failed"));
  const attemptsAt: number[] = [];
  for (let round = 0; round < 21; round += 1) {
    const before = received.length;
    add("x");
    await pass();
    if (received.length > before) attemptsAt.push(round);
  }
  expect(attemptsAt).toEqual([0, 1, 2, 4, 8, 14, 20]);
  await pass();
  const sent = received.filter((one) => one.endsWith(" sent"));
  expect(sent.join("").replaceAll(" sent", "")).toBe("x".repeat(21));
});

test("a receiver that asks for a pause gets not even a full batch, and no timer waits for it", async () => {
  const { received, add, pass } = makeExporter("throttled");
  add("a");
  await pass();
  await vi.advanceTimersByTimeAsync(100_000);
  add("x".repeat(EXPORT_BATCH_CHARACTERS));
  await pass();
  expect([received, vi.getTimerCount()]).toEqual([["a throttled"], 0]);
  await vi.advanceTimersByTimeAsync(15_000);
  add("b");
  await pass();
  expect(received[1]).toBe("a sent");
});

test("what a collector rejects of a batch counts as dropped, and is not sent again", async () => {
  const { received, add, pass } = makeExporter("partly");
  const count = vi.spyOn(edgeCounters("weur"), "count");
  for (const line of ["a", "b", "c"]) add(line);
  await pass();
  expect(count.mock.calls).toEqual([
    ["meridian_traces_total", { delivery: "dropped" }, 2],
    ["meridian_traces_total", { delivery: "sent" }, 1],
  ]);
  add("d");
  await pass();
  expect(received).toEqual(["abc partly", "d sent"]);
});
