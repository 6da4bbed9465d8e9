// The adaptive limit and the queue, with default settings and in virtual time: they leave a healthy origin alone,
// however slow its pages are, and relieve an overloaded one.

import { describe, expect, test } from "vitest";
import { LoadedSite, pool, thrashing, UNLIMITED } from "./loaded-site.ts";

const MAX = 96;

describe("a healthy origin that has served quick files", () => {
  const afterFiles = async (): Promise<LoadedSite> => {
    const site = new LoadedSite(UNLIMITED);
    await site.run(4, 100, () => 5);
    return site;
  };

  test.each([
    [200, 300],
    [400, 300],
    [100, 2_000],
    [100, 60_000],
  ])("serves %i requests of %i ms, for one path from one client, in three times that", async (count, work) => {
    const site = await afterFiles();
    site.send(count, work);
    expect(await site.run((3 * work) / 1000)).toMatchObject({ answered: count, failed: 0, minLimit: MAX });
  });

  test.each<[string, (chance: number) => number]>([
    ["slow pages", () => 800],
    ["files and slow images", (chance) => (chance < 0.1 ? 2_000 : 5)],
    ["pages and long polls", (chance) => (chance < 0.02 ? 25_000 : 100)],
  ])("keeps the whole limit under a lasting load of %s", async (_, work) => {
    const site = await afterFiles();
    expect(await site.run(40, 200, () => work(site.random()))).toMatchObject({ failed: 0, minLimit: MAX });
  });

  test("makes no request wait under a lasting load of pages of any speed", async () => {
    const site = await afterFiles();
    expect(await site.run(40, 200, () => -Math.log(site.random()) * 300)).toMatchObject({ failed: 0, maxWaiting: 0 });
  });

  test("that becomes ten seconds slower bit by bit gets the whole limit back", async () => {
    const site = await afterFiles();
    let work = 200;
    expect((await site.run(100, 10, () => (work += 10))).maxWaiting).toBeGreaterThan(0);
    await site.run(90, 10, () => work);
    expect(await site.run(30, 10, () => work)).toMatchObject({ failed: 0, maxWaiting: 0 });
  });

  test("that takes seven seconds for everything gets the whole limit back after one experiment", async () => {
    const site = await afterFiles();
    await site.run(90, 15, () => 7_000);
    expect(await site.run(60, 13, () => 7_000)).toMatchObject({ failed: 0, minLimit: MAX });
  });

  test("gets the whole limit back after one experiment, if more is wanted than the limit allows", async () => {
    const site = await afterFiles();
    expect(await site.run(40, 160, () => 2_000)).toMatchObject({ failed: 0, minLimit: 4 });
    expect(await site.run(30, 150, () => 2_000)).toMatchObject({ failed: 0, minLimit: MAX });
  });
});

describe("an overloaded origin", () => {
  /** Eight workers can serve 80 requests a second, and get 100. */
  const overloaded = async (capacity = pool(8)): Promise<LoadedSite> => {
    const site = new LoadedSite(capacity);
    site.send(200, 100);
    await site.run(40, 100, () => 100);
    return site;
  };

  test.each([
    ["queues requests", pool(8)],
    ["slows down with each request", thrashing(8)],
  ])("that %s gets few at a time, and serves nearly as many as it can", async (_, capacity) => {
    const { atATime, answered: responded } = await (await overloaded(capacity)).run(10, 100, () => 100);
    expect(atATime).toBeLessThan(60);
    expect(responded).toBeGreaterThan(620);
  });

  test("that has become as slow as a long poll gets few at a time too", async () => {
    const site = new LoadedSite(thrashing(1));
    await site.run(120, 16, () => 100);
    expect((await site.run(10, 16, () => 100)).atATime).toBeLessThan(60);
  });

  test("gets the whole limit again once it has recovered", async () => {
    const site = await overloaded();
    site.capacity = UNLIMITED;
    await site.run(10, 100, () => 100);
    expect(await site.run(5, 100, () => 100)).toMatchObject({ failed: 0, minLimit: MAX });
  });

  test("is not blocked by long polls that take all slots of the lowered limit", async () => {
    const site = new LoadedSite(pool(8));
    site.send(1_500, 100);
    // The first experiment begins after ten seconds, and eight workers need nineteen for the burst.
    expect((await site.run(11)).minLimit).toBe(4);
    await site.run(8);
    site.capacity = UNLIMITED;
    site.send(60, 60_000);
    site.send(20, 100);
    expect(await site.run(50)).toMatchObject({ answered: 20, failed: 0 });
  });

  test("keeps the configured limit without a queue, which would refuse what it otherwise delays", async () => {
    expect((await new LoadedSite(pool(8), { maxQueued: 0 }).run(30, 100, () => 100)).minLimit).toBe(MAX);
  });
});

describe("a queue", () => {
  const queued = (work: number, settings = {}) => {
    const site = new LoadedSite(UNLIMITED, { maxConcurrent: 1, ...settings });
    site.send(60, work);
    return site.run(60);
  };

  test("that moves refuses nobody, and keeps to maxConcurrent", async () => {
    const { answered: responded, slowest } = await queued(2_000);
    expect(responded).toBe(60);
    expect(slowest).toBeGreaterThanOrEqual(30_000);
  });

  test("that stands still refuses its requests after ten seconds", async () => {
    expect(await queued(80_000)).toMatchObject({ failed: 56, slowest: 10_000 });
  });

  test("with queueTimeoutSeconds lets no request wait longer, even if it moves", async () => {
    expect(await queued(2_000, { queueTimeoutSeconds: 5 })).toMatchObject({ answered: 12, failed: 48 });
  });
});
