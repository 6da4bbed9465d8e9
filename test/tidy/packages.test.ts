// Dependencies have exact versions, no fixed download address and a compatible licence, and each rule detects a
// violation.

import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { exactVersions, hostsInLockfile, isCompatible, type Manifest, productionPaths } from "./package-rules.ts";
import { ROOT } from "./source-tree.ts";

const manifest = JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")) as Manifest;
const lockText = readFileSync(`${ROOT}package-lock.json`, "utf8");
const { packages } = JSON.parse(lockText) as { packages: Record<string, { dev?: boolean }> };

const licenceOf = (path: string): string => {
  const { license } = JSON.parse(readFileSync(`${ROOT}${path}/package.json`, "utf8")) as { license?: string };
  return license ?? "none";
};

test("every version is exact", () => {
  expect(exactVersions(manifest)).toEqual([]);
  expect(
    exactVersions({ dependencies: { a: "^1.0.0", b: "1.0.0", c: "latest" }, devDependencies: { d: "1.x" } }),
  ).toHaveLength(3);
});

test("the lockfile has no download addresses", () => {
  expect(hostsInLockfile(lockText)).toEqual([]);
  expect(hostsInLockfile('{ "resolved": "https://mirror.example/a.tgz" }')).toHaveLength(2);
});

test("the programs of the site tests are locked in the same way, and are no dependencies of the product", () => {
  const apps = JSON.parse(readFileSync(`${ROOT}test/sites/apps/package.json`, "utf8")) as Manifest;
  expect(exactVersions(apps)).toEqual([]);
  expect(hostsInLockfile(readFileSync(`${ROOT}test/sites/apps/package-lock.json`, "utf8"))).toEqual([]);
  const own = { ...manifest.dependencies, ...manifest.devDependencies };
  expect(Object.keys(apps.dependencies ?? {}).filter((name) => name in own)).toEqual([]);
});

test("the lockfile matches package.json", () => {
  const locked = packages[""] as Manifest;
  expect({ ...locked.dependencies, ...locked.devDependencies }).toEqual({
    ...manifest.dependencies,
    ...manifest.devDependencies,
  });
});

test("every package that runs in production has a licence compatible with MIT", () => {
  const paths = productionPaths(packages);
  expect(paths.length).toBeGreaterThan(5);
  expect(
    paths
      // Miniflare depends on this image library (LGPL). Meridian neither loads nor distributes it.
      .filter((path) => existsSync(ROOT + path) && !path.includes("@img/sharp-"))
      .map((path) => `${path}: ${licenceOf(path)}`)
      .filter((line) => !isCompatible(line.split(": ")[1] as string)),
  ).toEqual([]);
});

/** Tests load them, and nothing that is distributed contains them. */
const ONLY_TESTS = ["axe-core"];

// The dashboard and the latency report contain these packages, so they are distributed, too.
test("so does every direct dependency, except those that only tests load", () => {
  const all = Object.keys({ ...manifest.dependencies, ...manifest.devDependencies });
  const direct = all.filter((name) => !ONLY_TESTS.includes(name));
  const wrong = direct.filter((name) => !isCompatible(licenceOf(`node_modules/${name}`)));
  expect(wrong).toEqual([]);
});

test.each([
  ["MIT", true],
  ["(MIT OR Apache-2.0)", true],
  ["GPL-3.0 OR MIT", true],
  ["MIT AND GPL-3.0", false],
  ["GPL-3.0-only", false],
  ["AGPL-3.0", false],
  ["UNLICENSED", false],
  ["none", false],
])("the licence %s goes with MIT: %s", (licence, expected) => {
  expect(isCompatible(licence)).toBe(expected);
});

test("production has what the dependencies need, without tools and optional peers", () => {
  const locked = {
    "": { dependencies: { a: "1" } },
    "node_modules/a": {
      dependencies: { b: "2" },
      peerDependencies: { c: "1", tool: "1" },
      peerDependenciesMeta: { tool: { optional: true } },
    },
    "node_modules/a/node_modules/b": {},
    "node_modules/b": {},
    "node_modules/c": {},
    "node_modules/tool": {},
  };
  expect(productionPaths(locked)).toEqual(["node_modules/a", "node_modules/a/node_modules/b", "node_modules/c"]);
});
