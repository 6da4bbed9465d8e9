// Shrinks shards' databases that are larger than `shelfMiB`, before their regions start. A shard would evict rows by
// itself, but only while it writes, and SQLite would keep the file's size. The responses that were stored last stay.
// Only rows of the disk cache are deleted, which cost one fetch each. A failure never prevents a start.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { MiB } from "../../../config/runtime/units.ts";

/**
 * How far a database may exceed `shelfMiB` before it is shrunk. A full cache overshoots by a part of its last batch,
 * and should not be rewritten at every start.
 */
const TOLERATED_BYTES = 2 * MiB;
/**
 * The share of `shelfMiB` to which a disk cache is shrunk. The margin is there because rows differ in how well they
 * fill SQLite's pages.
 */
const RETAINED_SHARE = 0.9;

const USED_BYTES = `
  SELECT (page_count - freelist_count) * page_size AS used
  FROM pragma_page_count, pragma_freelist_count, pragma_page_size`;

/**
 * Deletes the oldest rows, and keeps the given share of all rows' bytes. A row with a damaged head counts as the
 * oldest.
 */
const DELETE_OLDEST = `
  WITH sized AS MATERIALIZED (
    SELECT id, length(head) + ifnull(length(body), 0) AS size,
      CASE WHEN json_valid(head) THEN head ->> '$.response.storedAt' END AS stored_at
    FROM shelf
  ), summed AS (
    SELECT id, sum(size) OVER (ORDER BY stored_at DESC, id) AS newer, sum(size) OVER () AS total FROM sized
  )
  DELETE FROM shelf WHERE id IN (SELECT id FROM summed WHERE newer > total * ?)`;

/** Shrinks the disk caches in regions' folders, which no process may be using. Returns notices for the user. */
export function shrinkDiskCaches(regionFolders: readonly string[], shelfMiB: number): readonly string[] {
  const capacity = shelfMiB * MiB;
  const tooLarge = regionFolders.flatMap(shardFiles).filter((file) => sizeOf(file) > capacity + TOLERATED_BYTES);
  const notices: string[] = [];
  let freed = 0;
  for (const file of tooLarge) {
    const before = sizeOf(file);
    try {
      shrink(file, capacity);
      freed += before - sizeOf(file);
    } catch (error) {
      notices.push(`${file} stays larger than ${shelfMiB} MiB until the next start: ${(error as Error).message}`);
    }
  }
  if (freed < MiB) return notices;
  const reason = `each shard of this run keeps ${shelfMiB} MiB (shelfMiB)`;
  return [...notices, `freed ${Math.floor(freed / MiB)} MiB of disk from the oldest cached responses: ${reason}`];
}

const sizeOf = (file: string): number => statSync(file).size;

function shardFiles(regionFolder: string): readonly string[] {
  const folder = join(regionFolder, "do", "meridian-Shard");
  if (statSync(folder, { throwIfNoEntry: false }) === undefined) return [];
  const names = readdirSync(folder).filter((name) => /^[\da-f]+\.sqlite$/.test(name));
  return names.map((name) => join(folder, name));
}

function shrink(file: string, capacity: number): void {
  using database = new DatabaseSync(file);
  const used = Number(database.prepare(USED_BYTES).get()?.used);
  const hasDiskCache = database.prepare("PRAGMA table_info(shelf)").get() !== undefined;
  if (hasDiskCache && used > capacity) database.prepare(DELETE_OLDEST).run((RETAINED_SHARE * capacity) / used);
  database.exec("VACUUM");
}
