// The guide's "Keep data in the EU" on a site that has had visitors, with the installed package and the real wrangler,
// against the stand-in for Cloudflare. test/deployed/deployed-residency.test.ts has the variations.

import { globSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, expect, inject, test } from "vitest";
import { addWranglerFile } from "../../control-plane/package/wrangler-file.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { readPage } from "../manual/whole-configurations.ts";
import { StandInNetwork } from "./cloudflare/network.node.ts";
import { StandInResolver } from "./cloudflare/resolver.node.ts";
import { makeScratch, Project } from "./project.node.ts";

const [SITE, CONTROL] = ["www.example.com", "cdn-control.example.com"];
const DEPLOY = "node node_modules/.bin/meridian deploy";
const DATA_CENTRES = { enam: "IAD", weur: "FRA", apac: "SIN" };

const guide = readPage("docs/guide/geography.md");
const RECIPE = /## Keep data in the EU.*?```ts\n(.*?)```/s
  .exec(guide)[1]
  .replace("origin.example.com", SITE)
  .replace("defineConfig({", `defineConfig({ controlHost: "${CONTROL}",`);

const scratch = makeScratch();
const project = new Project(join(scratch, "shop"));
const network = new StandInNetwork();

afterAll(async () => {
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** The regions whose page is on the disk of any shard. */
function regionsOnDisk() {
  const heads = globSync(join(scratch, "objects/**/*Shard/*.sqlite")).flatMap((file) => {
    using database = new DatabaseSync(file, { readOnly: true });
    const hasTable = database.prepare("SELECT 1 FROM sqlite_master WHERE name = 'shelf'").get() !== undefined;
    return hasTable ? database.prepare("SELECT head FROM shelf WHERE id >= 0").all() : [];
  });
  return heads.flatMap(({ head }) => /\/of-(\w+)/.exec(head)?.[1] ?? []).sort();
}

test("deploying the guide's residency leaves pages only on the disks of Europe", async () => {
  await project.copyFrom(inject("installation"));
  project.variables = await network.start(scratch, new StandInResolver(scratch));
  network.keepsStorage = true;
  // No command may run unless connections are redirected. This name exists nowhere else.
  await project.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  addWranglerFile(project.folder);
  const routes = `routes = ["${SITE}/*", { pattern = "${CONTROL}", custom_domain = true }]`;
  project.write("wrangler.toml", `${routes}\n${project.read("wrangler.toml")}`);
  project.write("meridian.config.ts", RECIPE.replace('residency: ["weur"], ', ""));
  await project.run(`${DEPLOY} --new-secrets`);

  const visitRegions = async () => {
    for (const [region, colo] of Object.entries(DATA_CENTRES))
      await network.visit(new Request(`https://${SITE}/of-${region}`, { headers: navigationHeaders(0) }), { colo });
    return regionsOnDisk();
  };
  // Europe is the shield, so it has all three pages.
  await expect.poll(visitRegions, { timeout: 60_000 }).toEqual(["apac", "apac", "enam", "enam", "weur"]);

  project.write("meridian.config.ts", RECIPE);
  await project.run(DEPLOY);
  expect(regionsOnDisk()).toEqual(["apac", "enam", "weur"]);
});
