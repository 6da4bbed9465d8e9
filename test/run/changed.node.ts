// `npm run test:changed`: runs `npm test`, and then the slow tests and the mutants that belong to the changed files.
// A change is everything that differs from the commit where this branch left its upstream or `main`, committed or not.

import { execFileSync, spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { parseArgs } from "node:util";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { kindOf } from "./kinds.ts";
import { runInLanes } from "./lanes.node.ts";
import { slowTestsFor } from "./selection.ts";

const USAGE = `Usage: npm run test:changed -- [--since COMMIT] [--list]

  --since COMMIT  test what has changed since this commit (default: the upstream branch, or else main)
  --list          print the slow tests, and run nothing`;

const git = (...words: readonly string[]): string =>
  execFileSync("git", words, { cwd: ROOT, encoding: "utf8", stdio: "pipe" });

const isCommit = (name: string): boolean =>
  spawnSync("git", ["rev-parse", "--verify", "--end-of-options", `${name}^{commit}`], { cwd: ROOT }).status === 0;

function refuse(problem: string): never {
  console.error(`${problem}\n\n${USAGE}`);
  process.exit(2);
}

function readOptions(): { since?: string; list?: boolean; help?: boolean } {
  try {
    const options = { since: { type: "string" }, list: { type: "boolean" }, help: { type: "boolean" } } as const;
    return parseArgs({ options }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/** The paths that were added, edited or removed since this branch left `since`. A moved file has both of its paths. */
function changedSince(since: string): string[] {
  const base = git("merge-base", "HEAD", since).trim();
  const tracked = git("diff", "--name-only", "--no-renames", "-z", base, "--");
  const untracked = git("ls-files", "--others", "--exclude-standard", "-z");
  return (tracked + untracked).split("\0").filter((path) => path !== "");
}

const { since = ["@{upstream}", "main"].find(isCommit) ?? "HEAD", list, help } = readOptions();
if (help) {
  console.log(USAGE);
  process.exit(0);
}
if (!isCommit(since)) refuse(`"${since}" is no commit of this repository.`);

const changed = changedSince(since);
const slow = slowTestsFor(changed, readTree(".ts"));
console.log(
  changed.length === 0
    ? `No file has changed since ${since}, so no slow test is selected. --since names an earlier commit.`
    : [`Files changed since ${since}: ${changed.length}. Slow tests for them: ${slow.length}.`, ...slow].join("\n  "),
);

/** Runs an npm script, and ends this process if it fails. */
function runScript(name: string): void {
  const { status } = spawnSync("npm", ["run", name], { cwd: ROOT, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

if (!list) {
  runScript("test");
  if (slow.some((path) => kindOf(path) === "sites")) runScript("pretest:sites");
  // test/sim/mutants.test.ts selects its mutants by this variable.
  process.env.MERIDIAN_CHANGED_FOLDERS = [...new Set(changed.map(dirname))].join();
  if (slow.length > 0) process.exitCode = await runInLanes(slow);
}
