// The short wrangler configuration that `init` writes: what it says, and where it goes.

import { readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { unstable_readConfig } from "wrangler";
import { addWranglerFile, wranglerFile } from "../../control-plane/package/wrangler-file.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project } from "./project.node.ts";

const scratch = makeScratch();
afterAll(() => rmSync(scratch, { recursive: true }));

const OF_THE_PROJECT = /^(?:name|topLevelName|main|build|routes|configPath|userConfigPath)$/;

test.each([undefined, "staging"])("it has the settings of a clone's file in the environment %s", (env) => {
  const folder = join(scratch, 'My "Shop"');
  addWranglerFile(folder);
  const settings = (config: string) =>
    Object.entries(unstable_readConfig({ config, env })).filter(([name]) => !OF_THE_PROJECT.test(name));
  const config = wranglerFile(folder);
  expect(settings(config)).toEqual(settings(`${ROOT}wrangler.toml`));
  expect(unstable_readConfig({ config, env }).name).toBe(`meridian-my-shop${env ? "-staging" : ""}`);
});

test("its build command needs neither npx nor a particular shell", () => {
  const commandIn = (name) => unstable_readConfig({ config: addWranglerFile(join(scratch, name)) }).build.command;
  symlinkSync(ROOT, join(new Project(join(scratch, "installed/node_modules")).folder, "meridian"));
  expect(commandIn("installed")).toBe("node node_modules/meridian/control-plane/cli/meridian.mjs build");
  expect(commandIn("workspace")).toBe("meridian build");
});

test.each(["wrangler.toml", "wrangler.json", "../wrangler.jsonc", ".dev.vars"])(
  "it keeps away from a site's %s",
  (own) => {
    const project = new Project(join(scratch, encodeURIComponent(own), "site"));
    project.write(own, "the site's");
    const file = join(project.folder, "meridian-cdn/wrangler.toml");
    expect([addWranglerFile(project.folder), addWranglerFile(project.folder)]).toEqual([file, undefined]);
    expect(project.read(own)).toBe("the site's");
    expect(readFileSync(file, "utf8")).toContain('main = "../.meridian/');
  },
);

test.each([
  ["www.example.com", "meridian-www-example-com"],
  ["blog.example.com", "meridian-blog-example-com"],
  ["localhost", "meridian-cdn"],
  ["192.168.0.2", "meridian-cdn"],
])("the Worker for %s in a folder cdn is %s, and keeps that name", (site, name) => {
  const folder = join(scratch, site, "cdn");
  for (const host of [site, "other.example.com"]) addWranglerFile(folder, host);
  expect(unstable_readConfig({ config: wranglerFile(folder) }).name).toBe(name);
});
