// The format of the state folder, whose number is in the file `format`. It covers the names and contents of the
// folder's own files; each database has a number of its own. Invariant: a number is written after its migration, and
// atomically. So an interrupted migration runs again at the next start.

import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { FIRST_FORMAT, planMigration, type StoredFormat } from "../../../config/runtime/stored/format.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { CannotLaunch } from "./cannot-launch.ts";

/**
 * The state folder's migrations. Files have no transactions, so each must be repeatable, and remove a file only once
 * its replacement is complete.
 */
export type FolderFormat = StoredFormat<(folder: string) => Promise<void>>;

const FOLDER_FORMAT: FolderFormat = { name: "the state folder", migrations: [] };
const FILE = "format";

/** The refusal of a start because of the format of `file`. */
export const unknownFormat = (file: string, detail: string): CannotLaunch =>
  new CannotLaunch(
    1,
    `${file}: ${detail}.`,
    "It was left untouched. To start without this state: npx meridian up --state FOLDER",
  );

/** Throws `CannotLaunch` for a format that this release does not know. Writes nothing. */
export async function checkFolderFormat(folder: string): Promise<void> {
  const file = join(folder, FILE);
  const plan = planMigration(FOLDER_FORMAT, await readNumber(file));
  if (plan.kind === "refused") throw unknownFormat(file, plan.detail);
}

/** Brings a folder that no run uses to the present format. Throws like `checkFolderFormat`. */
export async function migrateFolder(folder: string, format: FolderFormat = FOLDER_FORMAT): Promise<void> {
  const file = join(folder, FILE);
  const found = await readNumber(file);
  const plan = planMigration(format, found);
  if (plan.kind === "refused") throw unknownFormat(file, plan.detail);
  if (found === undefined) await writeNumber(file, FIRST_FORMAT);
  for (const { to, migrate } of plan.steps) {
    await migrate(folder);
    await writeNumber(file, to);
  }
}

/**
 * Reads the folder's format number. An empty file counts as missing, which is safe because migrations are repeatable.
 */
async function readNumber(file: string): Promise<number | undefined> {
  try {
    const text = readTextLeniently(file);
    return /^[\s\0]*$/.test(text) ? undefined : Number(text);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    if (code === "EISDIR") return Number.NaN;
    throw error;
  }
}

async function writeNumber(file: string, version: number): Promise<void> {
  await writeFile(`${file}.new`, `${version}\n`, { flush: true });
  await rename(`${file}.new`, file);
}
