// Which saves a local run notices, and when.

import { renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadSourceAgain } from "../../../../control-plane/local/sources/config-source.node.ts";
import {
  LOOKS_AT_NOTHING,
  type Stamps,
  stamp,
  WatchedFiles,
} from "../../../../control-plane/local/sources/stamps.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

const folder = temporaryFolder();

function watch(name: string, text = "one") {
  const [file, stamps]: [string, Stamps] = [join(folder, name), new Map()];
  writeFileSync(file, text);
  stamp(stamps, file);
  const watched = new WatchedFiles(stamps);
  return { file, stamps, looks: (length: number) => Array.from({ length }, () => watched.look()).flat() };
}

test("a file that is written in steps is reported once, when it is at rest", () => {
  const { file, looks } = watch("steps");
  for (const text of ["t", "th", "three"]) {
    writeFileSync(file, text);
    expect(looks(1)).toEqual([]);
  }
  expect(looks(5)).toEqual([file]);
});

test.each([
  ["truncated", (file: string) => writeFileSync(file, "")],
  ["moved away", (file: string) => renameSync(file, `${file}~`)],
])("a file that is %s is reported only if it stays so", (name, change) => {
  const { file, looks } = watch(name);
  change(file);
  expect(looks(LOOKS_AT_NOTHING)).toEqual([]);
  expect(looks(1)).toEqual([file]);
});

test("a symbolic link changes with its target", () => {
  symlinkSync(join(folder, "target"), join(folder, "link"));
  const { file, looks } = watch("link");
  writeFileSync(join(folder, "target"), "three");
  expect(looks(2)).toEqual([file]);
});

test("a save while the configuration loads is noticed afterwards", async () => {
  const { file, stamps } = watch("saved.mjs", '(await import("node:fs")).appendFileSync(import.meta.filename, " ");');
  const watched = new WatchedFiles((await loadSourceAgain(file, stamps)).stamps);
  expect([...watched.look(), ...watched.look()]).toContain(file);
}, 60_000);

test("a configuration that exits is a mistake, and stays watched", async () => {
  const { file, stamps } = watch("exits.mjs", "process.exit(3);");
  const lines = [`${file} ended its process with code 3`];
  expect(await loadSourceAgain(file, stamps)).toEqual({ kind: "unusable", lines, stamps });
}, 60_000);

test("a configuration that hangs is given up at the next save, which is no mistake", async () => {
  const { file, stamps } = watch("hangs.mjs", "for (;;);");
  const loading = loadSourceAgain(file, stamps);
  writeFileSync(file, "while (true);");
  expect(await loading).toBeUndefined();
});
