// The short wrangler configuration that `init` writes: what it says, and where it goes.

import { readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { unstable_readConfig } from "wrangler";
import { addWranglerFile, notesOnOwnFolder, wranglerFile } from "../../control-plane/package/wrangler-file.node.ts";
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

test.each(["wrangler.toml", "wrangler.json", "../wrangler.jsonc", ".dev.vars", "cloudflare.config.ts"])(
  "it keeps away from a site's %s",
  (own) => {
    const project = new Project(join(scratch, `with ${encodeURIComponent(own)}`, "site"));
    project.write(own, "the site's");
    const file = join(project.folder, "meridian-cdn/wrangler.toml");
    expect([addWranglerFile(project.folder), addWranglerFile(project.folder)]).toEqual([file, undefined]);
    expect(project.read(own)).toBe("the site's");
    expect(readFileSync(file, "utf8")).toContain('main = "../.meridian/');
    expect(notesOnOwnFolder(file, project.folder)[0]).toContain(`because the project has ${own}.`);
  },
);

/** Writes the `package.json` of the project `name`, and returns its folder. */
function withManifest(name: string, manifest: unknown): string {
  const project = new Project(join(scratch, "manifests", encodeURIComponent(name)));
  project.write("package.json", JSON.stringify(manifest));
  return project.folder;
}

test.each([
  ["devDependencies", "@cloudflare/vite-plugin"],
  ["devDependencies", "@sveltejs/adapter-cloudflare"],
  ["devDependencies", "wrangler"],
  ["devDependencies", "cf"],
  ["dependencies", "@astrojs/cloudflare"],
  ["dependencies", "@opennextjs/cloudflare"],
])("it keeps away from a site whose %s have %s, and the notes say why", (list, tool) => {
  const folder = withManifest(tool, { [list]: { [tool]: "*" } });
  const file = join(folder, "meridian-cdn/wrangler.toml");
  expect(addWranglerFile(folder)).toBe(file);
  expect(notesOnOwnFolder(file, folder)).toEqual([
    expect.stringContaining(`because package.json depends on ${tool}.`),
    expect.stringContaining("reads meridian-cdn/.env"),
  ]);
});

test.each([
  ["a script", { scripts: { wrangler: "meridian wrangler" } }],
  ["an override", { overrides: { wrangler: "4" } }],
  ["Cloudflare's types", { devDependencies: { "@cloudflare/workers-types": "*" } }],
  ["no object", null],
])("it is in the project's folder if package.json has %s", (name, manifest) => {
  const folder = withManifest(name, manifest);
  const file = join(folder, "wrangler.toml");
  expect([addWranglerFile(folder), notesOnOwnFolder(file, folder)]).toEqual([file, []]);
});

test.each([
  ["gains", {}, { wrangler: "*" }],
  ["loses", { wrangler: "*" }, {}],
])("it stays where it is when the project %s a tool", (name, before, after) => {
  const file = addWranglerFile(withManifest(name, { devDependencies: before }));
  const folder = withManifest(name, { devDependencies: after });
  expect([wranglerFile(folder), addWranglerFile(folder)]).toEqual([file, undefined]);
});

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
