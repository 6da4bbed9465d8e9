// Purges under the platform's rules: the depth of calls stays bounded while hubs and shards call each other, and
// nothing that a hub stores is too long for a row.

import { afterEach, expect, test, vi } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { depthOf } from "../../config/rpc/call-depth.ts";
import { REGION_IDS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { type Changes, type Platform, SITE, startPlatform } from "./fixture/platform.node.ts";

const THREE = ["weur", "enam", "apac"] as const;
/** How soon a purge is complete depends on the machine's load. */
const WAIT = { timeoutSeconds: LIMITS.purgeWaitSeconds };
vi.setConfig({ testTimeout: 240_000 });

let origin: PlainOrigin;
let platform: Platform;
afterEach(async () => {
  await platform?.stop();
  await origin?.stop();
});

async function deploy(regions: readonly RegionId[], changes: Changes = {}): Promise<void> {
  origin = await startPlainOrigin();
  platform = await startPlatform({
    ...changes,
    entry: new URL("./gossip.worker.ts", import.meta.url),
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com", place: "weur" } },
      regions: Object.fromEntries(regions.map((region) => [region, { shards: regions.length > THREE.length ? 1 : 2 }])),
      routes: [{ name: "all", origin: "site" }],
    },
  });
}

test.each([
  ["three regions", THREE, 60],
  ["all regions", REGION_IDS, 22],
] as const)("purges from %s beside traffic are complete, and no call is too deep", async (_, regions, count) => {
  await deploy(regions, { farMillis: 40 });
  const seen: unknown[] = [];
  const purges: Promise<unknown>[] = [];
  for (let index = 0; index < count; index++) {
    const [path, from] = [`/page-${index}`, regions[index % regions.length] as RegionId];
    origin.pages.set(path, { body: Buffer.from("old") });
    await platform.fetch(path, { from });
    origin.pages.set(path, { body: Buffer.from("new") });
    const purged = platform.purge({ urls: [`${SITE}${path}`], ...WAIT }, regions[(index + 1) % regions.length]);
    purges.push(purged.then(async ({ state }) => seen.push([state, (await platform.fetch(path, { from })).text])));
  }
  await Promise.all(purges);
  expect(seen).toEqual(Array.from({ length: count }, () => ["complete", "new"]));
  const { all, refused } = await platform.calls();
  expect(refused).toEqual([]);
  // How deep this run gets depends on its timing. That every object knows its depth does not.
  expect(all.filter(({ host, depth }) => depthOf(`http://${host}/`) !== depth)).toEqual([]);
  const mostOf = (from: string): number => (from.startsWith("shard") ? LIMITS.callDepth.shard : LIMITS.callDepth.hub);
  expect(all.filter(({ from, depth }) => depth > mostOf(from))).toEqual([]);
});

test("a purge that is longer than a row once it is normalized is complete, and outlasts a deployment", async () => {
  await deploy(THREE);
  const urls = Array.from({ length: LIMITS.purgeScopes }, (_, index) => `${SITE}/${"ж".repeat(75)}/${index}`);
  const { pathname } = new URL(urls.at(-1) as string);
  origin.pages.set(pathname, { body: Buffer.from("old") });
  expect((await platform.fetch(pathname, { from: "apac" })).text).toBe("old");
  origin.pages.set(pathname, { body: Buffer.from("new") });
  const { id, state } = await platform.purge({ urls, ...WAIT });
  expect(state).toBe("complete");
  expect((await platform.fetch(pathname, { from: "apac" })).text).toBe("new");

  await platform.restart();
  const { text } = await platform.api(`/v1/purges/${id}`, undefined, { from: "enam" });
  expect(Buffer.byteLength(text)).toBeGreaterThan(2_000_000);
  expect(JSON.parse(text).state).toBe("complete");
});
