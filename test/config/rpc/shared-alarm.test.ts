// One alarm for an object's work and for its waiting calls, on a platform that runs one handler at a time.

import { expect, test } from "vitest";
import { SharedAlarm } from "../../../config/rpc/shared-alarm.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

/** An object whose work takes `workMillis`. Notes when handlers and work began, and when a handler failed. */
function objectWith({ workMillis = 0, fails = false } = {}) {
  const time = new VirtualTime();
  const seen = { handlers: [] as number[], work: [] as number[], failed: [] as number[] };
  const platform = { alarmAt: undefined as number | undefined, isHandling: false };
  function ring(): void {
    if (platform.isHandling || platform.alarmAt === undefined || platform.alarmAt > time.now) return;
    Object.assign(platform, { alarmAt: undefined, isHandling: true });
    seen.handlers.push(time.now);
    void alarm
      .fired()
      .catch(() => seen.failed.push(time.now))
      .then(() => {
        platform.isHandling = false;
        ring();
      });
  }
  const alarm = new SharedAlarm({
    now: () => epochMillis(time.now),
    setAlarm(at) {
      platform.alarmAt = at;
      time.at(at - time.now, ring);
    },
    async work() {
      seen.work.push(time.now);
      await new Promise<void>((resolve) => time.at(workMillis, resolve));
      if (fails) throw new Error("the work failed");
    },
  });
  const borrowAt = (...instants: number[]): void => {
    for (const at of instants) time.at(at, () => alarm.borrow());
  };
  return { time, seen, platform, alarm, borrowAt };
}

test("calls get an alarm at once, and the work still runs at its own time, once", async () => {
  const { time, seen, alarm, borrowAt } = objectWith();
  alarm.set(epochMillis(2_000));
  borrowAt(100, 100, 500);
  await time.run(10_000);
  expect(seen).toMatchObject({ handlers: [101, 501, 2_000], work: [2_000] });
});

test("work that is planned while calls wait does not delay their alarm", async () => {
  const { time, seen, alarm } = objectWith();
  alarm.borrow();
  alarm.set(epochMillis(2_000));
  await time.run(10_000);
  expect(seen).toMatchObject({ handlers: [1, 2_000], work: [2_000] });
});

test("the first alarm of an instance runs the work, since it may have replaced an earlier instance's", async () => {
  const { time, seen, platform, borrowAt } = objectWith();
  borrowAt(100, 200);
  await time.run(10_000);
  expect(seen).toMatchObject({ handlers: [101, 201], work: [101] });
  expect(platform).toEqual({ alarmAt: undefined, isHandling: false });
});

test("long work does not delay the alarm for calls, and a crash would repeat it until it has ended", async () => {
  const { time, seen, platform, alarm, borrowAt } = objectWith({ workMillis: 2_000 });
  alarm.set(epochMillis(100));
  borrowAt(500, 900);
  await time.run(2_099, () => expect(platform.isHandling || platform.alarmAt !== undefined).toBe(true));
  await time.run(10_000);
  expect(seen).toMatchObject({ handlers: [100, 501, 901], work: [100] });
  expect(platform.isHandling).toBe(false);
});

test("work that becomes due waits for work that is running", async () => {
  const { time, seen, alarm, borrowAt } = objectWith({ workMillis: 2_000 });
  alarm.set(epochMillis(100));
  time.at(200, () => alarm.set(epochMillis(300)));
  borrowAt(500);
  await time.run(10_000);
  expect(seen.work).toEqual([100, 2_100]);
});

test("the platform learns once that work has failed, from whichever handler waits for it", async () => {
  const { time, seen, alarm, borrowAt } = objectWith({ workMillis: 2_000, fails: true });
  alarm.set(epochMillis(100));
  borrowAt(500, 5_000);
  await time.run(10_000);
  expect(seen.failed).toEqual([2_100]);
});
