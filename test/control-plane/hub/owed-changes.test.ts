// Changes by unsafe methods become purges at a limited rate. None is lost, and an outage neither fills the logs nor
// empties the healthy regions.

import { expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { RATE_LIMITED_HOSTS, REPEATED_WEBHOOKS } from "../../../control-plane/hub/follow-ups.ts";
import { HUB_LIMITS } from "../../../control-plane/hub/limits.ts";
import { AWAY_PROBE_MILLIS, OWED_BURST, OWED_PURGE_BYTES } from "../../../control-plane/hub/owed-changes.ts";
import { pagesTag, purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { OWED_BYTES, OWED_SCOPES } from "../../../control-plane/purge/widen.ts";
import type { OwedChange } from "../../../control-plane/purge/wire.ts";
import { met, shard, THREE } from "./hub-world.ts";
import { type Network, SETTLING } from "./network.ts";

const SITE = "https://site.test";
const MINUTE = 60_000;
const EVERYWHERE = { extent: "everywhere", missed: [] } as const;

/** Hands changes to weur's hub; by default, apac has missed them. */
async function take(network: Network, paths: readonly string[], more: Partial<OwedChange> = {}): Promise<string> {
  const scopes = paths.map((path) => ({ kind: "url", url: SITE + path }) as const);
  const owed = { v: 1, scopes, by: "route:pages", extent: "region", missed: ["apac"], ...more } as const;
  return (await network.finish(network.hub("weur").owedChanges.take(owed))).state;
}
const many = (count: number, folder: string): string[] => Array.from({ length: count }, (_, n) => `${folder}${n}`);

function purges(network: Network) {
  const { log } = network.site("weur");
  return log.newestPurges(10_000).map((summary) => log.find(summary.dot) as typeof summary);
}

/** Those of the paths whose old responses a shard of the region would still serve. */
function alive(network: Network, region: RegionId, paths: readonly string[]): string[] {
  const known = shard(network, region, 0).purges;
  // They were fetched after the hubs had joined, and before the first change.
  const { hub, vector } = network.hub("weur").state();
  const seen = { ...vector, [hub]: Math.min(...purges(network).map(({ dot }) => dot.counter)) - 1 };
  return paths.filter((path) => known.verdict(purgeTarget(SITE + path, []), seen) === "alive");
}

async function outage(regions = THREE): Promise<Network> {
  const network = await met(regions);
  network.isolate("apac");
  return network;
}

test("the first changes are accepted at once, and further ones share the next purge", async () => {
  const network = await met(THREE);
  network.delay = () => 1;
  const paths = many(40, "/");
  const states: string[] = [];
  for (const path of paths) states.push(await take(network, [path], EVERYWHERE));
  expect(states).toEqual(paths.map((_, index) => (index < OWED_BURST ? "accepted" : "deferred")));
  await network.run(2_000);
  expect(purges(network)).toHaveLength(OWED_BURST + 1);
  expect(alive(network, "apac", paths)).toEqual([]);
});

test("an outage with a write each second takes a purge a minute, and the region gets all when it returns", async () => {
  const network = await outage();
  const paths = many(600, "/");
  for (const path of paths) {
    await take(network, [path]);
    await network.run(1_000);
  }
  expect(purges(network).length).toBeLessThanOrEqual(OWED_BURST + 11);
  expect(alive(network, "enam", paths.slice(0, 500))).toEqual([]);
  network.isolate("apac", false);
  await network.run(2 * AWAY_PROBE_MILLIS + HUB_LIMITS.peerTimeoutMillis);
  expect(alive(network, "apac", [...paths, "/other"])).toEqual(["/other"]);
  await network.run(SETTLING);
  expect(network.isIdle).toBe(true);
});

test("a flood during an outage invalidates no other page of a healthy region, and afterwards only its path", async () => {
  const network = await outage();
  const paths = many(20_000, "/comments/");
  for (let start = 0; start < paths.length; start += 500) {
    await take(network, paths.slice(start, start + 500));
    await network.run(10_000);
  }
  const others = ["/", "/comments/other"];
  expect(alive(network, "enam", others)).toEqual(others);
  const allowed = (OWED_BURST + 7) * OWED_PURGE_BYTES + OWED_BYTES;
  expect(JSON.stringify(purges(network).map(({ scopes }) => scopes)).length).toBeLessThan(allowed);
  network.isolate("apac", false);
  await network.run(10_000);
  expect(alive(network, "apac", [...paths, ...others])).toEqual(["/"]);
});

test("a flood on a route with `everywhere` is widened once a minute, and other changes pass it", async () => {
  const network = await met(THREE);
  for (let second = 0; second < 30; second += 1) {
    await take(network, many(OWED_SCOPES + 1, "/comments/"), EVERYWHERE);
    await network.run(1_000);
  }
  await take(network, ["/news"], EVERYWHERE);
  await network.run(1_000);
  expect(alive(network, "apac", ["/news", "/"])).toEqual(["/"]);
  expect(purges(network)).toHaveLength(2);
  await network.run(MINUTE);
  expect(purges(network)).toHaveLength(3);
});

test("changes that wait survive a restart of their hub, and so does the rate limit", async () => {
  const network = await outage();
  const paths = many(30, "/");
  for (const path of paths) await take(network, [path]);
  network.restart("weur");
  await network.run(10_000);
  expect(purges(network)).toHaveLength(OWED_BURST);
  network.isolate("apac", false);
  await network.run(10_000);
  expect(alive(network, "apac", paths)).toEqual([]);
});

test("a region that returns has the changes with its first lease", async () => {
  const network = await outage();
  await network.run(2 * MINUTE);
  const paths = many(30, "/");
  for (const path of paths) await take(network, [path]);
  for (const link of ["apac>weur", "weur>apac"]) network.cut.delete(link);
  expect((await network.sync("apac", 0)).leaseMillis).toBeDefined();
  expect(alive(network, "apac", paths)).toEqual([]);
});

test("changes for a region whose hub responds are not held", async () => {
  const network = await met(THREE);
  const paths = many(40, "/");
  for (const path of paths) await take(network, [path]);
  await network.run(3_000);
  expect(alive(network, "apac", paths)).toEqual([]);
});

test("a change does not wait for the only other hub if that has missed it", async () => {
  const network = await outage(["weur", "apac"]);
  const before = network.now;
  expect([await take(network, ["/a"]), network.now]).toEqual(["deferred", before]);
});

test("the only hub purges what its own shards have missed", async () => {
  const network = await met(["weur"]);
  expect(await take(network, ["/a"], { missed: ["weur"] })).toBe("accepted");
  await network.run(1_000);
  expect(alive(network, "weur", ["/a"])).toEqual([]);
});

test("a prefix that an origin announces does not wait like a widened one, and has the same rate limit", async () => {
  const network = await met(THREE);
  network.delay = () => 1;
  const scopes = [{ kind: "prefix", prefix: `${SITE}/` }] as const;
  const states: string[] = [];
  for (let count = 0; count < 40; count += 1) {
    states.push(await take(network, [], { ...EVERYWHERE, scopes, isAnnounced: true }));
  }
  expect(states).toEqual(states.map((_, index) => (index < OWED_BURST ? "accepted" : "deferred")));
  // A later change does not take the announcement back.
  await take(network, ["/a"], EVERYWHERE);
  await network.run(2_000);
  expect(purges(network)).toHaveLength(OWED_BURST + 1);
  // Widened scopes wait again afterwards.
  await take(network, [], { ...EVERYWHERE, scopes });
  await network.run(10_000);
  expect(purges(network)).toHaveLength(OWED_BURST + 1);
});

const WEBHOOK = { ...EVERYWHERE, by: "cms", isAnnounced: true, isRepeated: true } as const;

/** When each purge of a requester was logged, in whole seconds after the first. */
function secondsOf(network: Network, by: string): number[] {
  const times = purges(network).flatMap((purge) => (purge.by === by ? purge.at : []));
  return times.map((at) => Math.round((at - Math.min(...times)) / 1_000)).toSorted((one, other) => one - other);
}

test("a webhook's purge is repeated twice after its last call, also across a restart, and then the hub rests", async () => {
  const network = await met(THREE);
  network.delay = () => 1;
  await take(network, ["/a"], WEBHOOK);
  await network.run(5_000);
  await take(network, ["/a"], WEBHOOK);
  await network.run(3_000);
  network.restart("weur");
  await network.run(3 * MINUTE + SETTLING);
  expect(secondsOf(network, "cms")).toEqual([0, 5, 15, 125]);
  expect(network.isIdle).toBe(true);
});

test("the calls of one webhook do not postpone the repeats of another", async () => {
  const network = await met(THREE);
  network.delay = () => 1;
  await take(network, ["/a"], WEBHOOK);
  for (let call = 0; call < 20; call++) {
    await network.run(7_000);
    await take(network, ["/b"], { ...WEBHOOK, by: "shop" });
  }
  expect(secondsOf(network, "cms")).toEqual([0, 10, 120]);
});

test("more webhooks than have times of their own are all repeated", async () => {
  const network = await met(THREE);
  const paths = many(REPEATED_WEBHOOKS + 5, "/");
  for (const path of paths) await take(network, [path], { ...WEBHOOK, by: path });
  await network.run(MINUTE);
  const before = purges(network).length;
  await network.run(2 * MINUTE);
  const repeated = purges(network).slice(0, -before);
  expect(new Set(repeated.flatMap(({ scopes }) => scopes.map(({ url }) => url))).size).toBe(paths.length);
});

const pagesOf = (host: string) => [{ kind: "tag", tag: pagesTag(host) }] as const;
const save = (network: Network, host = "site.test"): Promise<string> =>
  take(network, [], { ...EVERYWHERE, by: `route:${host}`, isAnnounced: true, scopes: pagesOf(host) });

/** Hubs two seconds after the last of these saves, which came two seconds apart. */
async function afterTyping(saves: number): Promise<Network> {
  const network = await met(THREE);
  network.delay = () => 1;
  for (let count = 0; count < saves; count++) {
    await save(network);
    await network.run(2_000);
  }
  return network;
}

test.each([
  [10, []],
  [11, [48]],
  [50, [48, 78, 108]],
])("of %i saves, ten purge at once, and the others at %j seconds, also across a restart", async (saves, later) => {
  const network = await afterTyping(saves);
  network.restart("weur");
  await network.run(SETTLING);
  expect(secondsOf(network, "route:site.test")).toEqual([0, 2, 4, 6, 8, 10, 12, 14, 16, 18, ...later]);
  expect(network.isIdle).toBe(true);
});

test("while saves wait, other changes, webhooks and other hosts' saves do not", async () => {
  const network = await afterTyping(11);
  expect([
    await save(network),
    await take(network, ["/a"], EVERYWHERE),
    await take(network, [], { ...WEBHOOK, scopes: pagesOf("site.test") }),
    await save(network, "other.test"),
    await save(network),
  ]).toEqual(["deferred", "accepted", "accepted", "accepted", "deferred"]);
  expect(secondsOf(network, "route:site.test")).toHaveLength(10);
});

test.each([
  [10_000, 0],
  [50_000, 0],
  [60_000, 1],
  [6 * MINUTE, 10],
])("after a rest of %i ms, %i saves purge at once again", async (rest, count) => {
  const network = await afterTyping(11);
  await network.run(rest);
  for (let index = 0; index < count; index++) expect(await save(network)).toBe("accepted");
  expect(await save(network)).toBe("deferred");
});

test("the saves of more hosts than are counted all purge, and the hub forgets the hosts", async () => {
  const network = await met(THREE);
  const hosts = many(RATE_LIMITED_HOSTS + 5, "host");
  const counted = () => JSON.parse(network.site("weur").log.remembered("owed")).repeats.length;
  for (const host of hosts) await save(network, host);
  expect(counted()).toBe(RATE_LIMITED_HOSTS);
  await network.run(MINUTE);
  expect(purges(network).flatMap(({ scopes }) => scopes)).toHaveLength(hosts.length);
  await save(network);
  expect(counted()).toBe(1);
});

test("a purge names its save, the latest if saves share it, and a later change does not inherit the name", async () => {
  const network = await met(THREE);
  network.delay = () => 1;
  for (let count = 1; count <= 13; count++) {
    await take(network, [], {
      ...EVERYWHERE,
      isAnnounced: true,
      scopes: pagesOf("site.test"),
      reason: `save ${count}`,
    });
    await network.run(2_000);
  }
  network.restart("weur");
  await network.run(SETTLING);
  await take(network, ["/a"], EVERYWHERE);
  const reasons = purges(network).map(({ reason }) => reason);
  expect(reasons.slice(0, 4)).toEqual([undefined, "save 13", "save 10", "save 9"]);
});
