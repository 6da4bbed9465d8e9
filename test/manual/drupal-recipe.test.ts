// The recipe for Drupal purges the pages after a save, and never while members only read. The origin is an imitation.

import { expect, test } from "vitest";
import { TwoTiers } from "../fixtures/two-tiers.ts";
import { routesIn, SECTIONS } from "./promises.node.ts";

const RECIPE = routesIn(SECTIONS.get("recipes: Drupal") ?? "").map((route) => ({ ...route, origin: "shop" }));
const MEMBER = { cookie: `SSESS${"a1".repeat(16)}=ann` };

test.each([
  ...["/node/1/edit", "/node/add/article", "/admin/content", "/comment/reply/node/1/comment"].map((path) => [path, 1]),
  ...["/taxonomy/term/1/edit", "/media/1/delete"].map((path) => [path, 1]),
  ...["/history/1/read", "/contextual/render", "/views/ajax", "/user/login"].map((path) => [path, 0]),
])("a member's POST to %s causes %i purges of the pages", async (path, purges) => {
  const cdn = new TwoTiers([...RECIPE, { name: "all", origin: "shop" }], () => ({}));
  await cdn.get(path, MEMBER, "POST");
  expect(cdn.purgedTags).toHaveLength(purges);
});
