// What bounds the state folder of a local run: the size of its disk caches, their files at a start, and its logs.

import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { beforeEach, describe, expect, test } from "vitest";
import { KiB, MiB } from "../../../../config/runtime/units.ts";
import { type ConfigInput, configSchema } from "../../../../config/schema/schema.ts";
import { withLocalDiskCaches } from "../../../../control-plane/local/prepare/effective-config.ts";
import { LOG_BYTES, LogFile } from "../../../../control-plane/local/state/log-file.node.ts";
import { shrinkDiskCaches } from "../../../../control-plane/local/state/shrink-disk-caches.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});

describe("the disk caches of a local run", () => {
  const SITE = { origins: { site: { url: "https://site.example" } }, routes: [{ name: "all", origin: "site" }] };

  test.each<[Pick<ConfigInput, "regions" | "shelfMiB">, number]>([
    [{ regions: { weur: {} } }, 64],
    [{ regions: { weur: { shards: 1 } } }, 256],
    [{ regions: { weur: { shards: 1 }, enam: { shards: [1, 2, 1] } } }, 85],
    [{ regions: { weur: { shards: 256 } } }, 1],
    [{ regions: { weur: {} }, shelfMiB: 1_024 }, 1_024],
    [{ regions: { weur: {} }, shelfMiB: 0 }, 0],
  ])("with %j have %i MiB each", (settings, shelfMiB) => {
    const written = { ...SITE, ...settings };
    expect(withLocalDiskCaches(configSchema.parse(written), written).shelfMiB).toBe(shelfMiB);
  });
});

describe("a shard's database at a start", () => {
  const ROWS = 64;

  /** A database of 4 MiB. Rows with higher ids were stored later; the head of the last one is damaged. */
  function shard(name: string, afterwards = ""): string {
    const file = join(folder, "do/meridian-Shard", `${name}.sqlite`);
    mkdirSync(join(file, ".."), { recursive: true });
    using database = new DatabaseSync(file);
    database.exec(`
      PRAGMA journal_mode = WAL;
      CREATE TABLE other AS SELECT 'kept' AS value;
      CREATE TABLE shelf (id INTEGER PRIMARY KEY, head TEXT NOT NULL, body BLOB);
      WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${ROWS})
      INSERT INTO shelf SELECT id, json_object('response', json_object('storedAt', id)), zeroblob(${64 * KiB}) FROM ids;
      UPDATE shelf SET head = '{' WHERE id = ${ROWS};
      ${afterwards}`);
    return file;
  }

  function firstRow(file: string, query: string): unknown {
    using database = new DatabaseSync(file);
    return { ...database.prepare(query).get() };
  }

  test("shrinks on disk to its disk cache's size, and keeps the newest responses and its other tables", () => {
    const file = shard("a1");
    expect(shrinkDiskCaches([folder], 1)).toEqual([expect.stringMatching(/^freed 3 MiB .* 1 MiB \(shelfMiB\)$/)]);
    expect(statSync(file).size).toBeLessThanOrEqual(MiB);
    expect(firstRow(file, "SELECT min(id) AS first, max(id) AS last FROM shelf")).toEqual({ first: 50, last: 63 });
    expect(firstRow(file, "SELECT value FROM other")).toEqual({ value: "kept" });
  });

  test("stays as it is if its disk cache is only full, and a new region has none", () => {
    const file = shard("a1");
    const before = readFileSync(file);
    expect(shrinkDiskCaches([folder, join(folder, "new")], 4)).toEqual([]);
    expect(readFileSync(file).equals(before)).toBe(true);
  });

  test("returns the space of deleted rows and of a deleted disk cache, and loses no row for that", () => {
    const files = [shard("a1", "DELETE FROM shelf WHERE id > 15"), shard("a2", "DROP TABLE shelf")] as const;
    shrinkDiskCaches([folder], 1);
    for (const file of files) expect(statSync(file).size).toBeLessThanOrEqual(MiB);
    expect(firstRow(files[0], "SELECT count(*) AS count FROM shelf")).toEqual({ count: 15 });
  });

  test("that cannot be rewritten is reported, and the others shrink", () => {
    const [refusing, other] = [shard("a1", "ALTER TABLE shelf DROP COLUMN head"), shard("a2")];
    expect(shrinkDiskCaches([folder], 1)[0]).toContain(`${refusing} stays larger than 1 MiB`);
    expect(statSync(other).size).toBeLessThanOrEqual(MiB);
  });
});

describe("a log", () => {
  const sizes = (): Record<string, number> =>
    Object.fromEntries(readdirSync(folder).map((name) => [name, statSync(join(folder, name)).size]));

  test("that is full replaces the one before it", async () => {
    writeFileSync(join(folder, "weur.1.log"), "the one before\n");
    writeFileSync(join(folder, "weur.log"), Buffer.alloc(LOG_BYTES - 8));
    const log = new LogFile(join(folder, "weur.log"));
    for (const line of ["one", "two", "three"]) log.line(line);
    log.close();
    await expect.poll(sizes).toEqual({ "weur.1.log": LOG_BYTES, "weur.log": "three\n".length });
  });

  test("that grew without a limit is deleted", async () => {
    writeFileSync(join(folder, "weur.log"), Buffer.alloc(2 * LOG_BYTES + 1));
    const log = new LogFile(join(folder, "weur.log"));
    log.line("one");
    log.close();
    await expect.poll(sizes).toEqual({ "weur.log": "one\n".length });
  });

  test("says how many lines it could not write", async () => {
    const file = join(folder, "logs", "weur.log");
    const log = new LogFile(file);
    log.line("one");
    mkdirSync(join(folder, "logs"));
    log.line("two");
    log.close();
    await expect.poll(() => readFileSync(file, "utf8")).toBe("--- 1 lines before this one could not be written\ntwo\n");
  });
});
