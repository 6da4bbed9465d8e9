// The history's file: `latency.jsonl` in the state folder, one line for each run. Lines are only appended, so that a
// scheduled run and a manual one can write at the same time; a file beyond its limit loses its older half.

import { mkdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { MiB } from "../../../config/runtime/units.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { replaceFile } from "../../input/replace-file.node.ts";
import { findStateFolder } from "../../local/installation.node.ts";
import { appendLines } from "../../local/state/append-lines.node.ts";

/**
 * The size limit of the history. A run from five places takes 1 KB, so this holds a week of runs at ten-minute
 * intervals.
 */
const HISTORY_BYTES = 1 * MiB;

/** Appends a line. Rejects with the system's error if the file cannot be written. */
export async function appendToHistory(file: string, line: string, limit: number = HISTORY_BYTES): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  appendLines(file, [line]);
  if ((await stat(file)).size <= limit) return;
  const text = readTextLeniently(file);
  const newer = text.indexOf("\n", text.length - limit / 2) + 1;
  replaceFile(file, text.slice(newer));
}

/** The history's text; empty before the first run. */
export async function readHistoryFile(file: string): Promise<string> {
  try {
    return readTextLeniently(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}

/** The path of the history in the state folder nearest to `folder`. */
export const historyFile = (folder: string): string => join(findStateFolder(folder), "latency.jsonl");
