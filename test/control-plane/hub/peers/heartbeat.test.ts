// A quiet hub keeps its hearing recent for a day after its last visitor, with as few messages as it needs.

import { expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { HEARTBEAT_FOR, HEARTBEAT_MILLIS } from "../../../../control-plane/hub/peers/heartbeat.ts";
import { met, NINE, THREE } from "../hub-world.ts";

const FIVE = ["wnam", "enam", "weur", "apac", "oc"];
const MINUTE = 60_000;

/** The hub of `weur` has just had a visitor. */
async function visited(regions, deployed = {}, touch = async () => undefined) {
  const network = await met(regions);
  network.touch = touch;
  network.deployed.set("weur", { heartbeatFor: HEARTBEAT_FOR, ...deployed });
  network.evict("weur");
  await network.sync("weur", 0);
  await network.run(1_000);
  network.delivered.clear();
  return network;
}

/** Whether a visitor gets some lease without waiting, from a hub that has just started. */
async function isServedAtOnce(network) {
  network.restart("weur");
  const before = network.now;
  const sync = network.hub("weur").sync({ v: 1, shard: 0, isolate: "a", vector: {}, atOnce: true });
  const { leaseMillis, pending } = await network.finish(sync);
  return network.now === before && (leaseMillis ?? pending?.provisionalMillis) === LIMITS.leaseMillis;
}

test.each([90_000, 119_000, 10 * MINUTE, HEARTBEAT_FOR - 10 * MINUTE])(
  "after a pause of %i ms, a visitor waits for no other hub",
  async (pause) => {
    const network = await visited(THREE);
    await network.run(pause);
    expect(await isServedAtOnce(network)).toBe(true);
  },
);

test.each([
  [2, 0, ["weur", "enam"]],
  [3, 1, THREE],
  [5, 2, FIVE],
  [9, 4, NINE],
])("among %i regions, a beat queries %i hubs", async (_, hubsPerBeat, regions) => {
  const network = await visited(regions);
  await network.run(10 * HEARTBEAT_MILLIS + 5_000);
  expect(network.delivered.get("exchange") ?? 0).toBe(10 * hubsPerBeat);
  expect(network.isIdle).toBe(hubsPerBeat === 0);
});

test("a beat queries the nearest hubs, and the next for one that is lost", async () => {
  const network = await visited(FIVE);
  const called = new Set();
  network.delay = (from, to) => {
    if (from === "weur") called.add(to);
    return 10;
  };
  await network.run(5 * MINUTE);
  expect([...called]).toEqual(["enam", "wnam"]);
  network.kill("enam");
  await network.run(5 * MINUTE);
  expect([...called]).toEqual(["enam", "wnam", "apac"]);
  expect(await isServedAtOnce(network)).toBe(true);
});

test("a hub that is cut off grants nothing for its beats, and is ready a beat after its return", async () => {
  const network = await visited(FIVE);
  network.isolate("weur");
  await network.run(5 * MINUTE);
  expect(await isServedAtOnce(network)).toBe(false);
  await network.run(5 * MINUTE);
  network.isolate("weur", false);
  await network.run(HEARTBEAT_MILLIS + 5_000);
  expect(await isServedAtOnce(network)).toBe(true);
});

test("the heartbeat ends a day after the last visitor, and begins again with the next", async () => {
  const network = await visited(THREE);
  await network.run(HEARTBEAT_FOR + HEARTBEAT_MILLIS);
  expect(network.isIdle).toBe(true);
  await network.run(MINUTE);
  expect(await isServedAtOnce(network)).toBe(false);
  await network.run(10 * MINUTE);
  expect(await isServedAtOnce(network)).toBe(true);
});

test("a hub without provisional leases has no heartbeat", async () => {
  expect((await visited(FIVE, { allWaitForServing: false })).site("weur").alarmAt).toBeUndefined();
});

test("a new instance that plans a repair does not put off the beat", async () => {
  const network = await visited(THREE);
  const { alarmAt } = network.site("weur");
  await network.run(alarmAt - 1_001 - network.now);
  network.evict("weur");
  network.isolate("apac");
  network.random = () => 0;
  await network.purge("weur");
  expect(network.site("weur").alarmAt).toBe(alarmAt);
});

test("a planned beat does not put off a repair", async () => {
  const network = await visited(THREE);
  network.isolate("apac");
  await network.purge("weur");
  await network.run(5_000);
  network.isolate("apac", false);
  await network.run(15_000);
  expect(network.hub("apac").state().vector).toEqual(network.hub("weur").state().vector);
});

test("an alarm that fires a moment early beats, and is not set for the same instant again", async () => {
  const network = await visited(THREE);
  network.skew.set("weur", -5);
  await network.run(HEARTBEAT_MILLIS);
  expect(network.delivered.get("exchange")).toBe(1);
});

/** As `visited`, with the indexes of the shards that are touched. The first shard always fails. */
async function touching(regions, deployed) {
  const touched = [];
  const network = await visited(regions, deployed, async (index) => {
    touched.push(index);
    if (index === 0) throw new Error("no answer");
  });
  return { network, touched };
}

test.each([
  [THREE, 4, [0, 1, 2, 3]],
  [THREE, [1, 2], [0, 1]],
  [THREE, 5, []],
  [["weur", "enam"], 4, []],
])("among %j with shards: %j, each beat touches %j", async (regions, shards, each) => {
  const { network, touched } = await touching(regions, { shards });
  await network.run(2 * HEARTBEAT_MILLIS + 5_000);
  expect(touched).toEqual([...each, ...each]);
});

test("a beat touches shards that were added at run time", async () => {
  const { network, touched } = await touching(THREE);
  const change = { v: 1, region: "weur", weights: [1, 1, 1], configured: [1, 1], by: "test" };
  await network.finish(network.hub("weur").changeShards(change));
  await network.run(HEARTBEAT_MILLIS + 5_000);
  expect(touched).toEqual([0, 1, 2]);
});

test.each([
  ["visitors of one shard", (network) => network.sync("weur", 0)],
  ["alarms for other work", (network) => network.finish(network.hub("weur").alarm())],
])("shards are touched once a minute despite %s", async (_, act) => {
  const { network, touched } = await touching(THREE);
  for (let step = 0; step < 13; step++) {
    await network.run(25_000);
    network.evict("weur");
    await act(network);
  }
  expect(touched.filter((index) => index === 1)).toHaveLength(5);
});

test("no shard is touched after the heartbeat has ended", async () => {
  const { network, touched } = await touching(THREE, { heartbeatFor: 1.5 * MINUTE });
  await network.run(10 * MINUTE);
  expect([touched, network.isIdle]).toEqual([[0, 1], true]);
});
