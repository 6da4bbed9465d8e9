// Hubs that are evicted between their alarms, with the deployed script on virtual time. No visitor keeps them awake.

import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** A route that serves nothing while cut off, so that the hubs have no heartbeat. */
const NO_HEARTBEAT = { whenCutOff: "revalidate" };
/** A minute between two repairs at most, and the time of their messages. */
const REPAIRED_WITHIN = MINUTE + 3_000;

/** Asia has had no visitor, so its hub has no heartbeat that would fetch a purge. */
async function quietSite(route) {
  const site = new SlowSite(start, { route, pageAt: () => ({}) });
  for (const from of ["IAD", "AMS"]) await site.until(site.visit("/start", { from }));
  await site.pass(5_000);
  const { platform } = site;
  const { usage, config } = platform.parts;
  return {
    site,
    platform,
    /** Makes apac miss a purge. Its hub gets no message until `rejoin`. */
    async missPurge() {
      platform.delays = (name) => [name.includes("apac") ? 1_000 * HOUR : 0, 0];
      await site.until(platform.purge("weur", { kind: "tag", tag: "missed" }));
    },
    rejoin() {
      platform.delays = () => [0, 0];
    },
    async purgesInAsia() {
      const { purges } = await platform.look("hub:apac", "/purges");
      return purges.filter((purge) => JSON.stringify(purge).includes('"missed"')).length;
    },
    deploy: (...regions) =>
      platform.deploy({ ...config, regions: Object.fromEntries(regions.map((id) => [id, { shards: 1 }])) }),
    /** How many requests of a kind the objects get while this time passes. */
    async count(kind, duration) {
      const before = usage.requests[kind];
      await site.pass(duration);
      return usage.requests[kind] - before;
    },
  };
}

test.each([70_000, 10 * MINUTE])("a region that was away for %i ms gets its purge, and the hubs rest", async (away) => {
  const { site, missPurge, rejoin, purgesInAsia, count } = await quietSite(NO_HEARTBEAT);
  await missPurge();
  await site.pass(away);
  rejoin();
  await site.pass(REPAIRED_WITHIN);
  expect(await purgesInAsia()).toBe(1);
  await site.pass(2 * MINUTE);
  expect(await count("alarm", HOUR)).toBe(0);
});

test("a monitor that starts the hubs every 20 seconds does not postpone the repair", async () => {
  const { site, platform, missPurge, rejoin, purgesInAsia } = await quietSite(NO_HEARTBEAT);
  const monitor = async (duration) => {
    for (const end = site.time.now + duration; site.time.now < end; await site.pass(18_000))
      for (const region of ["weur", "enam"]) await platform.look(`hub:${region}`, "/state");
  };
  await missPurge();
  await monitor(3 * MINUTE);
  rejoin();
  await monitor(REPAIRED_WITHIN);
  expect(await purgesInAsia()).toBe(1);
});

test.each([
  ["stay awake", 2_000],
  ["are evicted between requests", 30_000],
])("hubs that %s make up for a lost alarm, and then rest", async (_, pause) => {
  const { site, platform, missPurge, rejoin, purgesInAsia, count } = await quietSite(NO_HEARTBEAT);
  const hubs = ["hub:weur", "hub:enam"];
  await missPurge();
  await site.pass(150_000);
  for (const hub of hubs) platform.loseAlarm(hub);
  rejoin();
  for (const end = site.time.now + REPAIRED_WITHIN + 10_000 + pause; site.time.now < end; await site.pass(pause))
    await site.until(Promise.all(hubs.map((hub) => platform.beginLook(hub, "/state"))));
  expect(await purgesInAsia()).toBe(1);
  await site.pass(2 * MINUTE);
  expect(await count("alarm", HOUR)).toBe(0);
});

test("a deployment during an outage ends neither the repair nor the heartbeat", async () => {
  const { site, missPurge, rejoin, purgesInAsia, deploy, count } = await quietSite();
  await missPurge();
  await site.pass(5 * MINUTE);
  deploy("enam", "weur", "apac");
  await site.pass(MINUTE);
  // Two regions touch their only shard once a minute.
  expect(await count("touch", 10 * MINUTE)).toBeGreaterThanOrEqual(18);
  rejoin();
  await site.pass(REPAIRED_WITHIN);
  expect(await purgesInAsia()).toBe(1);
});

test("a removed region's hub rests although it owes a purge, and logs that purge if the region returns", async () => {
  const { site, platform, deploy, purgesInAsia, count } = await quietSite(NO_HEARTBEAT);
  const call = { v: 1, scopes: [{ kind: "tag", tag: "missed" }], by: "cms", extent: "everywhere", missed: [] };
  // A webhook's purge is repeated after ten seconds, and after two minutes.
  await site.until(platform.command("apac", "/purges", { ...call, isAnnounced: true, isRepeated: true }));
  await site.pass(MINUTE);
  deploy("enam", "weur");
  await site.pass(10 * MINUTE);
  expect(await count("alarm", HOUR)).toBe(0);
  expect(await purgesInAsia()).toBe(2);
  deploy("enam", "weur", "apac");
  await site.until(site.visit("/a", { from: "NRT", isolate: 1 }));
  await site.pass(5 * MINUTE);
  expect(await purgesInAsia()).toBe(3);
});
