// `explain` and `prefetch` after `config apply`, when they reach an isolate that has served no visitor since.

import { expect, test } from "vitest";
import { SITE_URL, WholeSite, WORLDS } from "./whole-site.node.ts";

const routes = [
  { name: "teas", match: { paths: ["/teas/*"] }, origin: "site", key: { device: true } },
  { name: "all", origin: "site" },
];

async function siteWithVersion(world) {
  const site = await WholeSite.start({ world });
  await site.apply({ routes });
  return site;
}

test.each(WORLDS)("explain names the applied version's route (world: %s)", async (world) => {
  const site = await siteWithVersion(world);
  expect(JSON.parse(await site.text(`/v1/explain?url=${SITE_URL}/teas/7`)).route).toBe("teas");
});

test.each(WORLDS)("prefetch fills every region under the applied version (world: %s)", async (world) => {
  const site = await siteWithVersion(world);
  const lines = await site.text("/v1/prefetch", { urls: [`${SITE_URL}/teas/7`] });
  expect(JSON.parse(lines.trim().split("\n").at(-1))).toMatchObject({ warm: 3 });
});

test("explain still responds while the first region is silent", async () => {
  const site = await siteWithVersion("new");
  site.silent.add("enam");
  expect(JSON.parse(await site.text(`/v1/explain?url=${SITE_URL}/teas/7`)).route).toBe("teas");
});
