// `npm run record -- release` records what later releases must stay compatible with, for the version in package.json.
// It deletes the previous release's messages, surface and printed output. What that release stored stays.
// `npm run record -- surface` renews only its settings, flags, API, exports and metrics, while it is being developed.
// The formats are recorded last, because they mark the version as released. After that, nothing is recorded again.

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { ROOT } from "../tidy/source-tree.ts";

const FOLDER = `${ROOT}test/releases`;
const { version } = JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")) as { readonly version: string };

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

function run(command: string, ...words: readonly string[]): void {
  if (spawnSync(command, words, { cwd: ROOT, stdio: "inherit" }).status !== 0) process.exit(1);
}

/** Replaces the record in a folder, which an earlier attempt may have left. */
function record(part: string, ...words: readonly string[]): void {
  rmSync(`${FOLDER}/${part}/${version}.json`, { force: true });
  run(process.execPath, `${FOLDER}/${part}/record.node.ts`, ...words);
  console.log(`Recorded test/releases/${part}/${version}.json.`);
}

const what = process.argv.slice(2).join(" ");
if (what !== "release" && what !== "surface") refuse("Usage: npm run record -- release | surface");
if (existsSync(`${FOLDER}/${version}.json`)) refuse(`${version} is released: raise the version in package.json.`);

record("surface", version);
if (what === "release") {
  record("printed", ".", version);
  record("state", ".", version);
  if (existsSync(`${FOLDER}/workers/${version}.worker.ts`)) record("workers", ".", version);
  run(process.execPath, `${FOLDER}/record-formats.node.ts`);
}
run("biome", "format", "--write", FOLDER);
