// Nodes whose timers are late, and so hold their clocks back. All run on this machine, so a reading that is earlier
// than the test's own is wrong.

import type { ServerResponse } from "node:http";
import { afterEach, expect, test } from "vitest";
import { useSite } from "./fixture/site.node.ts";

const site = useSite({ regions: { weur: {}, enam: {} } }, { entry: new URL("./clock.worker.ts", import.meta.url) });

const letTimersFire = () => site.platform.set({ lateTimers: [] });
afterEach(letTimersFire);

/** An instant by which every native timer that an object has started until now is overdue. */
async function afterTheNextTick(): Promise<number> {
  const at = Date.now() + 50;
  await expect.poll(Date.now).toBeGreaterThan(at);
  return at;
}

/** Resolves once a call with this path has been made to the object. */
const called = (to: string, path: string) =>
  expect.poll(async () => (await site.platform.calls()).all).toContainEqual(expect.objectContaining({ to, path }));

const reading = async (path: string): Promise<number> => Number((await site.platform.fetch(path)).text);

/** Begins a request that waits at the origin until its timers are overdue. */
async function readAfterBarrier(path: string) {
  const waiting: ServerResponse[] = [];
  site.serve("/barrier", (_, response) => waiting.push(response));
  const read = reading(path);
  await expect.poll(() => waiting.length).toBe(1);
  const openedAt = await afterTheNextTick();
  waiting[0]?.end();
  return { read, openedAt };
}

test("an object dates no request before its arrival", async () => {
  await site.platform.set({ lateTimers: ["meter:weur"] });
  await reading("/meter/delay");
  const sentAt = await afterTheNextTick();
  const read = reading("/meter/time");
  await called("meter:weur", "/time");
  await afterTheNextTick();
  await letTimersFire();
  expect(await read).toBeGreaterThan(sentAt);
});

test("an object dates no response to its call before its arrival", async () => {
  await site.platform.set({ lateTimers: ["meter:weur"] });
  const { read, openedAt } = await readAfterBarrier("/meter/call");
  await afterTheNextTick();
  await letTimersFire();
  expect(await read).toBeGreaterThan(openedAt);
});

test("an edge reads the true time while its timer is overdue", async () => {
  site.serve("/edge", (_, response) => response.end());
  await site.platform.set({ lateTimers: ["edge:weur"] });
  const { read, openedAt } = await readAfterBarrier("/edge");
  expect(await read).toBeGreaterThan(openedAt);
});

test("a hub dates a purge by its arrival, although the timers of an earlier purge are late", async () => {
  const purge = (tag: string) => site.platform.purge({ tags: [tag], wait: "accepted" });
  await site.platform.set({ lateTimers: ["hub:weur"] });
  const first = purge("first");
  await called("hub:weur", "/purges");
  const sentAt = await afterTheNextTick();
  const second = purge("second");
  await called("hub:weur", "/purges");
  await afterTheNextTick();
  await letTimersFire();
  await first;
  expect(Date.parse(`${(await second).acceptedAt}`)).toBeGreaterThan(sentAt);
});
