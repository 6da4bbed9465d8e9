// What an isolate learns of regions from its own requests: which it avoids, and when it tries them again.

import { describe, expect, test } from "vitest";
import { addMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import {
  PROBE_INTERVAL_MILLIS,
  REGION_AVOIDED_MAX_MILLIS,
  RegionHealth,
  SLOW_TIMES,
  VERY_SLOW_FOR_MILLIS,
  VERY_SLOW_FROM_MILLIS,
} from "../../../edge/route/region-health.ts";

const START = epochMillis(1_800_000_000_000);
const at = (offset: number) => addMillis(START, millis(offset));
const FIRST = EDGE_LIMITS.regionAvoidedMillis;

/** A response that arrives at `offset` after so long on the way. */
const heard = (offset: number, onTheWay?: number) => ({
  sentAt: at(offset - (onTheWay ?? 0)),
  at: at(offset),
  onTheWay: onTheWay === undefined ? undefined : millis(onTheWay),
});

/** Whether weur gets a probe at `offset`. */
async function probe(health: RegionHealth, offset: number, isAlive = true): Promise<boolean> {
  const sent = health.probe("weur", at(offset), async () => isAlive);
  await sent;
  return sent !== undefined;
}

describe("a failed region", () => {
  test("is avoided until it responds to a probe, which it gets after the first pause", async () => {
    const health = new RegionHealth();
    expect(await probe(health, 0)).toBe(false);
    health.failed("weur", START);
    expect(await probe(health, FIRST - 1)).toBe(false);
    expect(await probe(health, FIRST, false)).toBe(true);
    expect(health.avoided("weur", at(3_600_000))).toMatchObject({ since: START, because: "lost" });
    expect(await probe(health, 3_600_000)).toBe(true);
    expect([...health.unhealthy(at(3_600_000))]).toEqual([]);
  });

  test("gets one probe in each interval, however many requests arrive and however long it is lost", async () => {
    const health = new RegionHealth();
    health.failed("weur", START);
    let probes = 0;
    for (let now = FIRST; now < FIRST + 20 * PROBE_INTERVAL_MILLIS; now += 100)
      if (await probe(health, now, false)) probes += 1;
    expect(probes).toBe(20);
  });

  test("stays avoided if a request fails while the probe is on its way", async () => {
    const health = new RegionHealth();
    health.failed("weur", START);
    const sent = probe(health, FIRST);
    health.failed("weur", at(FIRST));
    await sent;
    expect([...health.unhealthy(at(3_600_000))]).toEqual(["weur"]);
  });

  test("failed once if concurrent requests fail", async () => {
    const health = new RegionHealth();
    for (let request = 0; request < 500; request++) health.failed("weur", at(request % FIRST));
    expect(await probe(health, FIRST)).toBe(true);
  });

  test("is tried by one request after its probe, and the others avoid it until that one gets its response", async () => {
    const health = new RegionHealth();
    health.failed("weur", START);
    await probe(health, FIRST);
    expect(health.unhealthy(at(FIRST)).size).toBe(0);
    health.requested("weur", at(FIRST));
    expect([...health.unhealthy(at(FIRST))]).toEqual(["weur"]);
    health.responded("weur", heard(FIRST + 20, 20));
    expect(health.unhealthy(at(FIRST + 20)).size).toBe(0);
  });

  test("that responds only to probes is avoided for twice as long each time, up to the longest pause", async () => {
    const health = new RegionHealth();
    health.failed("weur", START);
    let now = 0;
    const pauses: number[] = [];
    for (let failure = 0; failure < 8; failure++) {
      let pause = 0;
      while (!(await probe(health, now + pause))) pause += FIRST;
      pauses.push(pause);
      now += pause;
      health.requested("weur", at(now));
      health.failed("weur", at(now + 1_000));
    }
    const doubled = Array.from({ length: 8 }, (_, failure) => FIRST * 2 ** failure);
    expect(pauses).toEqual(doubled.map((pause) => Math.min(pause, REGION_AVOIDED_MAX_MILLIS)));
    expect(health.avoided("weur", at(now + 1_000))).toMatchObject({ since: START, because: "lost" });
  });

  test("is not avoided for longer if the clock was set back", async () => {
    const health = new RegionHealth();
    health.failed("weur", START);
    await probe(health, FIRST, false);
    await probe(health, -3_600_000);
    expect(health.unhealthy(at(-3_600_000)).size).toBe(0);
  });
});

describe("a slow region", () => {
  const { slowFromMillis: SLOW } = EDGE_LIMITS;

  /**
   * The state after responses that spent these times on the way, each to a request that was sent after the one before.
   */
  const after = (...times: readonly number[]) => {
    const health = new RegionHealth();
    let now = 0;
    for (const time of times) {
      now += time + 1;
      health.responded("weur", heard(now, time));
    }
    return health.unhealthy(at(now)).size > 0 ? "avoided" : "trusted";
  };
  const times = (count: number, time: number) => Array.from({ length: count }, () => time);

  test.each([
    ["one slow response does not make it avoided", [20, SLOW + 1], "trusted"],
    ["it has to be slower than any near region ever is", [20, ...times(9, SLOW)], "trusted"],
    [
      "very slow ones for a short time do not make it avoided",
      [20, ...times(VERY_SLOW_FOR_MILLIS / 2_000, 2_000)],
      "trusted",
    ],
    ["very slow ones for longer do", [20, ...times(2 + VERY_SLOW_FOR_MILLIS / 2_000, 2_000)], "avoided"],
    [
      "a better one in between starts the time again",
      [20, 2_000, 2_000, VERY_SLOW_FROM_MILLIS, 2_000, 2_000],
      "trusted",
    ],
    [
      "an overloaded region is slow, but not for so long: it is not avoided",
      [20, 2_000, 3_000, ...times(30, 700)],
      "trusted",
    ],
    ["a region far away is usually slow", [300, ...times(9, 300 * SLOW_TIMES)], "trusted"],
    ["one that was never faster is as usual", times(9, 2_000), "trusted"],
  ] as const)("%s", (_case, responses, state) => {
    expect(after(...responses)).toBe(state);
  });

  test("is not avoided because of responses that were on the way together", () => {
    const health = new RegionHealth();
    health.responded("weur", heard(0, 20));
    for (let request = 0; request < 50; request++) health.responded("weur", heard(1_000 + request, 900));
    expect(health.unhealthy(at(1_100)).size).toBe(0);
  });

  test("gets no probe, unless it is lost too", async () => {
    const health = new RegionHealth();
    health.responded("weur", heard(0, 20));
    const avoidedAt = 2_000 + VERY_SLOW_FOR_MILLIS;
    for (const now of [2_000, avoidedAt]) health.responded("weur", heard(now, 1_500));
    expect(await probe(health, avoidedAt + FIRST)).toBe(false);
    health.requested("weur", at(avoidedAt + FIRST));
    health.failed("weur", at(avoidedAt + FIRST + 2_000));
    expect([...health.unhealthy(at(3_600_000))]).toEqual(["weur"]);
    expect(await probe(health, 3_600_000)).toBe(true);
  });

  test("is avoided further if the request that tries it gets a slow response, and trusted again if not", () => {
    const health = new RegionHealth();
    health.responded("weur", heard(0, 20));
    const avoidedAt = 2_000 + VERY_SLOW_FOR_MILLIS;
    for (const now of [2_000, 4_000, avoidedAt]) health.responded("weur", heard(now, 1_500));
    health.requested("weur", at(avoidedAt + FIRST));
    const triedAt = avoidedAt + FIRST + 1_500;
    health.responded("weur", heard(triedAt, 1_500));
    // An upload's response does not show how fast the region is.
    health.responded("weur", heard(triedAt));
    expect(health.avoided("weur", at(triedAt))).toMatchObject({ since: at(avoidedAt), because: "slow" });
    health.responded("weur", heard(triedAt + 100, 20));
    expect(health.avoided("weur", at(triedAt + 100))).toBeUndefined();
  });
});

test("regions are evaluated separately", async () => {
  const health = new RegionHealth();
  health.failed("weur", START);
  health.failed("oc", at(FIRST / 2));
  health.responded("apac", heard(FIRST / 2, 10));
  expect([...health.unhealthy(at(FIRST / 2))].sort()).toEqual(["oc", "weur"]);
  await probe(health, FIRST);
  expect([...health.unhealthy(at(FIRST))]).toEqual(["oc"]);
});
