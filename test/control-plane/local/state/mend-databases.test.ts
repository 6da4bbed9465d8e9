// Damaged databases of regions: which are moved aside, and when the start is refused. First the rule as a table, then
// real files.

import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { beforeEach, describe, expect, test } from "vitest";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { moveCommand } from "../../../../control-plane/input/shell-word.ts";
import { userShell } from "../../../../control-plane/input/user-shell.node.ts";
import type { LaunchEvent } from "../../../../control-plane/local/events.ts";
import {
  type DamagedDatabase,
  isDiskError,
  planForDatabases,
} from "../../../../control-plane/local/state/database-damage.ts";
import { mendDatabases } from "../../../../control-plane/local/state/mend-databases.node.ts";
import { StateFolder } from "../../../../control-plane/local/state/state-folder.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

const damage = (region: RegionId, holds: DamagedDatabase["holds"]): DamagedDatabase => ({
  region,
  holds,
  file: `/s/${region}/do/meridian-Hub/x.sqlite`,
  detail: "malformed",
});

describe("of damaged databases", () => {
  test.each([
    ["none", [], 3, "move-aside"],
    ["a meter's", [damage("weur", "other")], 0, "move-aside"],
    ["one hub's log beside sound ones", [damage("weur", "hub-log")], 2, "move-aside"],
    ["one hub's log beside a single sound one", [damage("weur", "hub-log")], 1, "move-aside"],
    ["the only hub's log", [damage("weur", "hub-log")], 0, "refuse"],
    // An acknowledged purge is in two logs, possibly in these two.
    ["two hubs' logs beside sound ones", [damage("weur", "hub-log"), damage("enam", "hub-log")], 7, "refuse"],
  ] as const)("%s: %j beside %i sound logs", (_, damaged, sound, kind) => {
    expect(planForDatabases(damaged, sound).kind).toBe(kind);
  });

  test.each([
    ["no room for the file that SQLite makes beside a database (SQLITE_IOERR_SHMSIZE)", 4874, true],
    ["a full disk (SQLITE_FULL)", 13, true],
    ["a failed read (SQLITE_IOERR_READ)", 266, true],
    ["a damaged database (SQLITE_CORRUPT)", 11, false],
    ["a file that is no database (SQLITE_NOTADB)", 26, false],
    ["a folder in its place (SQLITE_CANTOPEN_ISDIR)", 526, false],
  ])("%s is a disk failure, not a damaged log: %i, %s", (_, code, isDisk) => {
    expect(isDiskError(code)).toBe(isDisk);
  });

  test("a refusal names the log's folder in a path with backslashes too", () => {
    const file = String.raw`C:\s\weur\do\meridian-Hub\x.sqlite`;
    const plan = planForDatabases([{ ...damage("weur", "hub-log"), file }], 0);
    expect(plan.kind === "refuse" && plan.lines.join("\n")).toContain("meridian-Hub.damaged");
  });

  test("a refusal names every log and the command that discards it", () => {
    const plan = planForDatabases([damage("weur", "hub-log"), damage("enam", "hub-log")], 1);
    if (plan.kind !== "refuse") throw new Error("not refused");
    for (const region of ["weur", "enam"]) {
      expect(plan.lines.join("\n")).toContain(`mv /s/${region}/do/meridian-Hub /s/${region}/do/meridian-Hub.damaged`);
    }
  });
});

describe("a start", () => {
  let path: string;
  const notices: string[] = [];
  const file = (region: RegionId, name: string): string => join(path, "state", region, "do", name);
  /** Without the files that SQLite creates while it reads a database. */
  const databasesIn = async (folder: string): Promise<string[]> =>
    (await readdir(folder)).filter((name) => !/-(wal|shm)$/.test(name));
  const hear = (event: LaunchEvent): unknown => notices.push(event.kind === "notice" ? event.text : "");
  const mend = (...regions: RegionId[]): Promise<void> => mendDatabases(new StateFolder(path), regions, hear);
  const [HUB, HUB_BOOKS, METER] = [
    "meridian-Hub/0a.sqlite",
    "meridian-Hub/metadata.sqlite",
    "meridian-Meter/0b.sqlite",
  ];

  beforeEach(async () => {
    path = temporaryFolder();
    notices.length = 0;
    for (const region of ["weur", "enam"] as const) {
      for (const name of [HUB, HUB_BOOKS, METER]) {
        await mkdir(dirname(file(region, name)), { recursive: true });
        const database = new DatabaseSync(file(region, name));
        database.exec(
          "PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; CREATE TABLE events (id INTEGER PRIMARY KEY, what TEXT);" +
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 400) " +
            "INSERT INTO events (what) SELECT hex(zeroblob(50)) FROM n",
        );
        database.close();
      }
    }
  });

  const garble = async (name: string, region: RegionId = "weur"): Promise<void> => {
    const whole = await readFile(file(region, name));
    // The header stays intact, so SQLite has to check the pages.
    await writeFile(file(region, name), whole.fill(0xa5, 4096));
  };
  const damages: [string, (name: string, region?: RegionId) => Promise<void>][] = [
    ["is garbage", (name, region = "weur") => writeFile(file(region, name), "garbage".repeat(3000))],
    ["has garbage in its pages", garble],
    [
      "is cut",
      async (name, region = "weur") =>
        writeFile(file(region, name), (await readFile(file(region, name))).subarray(0, 9000)),
    ],
    [
      "is a folder",
      async (name, region = "weur") => {
        await rm(file(region, name));
        await mkdir(file(region, name));
      },
    ],
  ];

  test("leaves undamaged databases and regions without state unchanged", async () => {
    await mend("weur", "enam", "apac");
    expect(notices).toEqual([]);
    expect(await databasesIn(dirname(file("weur", METER)))).toEqual(["0b.sqlite"]);
  });

  test.each(damages)(
    "moves aside a meter's database that %s, with its companion files and a notice",
    async (_, harm) => {
      await harm(METER);
      await writeFile(`${file("weur", METER)}-wal`, "changes of the damaged one");
      await mend("weur");
      expect(notices).toEqual([expect.stringContaining(file("weur", METER))]);
      const left = await readdir(dirname(file("weur", METER)));
      expect(left.every((name) => name.includes(".damaged-"))).toBe(true);
      expect(left.length).toBeGreaterThanOrEqual(2);
      await mend("weur");
      expect(notices).toHaveLength(1);
    },
  );

  test.each(damages)("is refused if the only hub's log %s, and changes nothing", async (_, harm) => {
    await harm(HUB);
    await expect(mend("weur")).rejects.toThrow(`The log of weur's hub is damaged: ${file("weur", HUB)}`);
    expect(await databasesIn(dirname(file("weur", HUB)))).toEqual(["0a.sqlite", "metadata.sqlite"]);
  });

  test("replaces a hub's log if another hub has an undamaged one", async () => {
    await garble(HUB);
    await mend("weur", "enam");
    expect(notices).toEqual([expect.stringContaining("copies the other hubs' events")]);
  });

  const becomesFile = async (folder: string): Promise<void> => {
    await rm(folder, { recursive: true });
    await writeFile(folder, "no folder");
  };

  test.each(["do/meridian-Meter", "do/meridian-Shard", "cache", "cache/miniflare-CacheObject"])(
    "moves a file aside that stands where a region keeps the folder %s, and names it",
    async (name) => {
      const folder = join(path, "state", "weur", name);
      await mkdir(folder, { recursive: true });
      await becomesFile(folder);
      await mend("weur");
      expect(notices).toEqual([expect.stringContaining(`${folder} was damaged (it is a file in place of a folder)`)]);
      expect(await readdir(dirname(folder))).not.toContain(name.split("/").at(-1));
    },
  );

  test.each(["", "do", "do/meridian-Hub"])(
    "takes a file in the place of the folder '%s' for a lost log, which another hub must hold",
    async (name) => {
      const folder = join(path, "state", "weur", name).replace(/\/$/, "");
      await becomesFile(folder);
      await expect(mend("weur")).rejects.toThrow(`${folder} (it is a file in place of a folder)`);
      await expect(mend("weur")).rejects.toThrow(moveCommand(folder, `${folder}.damaged`, userShell()));
      expect(await readFile(folder, "utf8")).toBe("no folder");
      await mend("weur", "enam");
      expect(notices).toEqual([expect.stringContaining("copies the other hubs' events")]);
    },
  );

  test("of a single region checks the other regions' logs without changing them", async () => {
    await garble(HUB);
    await mendDatabases(new StateFolder(path), ["weur"], hear, ["enam"]);
    expect(notices).toEqual([expect.stringContaining(file("weur", HUB))]);
    await garble(HUB, "enam");
    const before = await readFile(file("enam", HUB));
    await mendDatabases(new StateFolder(path), ["weur"], hear, ["enam"]);
    expect(await readFile(file("enam", HUB))).toEqual(before);
    expect(notices).toHaveLength(1);
  });

  test("does not count a log that was moved aside by hand", async () => {
    await garble(HUB);
    await rename(dirname(file("weur", HUB)), `${dirname(file("weur", HUB))}.damaged`);
    await mend("weur");
    expect(notices).toEqual([]);
  });
});
