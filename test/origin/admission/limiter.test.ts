// The limiter: its rules as tables, and its guarantees with random histories, compared with a simple model.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { Limiter, type LimiterEffect, type LimiterEvent, type Share } from "../../../origin/admission/limiter.ts";

const at = (time: number) => epochMillis(time);

/** A limiter whose requests finish in the order of their admission. */
class TestLimiter extends Limiter {
  readonly #admitted: number[] = [];

  take(event: LimiterEvent | { readonly kind: "leave" }, now: EpochMillis): LimiterEffect[] {
    const effects = this.step(event.kind === "leave" ? { kind: "leave", id: this.#admitted.shift() ?? 0 } : event, now);
    for (const effect of effects) if (effect.kind === "admit") this.#admitted.push(effect.id);
    return effects;
  }
}
const limiterOf = (maxConcurrent: number, maxQueued: number, queueTimeout = 100) =>
  new TestLimiter({ maxConcurrent, maxQueued, queueTimeout: millis(queueTimeout) });
const admit = (id: number): LimiterEffect => ({ kind: "admit", id });
const refuse = (id: number, reason: "queue-full" | "queue-timeout"): LimiterEffect => ({ kind: "refuse", id, reason });

describe("a limiter", () => {
  test("admits up to its limit, queues up to its bound and refuses the next", () => {
    const limiter = limiterOf(2, 1);
    expect(limiter.take({ kind: "arrive", id: 1 }, at(0))).toEqual([admit(1)]);
    expect(limiter.take({ kind: "arrive", id: 2 }, at(0))).toEqual([admit(2)]);
    expect(limiter.take({ kind: "arrive", id: 3 }, at(0))).toEqual([]);
    expect(limiter.take({ kind: "arrive", id: 4 }, at(0))).toEqual([refuse(4, "queue-full")]);
    expect([limiter.running, limiter.waiting]).toEqual([2, 1]);
  });

  test("with no queue refuses at once what it cannot admit", () => {
    const limiter = limiterOf(1, 0);
    limiter.take({ kind: "arrive", id: 1 }, at(0));
    expect(limiter.take({ kind: "arrive", id: 2 }, at(0))).toEqual([refuse(2, "queue-full")]);
  });

  test("gives a returned slot to the longest waiter", () => {
    const limiter = limiterOf(1, 2);
    for (const id of [1, 2, 3]) limiter.take({ kind: "arrive", id }, at(0));
    expect(limiter.take({ kind: "leave" }, at(1))).toEqual([admit(2)]);
    expect(limiter.take({ kind: "leave" }, at(2))).toEqual([admit(3)]);
  });

  test("gives it to the highest rank, and every fourth time to the longest waiter", () => {
    const limiter = limiterOf(1, 10, 1_000);
    limiter.take({ kind: "arrive", id: 1 }, at(0));
    const ranks = [0, -1, 5, 9, 5, 7, 1];
    for (const [index, rank] of ranks.entries()) limiter.take({ kind: "arrive", id: index + 2, rank }, at(index));
    const order = ranks.map(() => limiter.take({ kind: "leave" }, at(10)).map((effect) => effect.id));
    // Three by rank: 9, 7, 5 (the earlier of two). Then the oldest. Then 5, 1, and the one without waiting clients.
    expect(order.flat()).toEqual([5, 7, 4, 2, 6, 8, 3]);
  });

  test("refuses the lowest rank if the queue is full, and the newest of several", () => {
    const limiter = limiterOf(1, 3);
    limiter.take({ kind: "arrive", id: 1 }, at(0));
    for (const [id, rank] of [
      [2, 1],
      [3, 0],
      [4, 0],
    ] as const) {
      limiter.take({ kind: "arrive", id, rank }, at(0));
    }
    expect(limiter.take({ kind: "arrive", id: 5, rank: 0 }, at(1))).toEqual([refuse(5, "queue-full")]);
    expect(limiter.take({ kind: "arrive", id: 6, rank: 2 }, at(1))).toEqual([refuse(4, "queue-full")]);
    expect(limiter.waiting).toBe(3);
  });

  test("skips a waiter that was cancelled", () => {
    const limiter = limiterOf(1, 2);
    for (const id of [1, 2, 3]) limiter.take({ kind: "arrive", id }, at(0));
    expect(limiter.take({ kind: "cancel", id: 2 }, at(1))).toEqual([]);
    expect(limiter.take({ kind: "leave" }, at(2))).toEqual([admit(3)]);
  });

  test("refuses a waiter at its deadline and not a millisecond before", () => {
    const limiter = limiterOf(1, 2, 100);
    for (const id of [1, 2]) limiter.take({ kind: "arrive", id }, at(0));
    expect(limiter.wakeAt).toBe(100);
    expect(limiter.take({ kind: "tick" }, at(99))).toEqual([]);
    expect(limiter.take({ kind: "tick" }, at(100))).toEqual([refuse(2, "queue-timeout")]);
    expect(limiter.wakeAt).toBeUndefined();
  });

  test("does not admit a waiter whose deadline was before the slot's return, even if the timer is late", () => {
    const limiter = limiterOf(1, 2, 100);
    limiter.take({ kind: "arrive", id: 1 }, at(0));
    limiter.take({ kind: "arrive", id: 2 }, at(0));
    limiter.take({ kind: "arrive", id: 3 }, at(50));
    expect(limiter.take({ kind: "leave" }, at(120))).toEqual([refuse(2, "queue-timeout"), admit(3)]);
  });

  test("throws when a slot is returned twice", () => {
    const limiter = limiterOf(1, 0);
    limiter.take({ kind: "arrive", id: 1 }, at(0));
    limiter.take({ kind: "leave" }, at(0));
    expect(() => limiter.take({ kind: "leave" }, at(0))).toThrow(/twice/);
  });

  interface Action {
    readonly kind: "arrive" | "leave" | "cancel" | "tick";
    readonly pick: number;
    readonly pass: number;
    readonly rank: number;
  }
  const actions = fc.array(
    fc.record<Action>({
      kind: fc.constantFrom("arrive", "arrive", "leave", "cancel", "tick"),
      pick: fc.nat(),
      rank: fc.constantFrom(-1, 0, 0, 2),
      // The clock mostly advances, but it may also be set back.
      pass: fc.oneof({ weight: 9, arbitrary: fc.nat(40) }, { weight: 1, arbitrary: fc.integer({ min: -50, max: 0 }) }),
    }),
    { maxLength: 200 },
  );

  test("keeps its limit, its bound and the order of ranks and arrivals, and loses no request, in any sequence", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 4 }), fc.nat(5), actions, (limit, bound, history) => {
        const limiter = limiterOf(limit, bound, 100);
        let now = 1000;
        let lastId = 0;
        let running = 0;
        let queue: number[] = [];
        const ranks = new Map<number, number>();
        /** By rank, the limiter admits the oldest request of the highest and refuses the newest of the lowest. */
        const best = () => queue.reduce((one, id) => ((ranks.get(id) ?? 0) > (ranks.get(one) ?? 0) ? id : one));
        const worst = () => queue.reduce((one, id) => ((ranks.get(id) ?? 0) <= (ranks.get(one) ?? 0) ? id : one));
        for (const { kind, pick, pass, rank } of history) {
          now += pass;
          let effects: LimiterEffect[] = [];
          if (kind === "arrive") {
            lastId += 1;
            queue.push(lastId);
            ranks.set(lastId, rank);
            effects = limiter.take({ kind, id: lastId, rank }, at(now));
          } else if (kind === "leave") {
            if (running === 0) continue;
            running -= 1;
            effects = limiter.take({ kind }, at(now));
          } else if (kind === "cancel") {
            const id = queue[pick % Math.max(1, queue.length)] ?? 0;
            effects = limiter.take({ kind, id }, at(now));
            if (!effects.some((effect) => effect.id === id)) queue = queue.filter((other) => other !== id);
          } else effects = limiter.take({ kind }, at(now));

          for (const effect of effects) {
            if (effect.kind === "admit") expect([queue[0], best()]).toContain(effect.id);
            else expect(effect.id).toBe(effect.reason === "queue-full" ? worst() : queue[0]);
            queue = queue.filter((id) => id !== effect.id);
            if (effect.kind === "admit") running += 1;
          }
          expect(limiter.running).toBe(running);
          expect(limiter.waiting).toBe(queue.length);
          expect(running).toBeLessThanOrEqual(limit);
          expect(queue.length).toBeLessThanOrEqual(bound);
          // No lost wake-up: requests wait only while all slots are in use, and each has a time at which its wait ends.
          if (queue.length > 0) {
            expect(running).toBe(limit);
            expect(limiter.wakeAt).toBeDefined();
          }
        }
        // Liveness: once all requests have finished and time has passed, the queue is empty.
        while (queue.length > 0) {
          for (const effect of limiter.take({ kind: "tick" }, at(limiter.wakeAt ?? now))) {
            queue = queue.filter((id) => id !== effect.id);
          }
        }
        expect(limiter.waiting).toBe(0);
      }),
    );
  });
});

describe("shares of a limiter", () => {
  const share = (name: string, max: number, maxWaiting = 10): Share => ({ name, max, maxWaiting });
  const slow = [share("page /slow", 3)];

  test("can be released by a request that keeps its slot, and are not returned twice", () => {
    const limiter = limiterOf(4, 10);
    const shares = [share("place", 1)];
    for (const id of [1, 2, 3]) limiter.step({ kind: "arrive", id, shares }, at(0));
    limiter.step({ kind: "release", id: 1, shares }, at(1));
    expect(limiter.step({ kind: "recheck" }, at(1))).toEqual([admit(2)]);
    expect(limiter.running).toBe(2);
    expect(limiter.step({ kind: "leave", id: 1 }, at(2))).toEqual([]);
  });

  test("requests of a page at its share wait while others are admitted", () => {
    const limiter = limiterOf(4, 10);
    for (const id of [1, 2, 3]) {
      expect(limiter.step({ kind: "arrive", id, shares: slow }, at(0))).toEqual([admit(id)]);
    }
    expect(limiter.step({ kind: "arrive", id: 4, shares: slow, rank: 9 }, at(0))).toEqual([]);
    expect(limiter.step({ kind: "arrive", id: 5, shares: [share("page /a", 3)] }, at(0))).toEqual([admit(5)]);
    expect(limiter.step({ kind: "arrive", id: 6, shares: [share("page /b", 3)] }, at(0))).toEqual([]);
    expect(limiter.step({ kind: "leave", id: 5 }, at(1)), "the slot is not for the page that has its share").toEqual([
      admit(6),
    ]);
    expect(limiter.step({ kind: "leave", id: 2 }, at(2))).toEqual([admit(4)]);
  });

  test("a free slot goes to a waiter as soon as its share has room, even if the slot was free before", () => {
    const limiter = limiterOf(4, 10);
    for (const id of [1, 2, 3, 4, 5]) limiter.step({ kind: "arrive", id, shares: slow }, at(0));
    expect([limiter.running, limiter.waiting]).toEqual([3, 2]);
    expect(limiter.step({ kind: "leave", id: 1 }, at(1))).toEqual([admit(4)]);
    expect([limiter.running, limiter.waiting]).toEqual([3, 1]);
  });

  test("a client is limited to its share of the queue, and others find places", () => {
    const limiter = limiterOf(2, 4);
    const one = [share("client one", 1, 2)];
    for (const id of [1, 2, 3]) limiter.step({ kind: "arrive", id, shares: one }, at(0));
    expect(limiter.step({ kind: "arrive", id: 4, shares: one, rank: 100 }, at(0))).toEqual([refuse(4, "queue-full")]);
    expect(limiter.step({ kind: "arrive", id: 5 }, at(0))).toEqual([admit(5)]);
    expect(limiter.step({ kind: "arrive", id: 6 }, at(0))).toEqual([]);
    limiter.step({ kind: "cancel", id: 2 }, at(1));
    expect(limiter.step({ kind: "arrive", id: 7, shares: one }, at(1)), "a place was given back").toEqual([]);
  });

  test("no share is exceeded, and no waiter is left while a slot is available to it, in any sequence", async () => {
    const event = fc.record({
      kind: fc.constantFrom("arrive", "arrive", "arrive", "leave", "leave", "cancel", "tick", "recheck"),
      pick: fc.nat(),
      rank: fc.constantFrom(-1, 0, 2),
      names: fc.subarray(["page", "client", "uploads"]),
      pass: fc.nat(40),
    });
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 150 }), (history) => {
        const limiter = new Limiter({ maxConcurrent: 4, maxQueued: 6, queueTimeout: millis(100) });
        const max: Record<string, number> = { page: 2, client: 3, uploads: 1 };
        let closed: string | undefined;
        const sharesOf = (names: readonly string[]) =>
          names.map((name) => ({ ...share(name, max[name] ?? 0, 3), hasRoom: () => name !== closed }));
        const running = new Map<number, readonly string[]>();
        const waiting = new Map<number, readonly string[]>();
        let now = 0;
        for (const [index, { kind, pick, rank, names, pass }] of history.entries()) {
          now += pass;
          const id = index + 1;
          let effects: LimiterEffect[] = [];
          if (kind === "arrive") {
            waiting.set(id, names);
            effects = limiter.step({ kind, id, rank, shares: sharesOf(names) }, at(now));
          } else if (kind === "leave") {
            const leaver = [...running.keys()][pick % Math.max(1, running.size)];
            if (leaver === undefined) continue;
            running.delete(leaver);
            effects = limiter.step({ kind, id: leaver }, at(now));
          } else if (kind === "cancel") {
            const gone = [...waiting.keys()][pick % Math.max(1, waiting.size)] ?? 0;
            effects = limiter.step({ kind, id: gone }, at(now));
            if (!effects.some((effect) => effect.id === gone)) waiting.delete(gone);
          } else if (kind === "recheck") {
            closed = Object.keys(max)[pick % 4];
            effects = limiter.step({ kind }, at(now));
          } else effects = limiter.step({ kind }, at(now));
          for (const effect of effects) {
            const had = waiting.get(effect.id);
            expect(had, "every effect is about a waiter, once").toBeDefined();
            waiting.delete(effect.id);
            if (effect.kind === "admit" && had !== undefined) running.set(effect.id, had);
          }
          expect([limiter.running, limiter.waiting]).toEqual([running.size, waiting.size]);
          const held = (name: string) => [...running.values()].filter((of) => of.includes(name)).length;
          const admitted = effects.filter((effect) => effect.kind === "admit");
          expect(running.size).toBeLessThanOrEqual(4);
          for (const [name, all] of Object.entries(max)) expect(held(name)).toBeLessThanOrEqual(all);
          for (const { id: one } of admitted) expect(running.get(one)).not.toContain(closed);
          const couldRun = (of: readonly string[]) => of.every((name) => name !== closed && held(name) < max[name]);
          if (running.size < 4) expect([...waiting.values()].some(couldRun)).toBe(false);
        }
      }),
    );
  });
});
