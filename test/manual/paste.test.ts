// Every command of a page, a help text or a message can be pasted into zsh, the shell of macOS, and into bash.
// The real shells run no program here: their PATH is empty, and they only record the arguments.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { buildProgram } from "../../control-plane/cli/program.node.ts";
import { needs } from "../fixtures/systems.ts";
import { readTree } from "../tidy/source-tree.ts";
import { commandsOfHelp, commandsOfPage, commandsOfSource, pasteProblems } from "./paste-rules.ts";

function helpTexts(command: Command): string[] {
  let text = "";
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
  return [text.replace(/^Usage: .*/, ""), ...command.commands.flatMap(helpTexts)];
}

const ofPages = readTree(".md").flatMap(({ text }) => commandsOfPage(text));
const ofHelp = helpTexts(await buildProgram()).flatMap(commandsOfHelp);
const ofMessages = readTree(".ts", ".mjs")
  .filter(({ path }) => !path.startsWith("test/"))
  .flatMap(({ text }) => commandsOfSource(text));

test.each([
  ["the pages", ofPages],
  ["the help texts", ofHelp],
  ["the messages", ofMessages],
])("no command of %s has a note, or a character that needs quotes", (_, commands) => {
  expect(commands.length).toBeGreaterThan(80);
  expect(commands.flatMap((command) => pasteProblems(command).map((problem) => `${command}: ${problem}`))).toEqual([]);
});

test.each([
  "npm start  # a shop",
  "# a shop",
  "npx meridian doctor   this machine",
  "curl https://a.test/?b",
  "curl https://a.test/a&b",
  "npx meridian purge --tag news-*",
  "npx meridian config apply [FILE]",
  "npx meridian up (or not)",
  "npx meridian purge <url>",
  'npx meridian purge --reason "new!now"',
  "npx meridian purge --tag =ls",
  "npx meridian purge --reason it's",
])("the rules refuse %s", (command) => expect(pasteProblems(command)).not.toEqual([]));

test("the rules accept quoted characters, substitutions and redirections", () => {
  expect(pasteProblems(`curl 'a?b&c!' "#[*]" a#b $(cat file) < in > out 2>&1 && npm test`)).toEqual([]);
});

const pathOf = (shell: string): string =>
  spawnSync("sh", ["-c", `command -v ${shell}`], { encoding: "utf8" }).stdout.trim();

/** The programs and arguments that an interactive shell finds in the commands. */
function callsIn(shell: "zsh" | "bash", commands: readonly string[]): string[] {
  const folder = mkdtempSync(join(tmpdir(), "meridian-paste-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const record = `() { local IFS='|'; printf '%s\\n' "$*" >> "$HOME/calls"; }`;
  // The bash of macOS has no handler for unknown commands, so each word that may be a program becomes a function.
  const programs = new Set(
    commands.flatMap((command) => command.match(/(?<=^|\| |&& |\$\(|=\S+ )[a-z][\w-]*(?= |$)/g) ?? []),
  );
  const functions = [...programs].filter((name) => !/^(?:export|unset|printf)$/.test(name));
  const recorders = functions.map((name) => `${name}() { record ${name} "$@"; }`);
  // `cd` only records here, so it sets no `OLDPWD`.
  const lines = ["OLDPWD=/before", `record${record}`, ...recorders, ...commands];
  // Without a session of its own, an interactive shell would read the terminal.
  const options = { cwd: folder, env: { PATH: join(folder, "empty"), HOME: folder }, detached: true };
  const flags = shell === "zsh" ? ["-f", "-i"] : ["--norc", "--noediting", "-i"];
  spawnSync(pathOf(shell), flags, { ...options, input: `${lines.join("\n")}\n` });
  return readFileSync(join(folder, "calls"), "utf8").split("\n").sort();
}

test("zsh and bash pass the same arguments to each program", (context) => {
  needs("sh", context);
  context.skip(pathOf("zsh") === "", "needs zsh, which is not installed");
  // A path would start a real program.
  const commands = [...new Set([...ofPages, ...ofHelp])].filter(
    (command) => !/^\S*\/\S*(?<!=\S*)(?: |$)/.test(command),
  );
  const inBash = callsIn("bash", commands);
  expect(inBash.length).toBeGreaterThan(300);
  expect(callsIn("zsh", commands)).toEqual(inBash);
  expect(callsIn("zsh", ["npm start # a shop"])).toContain("npm|start|#|a|shop");
});
