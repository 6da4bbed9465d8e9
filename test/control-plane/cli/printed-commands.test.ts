// The commands that Meridian prints use no syntax that only bash knows.

import { globSync, readFileSync } from "node:fs";
import type { Command } from "commander";
import { expect, test } from "vitest";
import { buildProgram } from "../../../control-plane/cli/program.node.ts";

/** Single quotes, a variable, a continued line, or a program that Windows lacks or has under another name. */
const ONLY_BASH = / '|\$|\\$|^ *[A-Z_]+=|(?:^|\|) *(?:curl|sed|grep|cat|mv|rm) /;

function helpOf(command: Command): string[] {
  let text = "";
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
  // `completion` is for bash, zsh and fish.
  return [...text.split("\n"), ...command.commands.filter((each) => each.name() !== "completion").flatMap(helpOf)];
}

test("every example of the help works in cmd and PowerShell too", async () => {
  const examples = helpOf(await buildProgram()).filter((line) => /^ {2}(?:curl |(?:\S.*)?npx meridian )/.test(line));
  expect(examples.length).toBeGreaterThan(50);
  expect(examples.filter((line) => ONLY_BASH.test(line))).toEqual([]);
});

test("no message writes a command in single quotes, after a variable, or with curl, mv or rm by hand", () => {
  const byHand =
    /npx meridian .*(?: --[a-z-]+ '|[ `]'\$\{)|[A-Z_]{4,}=\S+ np[xm] |(?:`|: {2}|["`] {2})(?:curl|mv|rm) [-'"$]/;
  const files = globSync([
    "control-plane/{cli,deploy,doctor,init,latency,local,operations}/**/*.ts",
    "edge/advice/*.ts",
  ]);
  expect(files.length).toBeGreaterThan(100);
  const code = files.flatMap((file) => readFileSync(file, "utf8").split("\n")).filter((line) => !/^\s*[/*]/.test(line));
  expect(code.filter((line) => byHand.test(line))).toEqual([]);
});
