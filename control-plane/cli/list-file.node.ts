// A list that a command gets as a file or on standard input, and the API's problems with it by the list's lines.

import type { Command } from "commander";
import { LIMITS } from "../../config/limits.ts";
import { readText, readTextFrom } from "../input/read-text.node.ts";
import { scopeAt } from "../lists/batches.ts";
import type { Listed, ListOptions, ReadList } from "../lists/read-list.ts";
import { mayHavePaths } from "../lists/scopes.ts";
import { localSite } from "../local/installation.node.ts";
import type { CommandFailure } from "../operations/failure.ts";
import type { Terminal } from "./terminal.node.ts";

/** A command that takes a list, and the API for which it is. */
interface ListUse {
  readonly command: Command;
  readonly terminal: Terminal;
  readonly api: string;
}

/** Reads a file, or standard input for `-`, and prints its warnings. A list that is refused is a usage error. */
export async function readListFile(
  file: string,
  read: (text: string, options: ListOptions) => ReadList,
  { command, terminal, api }: ListUse,
): Promise<readonly Listed[]> {
  const name = file === "-" ? "standard input" : file;
  const found = file === "-" ? await readTextFrom(terminal.input(), name) : readText(file);
  if (found.kind === "unreadable") return command.error(`error: ${found.detail}`);
  const site = mayHavePaths(found.text) ? localSite(api, terminal.folder) : undefined;
  const list = read(found.text, { site });
  if (list.kind === "invalid") return command.error(`error: ${name}, ${list.detail}`);
  for (const { detail } of list.warnings) terminal.err(`warning: ${name}, ${detail}`);
  return list.scopes;
}

/** The lines of a list that a failure of this batch is about. */
export function faultyLines(failure: CommandFailure, batch: readonly Listed[]): string[] {
  const errors = failure.kind === "problem" ? (failure.problem.errors ?? []) : [];
  return errors.slice(0, LIMITS.problemErrors).flatMap(({ pointer }) => {
    const { line, value } = scopeAt(batch, pointer) ?? {};
    return line === undefined ? [] : [`${pointer} is from line ${line} of the list: ${value}`];
  });
}
