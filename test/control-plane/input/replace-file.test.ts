// A user's file is replaced whole or not at all, and keeps what the user has set up around it.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { replaceFile } from "../../../control-plane/input/replace-file.node.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { needs } from "../../fixtures/systems.ts";

let folder: string;
let file: string;
beforeEach(() => {
  folder = temporaryFolder();
  file = join(folder, "file");
});

/** Runs `replaceFile(path, content)` as "$@" of a shell script. */
function inShell(script: string, path: string, content: string) {
  const source = new URL("../../../control-plane/input/replace-file.node.ts", import.meta.url);
  const code = `(await import("${source}")).replaceFile(...process.argv.slice(1))`;
  const words = [process.execPath, "--input-type=module", "-e", code, path, content];
  return spawnSync("bash", ["-c", script, "bash", ...words], { encoding: "utf8" });
}

test.for([0o600, 0o664, 0o755])("a file keeps the mode %d, and no other file remains", (mode, context) => {
  needs("file modes", context);
  fs.writeFileSync(file, "old");
  fs.chmodSync(file, mode);
  replaceFile(file, "new");
  expect([fs.readFileSync(file, "utf8"), fs.statSync(file).mode & 0o777]).toEqual(["new", mode]);
  expect(fs.readdirSync(folder)).toEqual(["file"]);
});

test("a new file gets the mode of any other new file", () => {
  fs.writeFileSync(join(folder, "other"), "");
  replaceFile(file, "new");
  expect(fs.statSync(file).mode).toBe(fs.statSync(join(folder, "other")).mode);
});

test.for(["exists", "is missing"])("symbolic links stay links if their target %s", (state, context) => {
  needs("symbolic links", context);
  if (state === "exists") fs.writeFileSync(file, "old");
  fs.mkdirSync(join(folder, "a/b"), { recursive: true });
  fs.symlinkSync("a/b", join(folder, "short"));
  fs.symlinkSync("../../middle", join(folder, "a/b/link"));
  fs.symlinkSync(file, join(folder, "middle"));
  replaceFile(join(folder, "short/link"), "new");
  expect(fs.readFileSync(file, "utf8")).toBe("new");
  expect(["a/b/link", "middle"].filter((name) => !fs.lstatSync(join(folder, name)).isSymbolicLink())).toEqual([]);
});

test("a hard link gets the new content too", () => {
  fs.writeFileSync(file, "old");
  fs.linkSync(file, join(folder, "link"));
  replaceFile(file, "new");
  expect(fs.readFileSync(join(folder, "link"), "utf8")).toBe("new");
});

test("a write that fails halfway leaves the old content, and no other file", (context) => {
  needs("sh", context);
  fs.writeFileSync(file, "old");
  expect(inShell('ulimit -f 1; "$@"', file, "x".repeat(5_000)).stderr).toContain("EFBIG");
  expect([fs.readFileSync(file, "utf8"), fs.readdirSync(folder)]).toEqual(["old", ["file"]]);
});

test("standard output is written to", (context) => {
  needs("sh", context);
  expect(inShell('"$@" | cat', "/dev/stdout", "new").stdout).toBe("new");
});

test("the error for a missing folder names the user's path", () => {
  expect(() => replaceFile(join(folder, "missing/file"), "new")).toThrow(join(folder, "missing/file"));
});
