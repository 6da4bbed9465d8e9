// The supervisor with a child that tests can make exit: when it is restarted, and what is reported.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { SupervisionEvent } from "../../../../control-plane/local/supervision/restart-policy.ts";
import { RESTART_PAUSE_MILLIS, RESTARTS_IN_A_ROW } from "../../../../control-plane/local/supervision/restart-policy.ts";
import { type Child, Supervised } from "../../../../control-plane/local/supervision/supervised.node.ts";

class FakeChild implements Child {
  readonly name = "the child";
  starts = 0;
  stops = 0;
  error: string | undefined;

  async start(): Promise<void> {
    this.starts += 1;
    if (this.error !== undefined) throw new Error(this.error);
  }
  async stop(): Promise<void> {
    this.stops += 1;
  }
}

let child: FakeChild;
let events: SupervisionEvent[];
let supervised: Supervised;
beforeEach(async () => {
  vi.useFakeTimers();
  child = new FakeChild();
  events = [];
  supervised = new Supervised(child, (one) => events.push(one));
  await supervised.start();
});
afterEach(() => {
  vi.useRealTimers();
});

test("a child that exits is restarted after its pause, and not before", async () => {
  supervised.lost("killed");
  expect(supervised.state).toBe("waiting");
  await vi.advanceTimersByTimeAsync(RESTART_PAUSE_MILLIS - 1);
  expect(child.starts).toBe(1);
  await vi.advanceTimersByTimeAsync(1);
  expect([child.starts, supervised.state]).toEqual([2, "running"]);
  expect(events).toEqual([{ kind: "lost", why: "killed", pause: RESTART_PAUSE_MILLIS }, { kind: "restarted" }]);
});

test("a child that its user stopped is not restarted", async () => {
  await supervised.stop();
  supervised.lost("its end");
  await vi.runAllTimersAsync();
  expect([child.starts, supervised.state, events]).toEqual([1, "stopped", []]);
});

test("a stop cancels the pause", async () => {
  supervised.lost("killed");
  await supervised.stop();
  expect(vi.getTimerCount()).toBe(0);
  await vi.runAllTimersAsync();
  expect(child.starts).toBe(1);
});

test("a start during the pause does not wait for it, and nothing is started twice", async () => {
  supervised.lost("killed");
  await supervised.start();
  expect([child.starts, supervised.state]).toEqual([2, "running"]);
  await vi.runAllTimersAsync();
  expect(child.starts).toBe(2);
});

test("a child that never starts again fails with its own message, after a clean-up for each attempt", async () => {
  child.error = "no memory";
  supervised.lost("killed");
  await vi.runAllTimersAsync();
  expect(supervised.state).toBe("failed");
  expect(child.starts).toBe(1 + RESTARTS_IN_A_ROW);
  expect(child.stops).toBe(RESTARTS_IN_A_ROW);
  expect(events.at(-1)).toEqual({ kind: "failed", why: "no memory", losses: RESTARTS_IN_A_ROW + 1 });
  child.error = undefined;
  await supervised.start();
  expect(supervised.state).toBe("running");
});

test("a start with a waiting user fails at once, and is not retried", async () => {
  await supervised.stop();
  child.error = "no memory";
  await expect(supervised.start()).rejects.toThrow("no memory");
  await vi.runAllTimersAsync();
  expect([child.starts, supervised.state]).toEqual([2, "stopped"]);
});
