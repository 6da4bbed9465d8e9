// The completion scripts: bash's is executed by bash, with the words of a command line. So is fish's, if fish is
// installed. Those of zsh and fish are checked for every command.

import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { beforeAll, describe, expect, it } from "vitest";
import { completableCommands, completionScript } from "../../../../control-plane/cli/commands/completion.node.ts";
import { buildProgram } from "../../../../control-plane/cli/program.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

let program: Command;
// Loading every command takes seconds on a busy machine. The timeout is not an assertion.
beforeAll(async () => {
  program = await buildProgram();
}, 60_000);

/** Completes each line at its end, in one bash: what it offers, in order. */
function completeInBash(lines: readonly string[], folder = tmpdir()): string[][] {
  const script = completionScript("bash", completableCommands(program), "/a folder/it's/meridian.mjs");
  const file = join(temporaryFolder(), "completion.bash");
  const calls = lines.map((line) => {
    const words = line.split(" ");
    return `COMP_WORDS=(${words.map((word) => `'${word}'`).join(" ")}); COMP_CWORD=${words.length - 1}; COMPREPLY=(); _meridian; echo "\${COMPREPLY[*]}"`;
  });
  writeFileSync(file, `set -eu\n${script}\nset +eu\n${calls.join("\n")}\n`);
  const out = execFileSync("bash", ["--norc", file], { cwd: folder, encoding: "utf8" });
  return out
    .slice(0, -1)
    .split("\n")
    .map((line) => line.split(" ").filter((word) => word !== ""));
}

it.each([
  ["meridian pu", ["purge"]],
  ["meridian latency h", ["history"]],
  ["meridian purge --ta", ["--tag"]],
  ["meridian purge --wait ", ["accepted", "applied", "complete"]],
  ["meridian purge list --state par", ["partial"]],
  ["meridian region drain we", ["weur"]],
  // The value of an option is no command.
  ["meridian purge --tag list --wait ap", ["applied"]],
  ["meridian --version pu", ["purge"]],
  ["meridian latency --html rep", ["report.html"]],
  ["meridian latency --url ", []],
  ["meridian completion ", ["bash", "zsh", "fish"]],
])("bash completes %j", (line, expected) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "report.html"), "");
  expect(completeInBash([line], folder)).toEqual([expected]);
});

it("bash completes every command and every option of the program", () => {
  const commands = completableCommands(program);
  const lines = commands.flatMap(({ path }) => [`meridian ${path} -`.replace("  ", " ")]);
  const offered = completeInBash(lines);
  for (const [index, { options }] of commands.entries()) {
    expect(offered[index]).toEqual(options.flatMap(({ names }) => names));
  }
  expect(commands.length).toBeGreaterThan(30);
  expect(completeInBash(["meridian "])[0]).toEqual([...program.commands.map((command) => command.name()), "help"]);
});

// Skipped where fish is not installed.
it.skipIf(spawnSync("fish", ["--version"]).error).each([
  ["meridian purge list --state par", "partial"],
  ["meridian --version pu", "purge"],
  // The value of an option is no command.
  ["meridian purge --tag list --wait ap", "applied"],
])("fish completes %j", (line, expected) => {
  const script = `${completionScript("fish", completableCommands(program), "/m.mjs")}\ncomplete -C '${line}'`;
  const offered = execFileSync("fish", ["--no-config", "-c", script], { encoding: "utf8" });
  expect(offered.match(/^\S+/gm)).toEqual([expected]);
});

describe.each(["zsh", "fish"] as const)("the script for %s", (shell) => {
  it("has every command, option and description", () => {
    const commands = completableCommands(program);
    const script = completionScript(shell, commands, "/m.mjs").replaceAll("'\\''", "'");
    for (const { commands: below, options } of commands) {
      for (const { name, description } of below)
        expect(script).toContain(shell === "zsh" ? `${name}:${description}` : name);
      for (const { names, description } of options) {
        for (const name of names) expect(script).toContain(name.replace(/^-+/, ""));
        expect(script).toContain(description);
      }
    }
  });
});
