// Requests to a node that has more of them than it can process, in virtual time: a node that serves one request after
// the other, and clients that leave after two seconds.

import { describe, expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { Arrivals, IDLE_PER_SECOND, LATE_RESPONSES, Shedding } from "../../../edge/upstream/shedding.ts";
import { Chance } from "../../sim/chance.ts";

const COST_MILLIS = 10;
const WAY_MILLIS = 20;
const TIMEOUT_MILLIS = 2_000;

/** A response on its way. */
interface Response {
  readonly at: number;
  readonly took: number;
  readonly by: Shedding;
}

/** A node with a queue, and the isolates that send requests to it in turn. */
class Node {
  now = 0;
  #freeAt = 0;
  #sent = 0;
  readonly #senders: readonly Shedding[];
  readonly #under: Response[] = [];

  constructor(senders = 1) {
    this.#senders = Array.from({ length: senders }, () => new Shedding());
  }

  /**
   * Sends `times` as many requests as the node can process. Returns the shares of its capacity that were served in
   * time, and refused.
   */
  load(times: number, duration: number) {
    const count = { served: 0, refused: 0 };
    const until = this.now + duration;
    for (; this.now < until; this.now += COST_MILLIS / times) {
      while (this.#under[0] !== undefined && this.#under[0].at <= this.now) {
        const { at, took, by } = this.#under.shift() as Response;
        by.responded(millis(took), epochMillis(at));
      }
      this.#sent += 1;
      const by = this.#senders[this.#sent % this.#senders.length] as Shedding;
      if (!by.admits(epochMillis(this.now))) {
        count.refused += 1;
        continue;
      }
      this.#freeAt = Math.max(this.now, this.#freeAt) + COST_MILLIS;
      const took = this.#freeAt - this.now + WAY_MILLIS;
      // The platform ends a request whose client has left, and its response is never seen.
      if (took > TIMEOUT_MILLIS) continue;
      count.served += 1;
      this.#under.push({ at: this.now + took, took, by });
    }
    const capacity = duration / COST_MILLIS;
    return { served: count.served / capacity, refused: count.refused / capacity };
  }

  /** The node serves nothing for a while, and then everything that has queued. */
  pause(duration: number): void {
    this.#freeAt = this.now + duration;
  }
}

describe.each([1, 10])("a node with requests from %d isolates", (senders) => {
  test("gets all requests up to its capacity", () => {
    const node = new Node(senders);
    expect(node.load(0.5, 10_000).refused).toBe(0);
    expect(node.load(0.99, 10_000).refused).toBe(0);
  });

  test.each([2, 4])("serves as many as ever in time if it gets %d times as many, after a few seconds", (times) => {
    const node = new Node(senders);
    node.load(times, 8_000);
    const { served, refused } = node.load(times, 10_000);
    expect(served).toBeGreaterThan(0.95);
    expect(served + refused).toBeCloseTo(times, 1);
  });

  test("gets all of them again as soon as there are no longer too many", () => {
    const node = new Node(senders);
    node.load(4, 10_000);
    expect(node.load(0.5, 1_000).refused).toBeLessThan(0.1);
    expect(node.load(0.5, 10_000).refused).toBe(0);
  });

  test("gets all of them after a pause, such as a restart", () => {
    const node = new Node(senders);
    node.load(0.5, 2_000);
    node.pause(900);
    expect(node.load(0.5, 5_000).refused).toBe(0);
  });
});

test("a few late responses are no overload", () => {
  const shedding = new Shedding();
  for (let index = 1; index < LATE_RESPONSES; index += 1) shedding.responded(millis(5_000), epochMillis(index * 1_000));
  for (let index = 0; index < 100; index += 1) expect(shedding.admits(epochMillis(10_000))).toBe(true);
});

test.each([
  ["constant", () => 900],
  ["random", (chance) => chance.between(700, 3_000)],
])("a %s delay is no overload, however many responses have it", (_, delay) => {
  const [shedding, chance] = [new Shedding(), new Chance(1)];
  for (let now = 0; now < 60_000; now += 5) {
    expect(shedding.admits(epochMillis(now))).toBe(true);
    shedding.responded(millis(delay(chance)), epochMillis(now));
  }
});

test("a delay that has grown, and that refusing does not shorten, is accepted in the end", () => {
  const shedding = new Shedding();
  const refusedAt = [];
  for (let now = 0; now < 30_000; now += 10) {
    if (shedding.admits(epochMillis(now))) shedding.responded(millis(now < 5_000 ? 700 : 1_400), epochMillis(now));
    else refusedAt.push(now);
  }
  expect(refusedAt[0]).toBeGreaterThan(5_000);
  expect(refusedAt.at(-1)).toBeLessThan(22_000);
});

test("an isolate is busy from so many requests in a second until the end of the next", () => {
  const arrivals = new Arrivals();
  const loads = Array.from({ length: IDLE_PER_SECOND }, () => arrivals.add(epochMillis(0)));
  expect(loads.slice(-2)).toEqual(["idle", "busy"]);
  expect([1_999, 2_000].map((now) => arrivals.add(epochMillis(now)))).toEqual(["busy", "idle"]);
});

test("a node that no longer responds gets a request now and then, and all of them once it does", () => {
  const shedding = new Shedding();
  for (let index = 0; index < 20; index += 1) shedding.responded(millis(3_000 + index * 100), epochMillis(index * 100));
  const admitted = (now: number) =>
    Array.from({ length: 10 }, () => shedding.admits(epochMillis(now))).filter(Boolean).length;
  admitted(2_000);
  expect([admitted(2_001), admitted(2_000 + EDGE_LIMITS.queuedMillis)]).toEqual([0, 1]);
  for (let index = 0; index < 20; index += 1) shedding.responded(millis(10), epochMillis(2_700));
  expect(admitted(2_700)).toBe(10);
});
