// Runs a command line in a real pseudo-terminal, which util-linux's `script` provides, and types into it. So the command
// and the wrangler that it starts both see a person, and Ctrl-C is a key.

import { closeSync, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { makeScratch, type Project } from "./project.node.ts";

/** Keys that end the input, and that interrupt. */
export const [CTRL_D, CTRL_C] = ["\x04", "\x03"];

/** A question's last line ends with its default. wrangler's own end with their choices, or with an empty field for text. */
const QUESTION = /\]: |\((?:Y\/n|y\/N)\)|› (?=\?|$)/g;

/** What the terminal showed, and the exit code. */
export interface TerminalSession {
  readonly shown: string;
  readonly code: number;
}

/** Types each of `answers` at the next question. Throws if the command asks more questions, or fewer. */
export async function atTerminal(
  project: Project,
  line: string,
  ...answers: readonly string[]
): Promise<TerminalSession> {
  const folder = makeScratch();
  const keys = join(folder, "keys");
  await project.run("mkfifo", keys);
  const keyboard = openSync(keys, "r+");
  // With CI=false, neither Meridian nor wrangler takes the tests' own pipeline for theirs.
  const session =
    'CI=false SHELL=/bin/sh script --quiet --flush --return --command "$0" /dev/null < "$1"; echo "exit $?"';
  const program = project.start("sh -c", session, line, keys);
  const shown = (): string => stripVTControlCharacters(program.output()).replaceAll("\r", "");
  const questions = (): number => shown().match(QUESTION)?.length ?? 0;
  const exit = (): string | undefined => /exit (\d+)\n$/.exec(shown())?.[1];
  try {
    for (const [index, answer] of answers.entries()) {
      await program.until(() => questions() > index);
      writeSync(keyboard, [CTRL_C, CTRL_D].includes(answer) ? answer : `${answer}\n`);
    }
    await program.until(() => exit() !== undefined || questions() > answers.length);
    if (exit() === undefined) throw new Error(`${line} asks another question:\n${shown()}`);
    return { shown: shown().replace(/exit \d+\n$/, ""), code: Number(exit()) };
  } finally {
    await program.stop();
    closeSync(keyboard);
    rmSync(folder, { recursive: true });
  }
}
