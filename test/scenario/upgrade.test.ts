// The present code opens the state folders that real releases wrote (test/releases/state). Clocks are set to a minute
// after each recording, so that its tokens and stored responses never expire.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { configSchema } from "../../config/schema/schema.ts";
import type { Cluster } from "../../control-plane/local/cluster.node.ts";
import { launch } from "../../control-plane/local/launcher.node.ts";
import { bundleOnce } from "../fixtures/bundle-once.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { CONFIG, PURGE, type Receipt, type Recorded, Site, startOrigin } from "../releases/state/site.node.ts";

const FIXTURES = join(import.meta.dirname, "../releases/state");
const RELEASES = readdirSync(FIXTURES).flatMap((name) => /^(.+)\.tar\.gz$/.exec(name)?.[1] ?? []);
const realNow = Date.now;

let work: string;
let origin: Server;
beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), "meridian-upgrade-"));
  origin = await startOrigin("after the upgrade");
});
afterAll(() => {
  vi.restoreAllMocks();
  origin?.close();
  rmSync(work, { recursive: true, force: true });
});

const recordedBy = (release: string): Recorded => JSON.parse(readFileSync(join(FIXTURES, `${release}.json`), "utf8"));

function unpack(release: string): string {
  const folder = mkdtempSync(join(work, "state-"));
  execFileSync("tar", ["-xmzf", join(FIXTURES, `${release}.tar.gz`), "-C", folder]);
  return folder;
}

interface Run {
  readonly cluster: Cluster;
  readonly site: Site;
  readonly notices: readonly string[];
}

async function start(stateFolder: string, { stoppedAt }: Recorded, written = CONFIG): Promise<Run> {
  const ahead = stoppedAt + 60_000 - realNow();
  vi.spyOn(Date, "now").mockImplementation(() => realNow() + ahead);
  const frontDoor = await freeFrontDoor();
  const notices: string[] = [];
  const cluster = await launch({
    config: configSchema.parse(written),
    written,
    distances: "none",
    frontDoor,
    stateFolder,
    workerEntry: join(import.meta.dirname, "upgrade/earlier.worker.ts"),
    waits: "endless",
    bundle: async (entry) => ({ code: (await bundleOnce(entry)).replace("MILLIS_AHEAD", `${ahead}`) }),
    onEvent: (event) => event.kind === "notice" && notices.push(event.text),
  });
  return { cluster, site: new Site(frontDoor), notices };
}

const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

/** Runs `act` on the database of each object of a class. */
const inDatabases = <Result>(folder: string, kind: string, act: (database: DatabaseSync) => Result): Result[] =>
  filesIn(folder)
    .filter((file) => file.includes(`meridian-${kind}`) && /[\da-f]{64}\.sqlite$/.test(file))
    .map((file) => {
      using database = new DatabaseSync(file);
      return act(database);
    });

describe.each(RELEASES)("with the state of release %s", (release) => {
  const recorded = recordedBy(release);
  let folder: string;
  let cluster: Cluster;
  let site: Site;
  beforeAll(async () => {
    folder = unpack(release);
    ({ cluster, site } = await start(folder, recorded));
  });
  afterAll(() => cluster?.stop());

  test("counters continue from where they were", async () => {
    expect(await site.counted("meridian_requests_total")).toBeGreaterThanOrEqual(recorded.requests);
  });

  test("a purge keeps its receipt, its idempotency key and the key that signed it", async () => {
    const { id, scopes } = recorded.receipt;
    expect(await site.api(`/v1/purges/${id}`)).toMatchObject({ id, scopes, state: "complete" });
    expect((await site.api<Receipt>("/v1/purges", PURGE)).id).toBe(id);
    expect(await site.api("/v1/keys")).toEqual(recorded.keys);
  });

  test("a drained region stays drained", async () => {
    const { regions } = await site.api<{ regions: { id: string; drained: boolean }[] }>("/v1/regions");
    expect(regions.filter(({ drained }) => drained).map(({ id }) => id)).toEqual(["enam"]);
  });

  test("a token keeps its scopes, and a revoked one stays revoked", async () => {
    const { kept: stored, revoked } = recorded.tokens;
    expect((await site.call("/v1/purges", undefined, stored)).status).toBe(200);
    expect((await site.call("/v1/purges", PURGE, stored)).status).toBe(403);
    expect((await site.call("/v1/purges", undefined, revoked)).status).toBe(401);
  });

  test("the audit log keeps its entries and takes new ones", async () => {
    await site.api("/v1/tokens", { name: "later", scopes: ["read"] });
    const { entries } = await site.api<{ entries: object[] }>("/v1/audit");
    for (const entry of [...(recorded.audit ?? []), { about: ["later: read"] }]) {
      expect(entries).toContainEqual(expect.objectContaining(entry));
    }
  });

  if (recorded.version !== undefined) {
    test("the applied version is in force", async () => {
      expect(await site.api("/v1/config")).toMatchObject({ version: recorded.version });
      expect((await site.get("/added")).headers["x-applied"]).toBe("yes");
    });
  }

  if (recorded.hasDiskRows) {
    test("responses on disk are served, unless they were purged before the upgrade or after it", async () => {
      expect((await site.get("/kept")).text).toBe("before the upgrade");
      expect((await site.get("/purged")).text).toBe("after the upgrade");
      await site.api("/v1/purges", { tags: ["kept"], wait: "complete", timeoutSeconds: 60 });
      expect((await site.get("/kept")).text).toBe("after the upgrade");
    });
  }

  test("nothing is set aside, and the folder and its databases have the number of their format", async () => {
    await site.get("/kept");
    await cluster.stop();
    expect(filesIn(folder).filter((file) => file.includes(".damaged"))).toEqual([]);
    expect(readFileSync(join(folder, "format"), "utf8")).toBe("1\n");
    const read = (database: DatabaseSync): unknown => database.prepare("SELECT version FROM format").get()?.version;
    for (const kind of ["Hub", "Shard", "Meter"])
      expect(inDatabases(join(folder, "state/weur"), kind, read)).toEqual([1]);
  });
});

test("a disk of 0.22.0 is served under LRU, and again after a switch back", async () => {
  const folder = unpack("0.22.0");
  for (const eviction of ["lru", "frequency"]) {
    const { cluster, site } = await start(folder, recordedBy("0.22.0"), { ...CONFIG, eviction });
    const { text } = await site.get("/kept").finally(() => cluster.stop());
    expect(text).toBe("before the upgrade");
  }
});

describe("state of a newer format", () => {
  const recorded = recordedBy("35d78f91");
  const raise = (kind: string) => (folder: string) =>
    inDatabases(folder, kind, (database) => database.exec("CREATE TABLE format AS SELECT 99 AS version"));
  const raiseFolder = (folder: string): void => {
    writeFileSync(join(folder, "format"), "99\n");
    mkdirSync(join(folder, "half-migrated.new"));
    writeFileSync(join(folder, "half-migrated.new/file"), "what a start would remove");
  };
  /** Without what SQLite makes in order to read: the index of a write-ahead log, and an empty log. */
  const contents = (folder: string): string[][] =>
    filesIn(folder)
      .map((file) => [file, readFileSync(file, "base64")])
      .filter(([file, content]) => !file?.endsWith("-shm") && content !== "");

  test.each([
    ["the state folder", raiseFolder],
    ["the record of a run", (folder: string) => writeFileSync(join(folder, "run.json"), '{"v":99}')],
    ["the hub's database", raise("Hub")],
    ["the shard's database", raise("Shard")],
    ["the meter's database", raise("Meter")],
  ])("refuses the start and is left untouched: %s", async (name, change) => {
    const folder = unpack("35d78f91");
    change(folder);
    const before = contents(folder);
    const started = start(folder, recorded).then(({ cluster }) => cluster.stop());
    await expect(started).rejects.toThrow(`${name} has format 99, but this release reads up to format 1`);
    expect(contents(folder)).toEqual(before);
  });

  test("is reported if it is an applied version, which a rollback replaces", async () => {
    const folder = unpack("35d78f91");
    const settings = "json_set(body ->> 'settings', '$.format', 99) || ''";
    const change = `UPDATE events SET body = json_set(body, '$.settings', ${settings}) WHERE kind = 'version'`;
    inDatabases(folder, "Hub", (database) => database.exec(change));
    const { cluster, site, notices } = await start(folder, recorded);
    onTestFinished(() => cluster.stop());
    const refusal = "the applied configuration has format 99";
    expect((await site.get("/added")).text).toBe("after the upgrade");
    await expect.poll(() => notices.join("\n")).toContain(refusal);
    expect(await (await site.call("/v1/config")).text()).toContain(refusal);
    await site.api("/v1/config/rollback", { to: "0" });
    await expect.poll(async () => (await site.call("/v1/config")).text()).not.toContain(refusal);
  });
});
