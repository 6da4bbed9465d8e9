// What the check of `meridian deploy` does to the regions' disks, with the deployed script on virtual time. The platform
// restarts hubs and shards in any order. test/package/residency.test.ts has the real command.
// An applied residency is one that 0.26 had stored.

import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { storeGuardsLikeEarlierHubs } from "./reconfigured-site.node.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";

storeGuardsLikeEarlierHubs();
const start = await scriptOf(undefined, `export { matchOfRegions } from "./edge/tools/regions-deployment.worker.ts";`);

const OPEN = [{ name: "all", origin: "site" }];
const RESIDENT = [{ name: "all", origin: "site", residency: ["weur"] }];
const RESIDENT_RECORDS = [{ ...RESIDENT[0], name: "records", match: { paths: ["/records/*"] } }, ...OPEN];
const PAGES = 6;
/** A longer delay than any timeout. */
const SILENT = [600_000, 0];

async function siteWithShards() {
  const site = await SlowSite.start(start, { shards: 2, pageAt: () => ({}) });
  const { platform } = site;
  let isolate = 0;
  return {
    site,
    platform,
    async fillDisks() {
      for (let visit = 0; visit < 4 * PAGES; visit++)
        for (const from of DATA_CENTRES) await site.until(site.visit(`/page/${visit % PAGES}`, { from, isolate }));
      await site.pass(60_000);
    },
    apply: (routes) => site.apply({ routes }),
    deploy(change) {
      site.deploy(change);
      isolate += 1;
    },
    check() {
      // Each check reaches an isolate of the latest deployment.
      const { script, env } = site.edge("IAD", isolate);
      return site.until(script.matchOfRegions(env));
    },
    pagesIn: (...regions) =>
      regions.map((region) => platform.diskOf(region).filter((head) => head.includes("/page/")).length),
  };
}

test("a deployment with a residency empties the excluded regions without a visitor", async () => {
  const { fillDisks, deploy, check, pagesIn } = await siteWithShards();
  await fillDisks();
  deploy({ routes: RESIDENT });
  expect(pagesIn("enam", "weur", "apac")).toEqual([PAGES, PAGES, PAGES]);
  expect(await check()).toBe("same");
  expect(pagesIn("enam", "weur", "apac")).toEqual([0, PAGES, 0]);
});

test("an edge of the deployment before gets its pages, but leaves none in an excluded region", async () => {
  const { site, deploy, check, pagesIn } = await siteWithShards();
  site.edge("NRT", "earlier");
  deploy({ routes: RESIDENT });
  expect(await check()).toBe("same");
  for (let visit = 0; visit < 4; visit++) {
    const response = await site.until(
      site.send("/page/1", { from: "NRT", isolate: "earlier", headers: navigationHeaders(0) }),
    );
    expect([response.status, await response.text()]).toEqual([200, "/page/1"]);
  }
  await site.pass(60_000);
  expect(pagesIn("enam", "apac")).toEqual([0, 0]);
});

test.each(["hub", "shard"])("that also holds over an applied version if each %s restarts late", async (late) => {
  const { platform, fillDisks, apply, deploy, check, pagesIn } = await siteWithShards();
  await apply([{ name: "news", origin: "site", match: { paths: ["/news/*"] } }, ...OPEN]);
  await fillDisks();
  platform.isBehind = (name) => name.startsWith(late);
  deploy({ routes: RESIDENT });
  expect(await check()).toBe("regions-behind");
  // The shards still hold the leases from the first check.
  platform.isBehind = () => false;
  expect(await check()).toBe("same");
  expect(pagesIn("enam", "weur", "apac")).toEqual([0, PAGES, 0]);
});

test("deploying a residency that is already applied keeps the other pages, although the hubs restart first", async () => {
  const { site, platform, fillDisks, apply, deploy, check, pagesIn } = await siteWithShards();
  await apply(RESIDENT_RECORDS);
  await fillDisks();
  platform.isBehind = (name) => name.startsWith("shard");
  deploy({ routes: RESIDENT_RECORDS });
  expect(await check()).toBe("regions-behind");
  await site.pass(3_000);
  platform.isBehind = () => false;
  expect(await check()).toBe("same");
  expect(pagesIn("enam", "weur", "apac")).toEqual([PAGES, PAGES, PAGES]);
});

test("adding a region under an applied residency keeps the other pages, although the shards restart first", async () => {
  const { platform, fillDisks, apply, deploy, check, pagesIn } = await siteWithShards();
  await apply(RESIDENT_RECORDS);
  await fillDisks();
  const { config } = platform.parts;
  platform.isBehind = (name) => /^hub:(enam|weur|apac)/.test(name);
  deploy({ regions: { ...config.regions, oc: { shards: 2 } } });
  expect(await check()).toBe("regions-behind");
  platform.isBehind = () => false;
  expect(await check()).toBe("same");
  expect(pagesIn("enam", "weur", "apac")).toEqual([PAGES, PAGES, PAGES]);
});

test("a silent hub makes no shard forget an applied residency", async () => {
  const { platform, fillDisks, apply, deploy, check, pagesIn } = await siteWithShards();
  await apply(RESIDENT_RECORDS);
  await fillDisks();
  const versions = () => ["shard:apac:0", "shard:apac:1"].map((name) => new Map(JSON.parse(platform.storedIn(name))));
  const applied = versions().map((stored) => stored.get("versions").active);
  expect(applied).not.toContainEqual({});
  platform.delays = (name) => (name === "hub:apac" ? SILENT : [0, 0]);
  deploy({ routes: OPEN });
  expect(await check()).toBe("regions-silent");
  expect(versions().map((stored) => stored.get("versions").active)).toEqual(applied);
  platform.delays = () => [0, 0];
  expect(await check()).toBe("same");
  expect(pagesIn("apac")).toEqual([PAGES]);
});
