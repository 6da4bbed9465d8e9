// `npm run test:changed`: checks the types, the style of the changed files, and runs the unit tests of their folders.
// A change is everything that differs from the commit where this branch left its upstream or `main`, committed or not.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, watch } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { testsFor } from "./selection.ts";

const USAGE = `Usage: npm run test:changed -- [--watch | --format] [--since COMMIT] [--list]

  --watch         check each file when it is saved, until Ctrl-C
  --format        only format and lint the changed files, as npm run format does
  --since COMMIT  test what has changed since this commit (default: the upstream branch, or else main)
  --list          print the selected tests, and run nothing`;

const FOLDERS = ["config", "control-plane", "docs", "edge", "origin", "test"];
/** An editor's save is several events, and a formatter follows it. */
const SETTLE_MILLIS = 200;

const git = (...words: readonly string[]): string =>
  execFileSync("git", words, { cwd: ROOT, encoding: "utf8", stdio: "pipe" });

const pathsIn = (text: string): string[] => text.split("\0").filter((path) => path !== "");

const isCommit = (name: string): boolean =>
  spawnSync("git", ["rev-parse", "--verify", "--end-of-options", `${name}^{commit}`], { cwd: ROOT }).status === 0;

function refuse(problem: string): never {
  console.error(`${problem}\n\n${USAGE}`);
  process.exit(2);
}

function readOptions(): { since?: string } & Partial<Record<"watch" | "format" | "list" | "help", boolean>> {
  const flag = { type: "boolean" } as const;
  try {
    return parseArgs({
      options: { since: { type: "string" }, watch: flag, format: flag, list: flag, help: flag },
    }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/** The paths that were added, edited or removed since this branch left `since`. A moved file has both of its paths. */
function changedSince(since: string): string[] {
  const base = git("merge-base", "HEAD", since).trim();
  const tracked = git("diff", "--name-only", "--no-renames", "-z", base, "--");
  return pathsIn(tracked + git("ls-files", "--others", "--exclude-standard", "-z"));
}

/** Runs a program, and returns whether it succeeded. */
const succeeds = (command: string, ...words: readonly string[]): boolean =>
  spawnSync(command, words, { cwd: ROOT, stdio: "inherit" }).status === 0;

/** Whether those of the files that still exist have the right style. */
function checkStyle(changed: readonly string[], ...flags: readonly string[]): boolean {
  const present = changed.filter((path) => existsSync(ROOT + path));
  const style = ["check", "--diagnostic-level=warn", "--no-errors-on-unmatched", "--files-ignore-unknown=true"];
  return present.length === 0 || succeeds("biome", ...style, ...flags, ...present);
}

/** Runs every check, also after one has failed, and returns whether all have passed. */
function checkAll(changed: readonly string[]): boolean {
  const tests = testsFor(changed, readTree(".ts"));
  const vitest = ["run", "--config", "test/vitest.config.ts", "--reporter", "minimal"];
  return ![
    succeeds("npm", "run", "-s", "types"),
    checkStyle(changed),
    succeeds("vitest", ...vitest, ...tests.map((path) => ROOT + path)),
  ].includes(false);
}

/** Watches the folders that git knows, and so not the packages of the sites. Saves during a check cause the next one. */
function checkOnSave(): void {
  const saved = new Set<string>();
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    const changed = changedSince("HEAD").filter((path) => saved.has(path));
    saved.clear();
    if (changed.length === 0) return;
    console.log(`\nChecking ${changed.join(", ")}`);
    console.log(checkAll(changed) ? "Passed." : "FAILED.");
  };
  const files = pathsIn(git("ls-files", "--cached", "--others", "--exclude-standard", "-z", ...FOLDERS));
  for (const folder of new Set(files.map(dirname).filter((one) => existsSync(ROOT + one)))) {
    watch(ROOT + folder, (_event, name) => {
      saved.add(join(folder, name ?? ""));
      clearTimeout(timer);
      timer = setTimeout(check, SETTLE_MILLIS);
    });
  }
  console.log("Save a file to check it. Ctrl-C ends this.");
}

const { since = ["@{upstream}", "main"].find(isCommit) ?? "HEAD", ...options } = readOptions();
if (!isCommit(since)) refuse(`"${since}" is no commit of this repository.`);
if (options.watch && options.list) refuse("--watch cannot be combined with --list.");

if (options.help) console.log(USAGE);
else if (options.watch) checkOnSave();
else if (options.format) process.exitCode = checkStyle(changedSince(since), "--write") ? 0 : 1;
else {
  const changed = changedSince(since);
  const tests = testsFor(changed, readTree(".ts"));
  const summary = `Files changed since ${since}: ${changed.length}. Test files for them: ${tests.length}.`;
  console.log(changed.length === 0 ? `${summary} --since names an earlier commit.` : summary);
  if (options.list) console.log(tests.join("\n"));
  else process.exitCode = checkAll(changed) ? 0 : 1;
}
