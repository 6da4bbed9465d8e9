// The bundles that scenarios share are reused, but never outdated.

import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { bundleOnce } from "./fixtures/bundle-once.node.ts";
import { temporaryFolder } from "./fixtures/scoped.node.ts";

/** An entry that imports a word from its own folder, and one from another folder. */
function project() {
  const root = temporaryFolder();
  const source = mkdtempSync(join(root, "source-"));
  const entry = join(source, "entry.js");
  const [inside, outside] = [join(source, "inside.js"), join(root, "outside.js")];
  const write = (file: string, word: string): void => {
    writeFileSync(file, `export default "${word}";`);
    utimesSync(file, 0, 0);
  };
  writeFileSync(entry, 'import a from "./inside.js"; import b from "../outside.js"; export default [a, b];');
  for (const file of [inside, outside]) write(file, "first");
  return { source, entry, inside, outside, write };
}

test("a script is bundled once while its sources stay as they are", async () => {
  const { source, entry, outside } = project();
  const script = await bundleOnce(entry, undefined, [source]);
  // A second bundling would fail.
  rmSync(outside);
  expect(await bundleOnce(entry, undefined, [source])).toBe(script);
});

test("a script is bundled again after an edit that keeps the file's size and time of modification", async () => {
  const { source, entry, inside, write } = project();
  await bundleOnce(entry, undefined, [source]);
  write(inside, "later");
  expect(await bundleOnce(entry, undefined, [source])).toContain("later");
});

test("an entry outside the sources, and a project with a configuration file, are bundled every time", async () => {
  const { source, entry, outside, write } = project();
  const both = () => Promise.all([bundleOnce(entry), bundleOnce(entry, join(source, "site.json"), [source])]);
  await both();
  write(outside, "later");
  expect(await both()).toEqual([expect.stringContaining("later"), expect.stringContaining("later")]);
});
