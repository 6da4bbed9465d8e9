// The history's file: `latency.jsonl` in the state folder, one line for each run. Lines are only appended, so that a
// scheduled run and a manual one can write at the same time; a file beyond its limit loses its older half.

import { appendFile, mkdir, readFile, rename, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { LATENCY_LIMITS } from "../limits.ts";

/** Appends a line. Rejects with the system's error if the file cannot be written. */
export async function appendToHistory(
  file: string,
  line: string,
  limit: number = LATENCY_LIMITS.historyBytes,
): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await appendFile(file, `${line}\n`);
  if ((await stat(file)).size <= limit) return;
  const text = await readFile(file, "utf8");
  const newer = text.indexOf("\n", text.length - limit / 2) + 1;
  await writeFile(`${file}.new`, text.slice(newer));
  await rename(`${file}.new`, file);
}

/** The history's text; empty before the first run. */
export async function readHistoryFile(file: string): Promise<string> {
  try {
    return await readFile(file, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
