// The whole program: what it says to words that it does not know.

import type { Command } from "commander";
import { expect, it } from "vitest";
import { buildProgram } from "../../../../control-plane/tools/cli/program.node.ts";

/** Runs the program until its usage error, and returns what it prints. */
async function complaint(words: string): Promise<string> {
  const printed: string[] = [];
  const listen = (command: Command): void => {
    command.configureOutput({ writeErr: (text) => printed.push(text), writeOut: (text) => printed.push(text) });
    command.commands.forEach(listen);
  };
  const program = await buildProgram();
  listen(program);
  await expect(program.parseAsync(words.split(" "), { from: "user" })).rejects.toThrow();
  return printed.join("");
}

it.each([
  ["stats", "unknown command 'stats'\n(Did you mean status?)"],
  ["region drian apac", "unknown command 'drian'\n(Did you mean drain?)"],
  ["latency histroy", "unknown command 'histroy'\n(Did you mean history?)"],
  ["purge lst", "'lst' is neither a URL nor a command of purge (show, list, verify)"],
  ["latency --sample 3", "unknown option '--sample'\n(Did you mean --samples?)"],
  ["--version", "0.3.0\n"],
])("meridian %s is answered with advice", async (words, advice) => {
  expect(await complaint(words)).toContain(advice);
});
