// Reads a list of URLs or purge scopes from a file or standard input, and traces the API's errors back to its lines.

import type { Command } from "commander";
import { LIMITS } from "../../config/limits.ts";
import { type Gzip, readText, readTextFrom } from "../input/read-text.node.ts";
import { scopeAt } from "../lists/batches.ts";
import type { Listed, ListOptions, ReadList } from "../lists/read-list.ts";
import { mayHavePaths } from "../lists/scopes.ts";
import { localSite } from "../local/installation.node.ts";
import type { CommandFailure } from "../operations/failure.ts";
import type { Terminal } from "./terminal.node.ts";

/** The command that reads a list, and the address of the API that will receive it. */
export interface ListUse {
  readonly command: Command;
  readonly terminal: Terminal;
  readonly api: string;
}

export interface GivenFile {
  readonly name: string;
  readonly text: string;
}

/** Reads a file, or standard input for `-`. One that cannot be read is a usage error. */
export async function readGivenFile(file: string, gzip: Gzip, { command, terminal }: ListUse): Promise<GivenFile> {
  const name = file === "-" ? "standard input" : file;
  const found = file === "-" ? await readTextFrom(terminal.input(), name, gzip) : readText(file, gzip);
  return found.kind === "unreadable" ? command.error(`error: ${found.detail}`) : { name, text: found.text };
}

type ListReader = (text: string, options: ListOptions) => ReadList;

/** Reads a file, or standard input for `-`, as a list. */
export const readListFile = async (file: string, read: ListReader, use: ListUse): Promise<readonly Listed[]> =>
  listIn(await readGivenFile(file, "refuse", use), read, use);

/** Parses a file's URLs or purge scopes, and prints any warnings. An invalid list is a usage error. */
export function listIn(
  { name, text }: GivenFile,
  read: ListReader,
  { command, terminal, api }: ListUse,
): readonly Listed[] {
  const site = mayHavePaths(text) ? localSite(api, terminal.folder) : undefined;
  const list = read(text, { site });
  if (list.kind === "invalid") return command.error(`error: ${name}, ${list.detail}`);
  for (const { detail } of list.warnings) terminal.err(`warning: ${name}, ${detail}`);
  return list.scopes;
}

/** For each item of `batch` that the API has refused, a message that names its line in the list. */
export function invalidLines(failure: CommandFailure, batch: readonly Listed[]): string[] {
  const errors = failure.kind === "problem" ? (failure.problem.errors ?? []) : [];
  return errors.slice(0, LIMITS.problemErrors).flatMap(({ pointer }) => {
    const { line, value } = scopeAt(batch, pointer) ?? {};
    return line === undefined ? [] : [`${pointer} is from line ${line} of the list: ${value}`];
  });
}
