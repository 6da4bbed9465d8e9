// What hubs report about each other to monitoring, without traffic that would cause queries.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { WATCH_MILLIS } from "../../../control-plane/hub/hub.ts";
import { met, THREE } from "./hub-world.ts";
import type { Network } from "./network.ts";

const POLL = 2_000;

/** A region's hub reports to monitoring for how long another hub has not responded. */
async function silenceReportedBy(network: Network, region: RegionId, of: RegionId): Promise<number | undefined> {
  const { members } = await network.finish(network.hub(region).watch());
  return members.find((member) => member.region === of)?.unansweredSince;
}

/** Queries as often as the dashboard. Returns weur's report about apac each time. */
async function look(network: Network, times: number): Promise<(number | undefined)[]> {
  const seen: (number | undefined)[] = [];
  for (let time = 0; time < times; time++) {
    seen.push(await silenceReportedBy(network, "weur", "apac"));
    await network.run(POLL);
  }
  return seen;
}

test("a cut link is reported at the first query of its ends, consistently, and no longer once it is healed", async () => {
  const network = await met(THREE);
  await network.run(60_000);
  const cutAt = network.now;
  network.cut.add("weur>apac");
  expect(new Set(await look(network, 10))).toEqual(new Set([cutAt]));
  for (const end of ["weur", "apac"] as const) expect(await silenceReportedBy(network, "enam", end)).toBeUndefined();
  network.cut.delete("weur>apac");
  expect(await silenceReportedBy(network, "weur", "apac")).toBeUndefined();
});

test("a failure from before an idle period is not reported", async () => {
  const network = await met(THREE);
  network.cut.add("weur>apac");
  await look(network, 5);
  await network.run(2 * LIMITS.hearingMillis);
  const { members } = network.hub("weur").state();
  expect(members.filter(({ unansweredSince: silentSince }) => silentSince !== undefined)).toEqual([]);
});

test("monitoring waits for hubs that respond, and a bounded time for those that do not", async () => {
  const network = await met(THREE);
  network.kill("apac");
  await network.run(60_000);
  const before = network.now;
  await network.finish(network.hub("weur").watch());
  expect(network.now - before).toBeLessThanOrEqual(WATCH_MILLIS);
  expect(WATCH_MILLIS).toBeLessThan(LIMITS.gatherTimeoutMillis);
});

test("a plain state query sends no messages to other hubs", async () => {
  const network = await met(THREE);
  await network.run(60_000);
  const before = network.delivered.get("exchange");
  for (let time = 0; time < 10; time++) {
    network.hub("weur").state();
    await network.run(POLL);
  }
  expect(network.delivered.get("exchange")).toBe(before);
});
