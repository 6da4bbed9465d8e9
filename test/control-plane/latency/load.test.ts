// Requests at a fixed rate on a virtual clock, with a server that stalls: the time from when a request was due shows
// the stall, and the time from when it was sent hides it.

import { expect, it } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { quantile } from "../../../control-plane/latency/compare/quantiles.ts";
import { ConnectionPool, type LoadClock, sendAtRate } from "../../../control-plane/latency/load.ts";

/** A clock that advances to the next awaited time once nothing else can run. */
class VirtualClock implements LoadClock {
  #now = 0;
  readonly #timers: { readonly at: number; readonly wake: () => void }[] = [];

  readonly now = () => millis(this.#now);
  readonly until = (at: number): Promise<void> =>
    at <= this.#now ? Promise.resolve() : new Promise((wake) => this.#timers.push({ at, wake }));

  async run(work: Promise<void>): Promise<void> {
    let done = false;
    work.finally(() => {
      done = true;
    });
    while (!done) {
      // All promises settle before a task of the event loop runs.
      await new Promise(setImmediate);
      this.#timers.sort((a, b) => a.at - b.at);
      const next = this.#timers.shift();
      if (!next) continue;
      this.#now = next.at;
      next.wake();
    }
  }
}

/** Responds in 10 ms, but not at all from second 10 to second 20. */
const respondedAt = (requestedAt: number): number =>
  requestedAt + 10 > 10_000 && requestedAt < 20_000 ? 20_010 : requestedAt + 10;

/**
 * Ten requests a second for thirty seconds over two connections: their times from when they were due, and from when
 * they were sent.
 */
async function measureStall() {
  const clock = new VirtualClock();
  const pool = new ConnectionPool(["a", "b"]);
  const fromDue: number[] = [];
  const fromSent: number[] = [];
  const dueTimes: number[] = [];
  await clock.run(
    sendAtRate(Array.from({ length: 300 }), 10, clock, async (_item, dueAt) => {
      dueTimes.push(dueAt);
      await pool.lend(async () => {
        const sentAt = clock.now();
        await clock.until(millis(respondedAt(sentAt)));
        fromSent.push(clock.now() - sentAt);
        fromDue.push(clock.now() - dueAt);
      });
    }),
  );
  const sorted = (times: number[]) => times.sort((a, b) => a - b);
  return { fromDue: sorted(fromDue), fromSent: sorted(fromSent), dueTimes };
}

it("a stall of ten seconds in thirty is in the percentiles if times count from when requests were due", async () => {
  const { fromDue } = await measureStall();
  expect(fromDue).toHaveLength(300);
  expect(quantile(fromDue, 0.5)).toBe(10);
  // A third of all requests were due while the server stalled.
  expect(quantile(fromDue, 0.9)).toBeGreaterThan(6_000);
  expect(quantile(fromDue, 0.99)).toBeGreaterThan(9_500);
});

it("the same stall is hidden if times count from when requests were sent (coordinated omission)", async () => {
  const { fromSent } = await measureStall();
  expect(quantile(fromSent, 0.99)).toBe(10);
  expect(fromSent.filter((time) => time > 1_000)).toHaveLength(2);
});

it("no response moves the time at which a later request is due", async () => {
  const { dueTimes } = await measureStall();
  expect(dueTimes).toEqual(Array.from({ length: 300 }, (_, index) => index * 100));
});

it("a failed request gives its connection back", async () => {
  const pool = new ConnectionPool([1]);
  await expect(pool.lend(() => Promise.reject(new Error("reset")))).rejects.toThrow("reset");
  expect(await pool.lend(async (connection) => connection)).toBe(1);
});

it("connections take turns, so that none is idle for long", async () => {
  const pool = new ConnectionPool(["a", "b", "c"]);
  const used: string[] = [];
  for (let index = 0; index < 6; index++) await pool.lend(async (connection) => used.push(connection));
  expect(used.join("")).toBe("abcabc");
});
