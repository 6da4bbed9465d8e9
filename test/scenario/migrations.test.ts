// Migrations of a Durable Object's database in the real runtime, also when they fail and when the process is killed.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import { describeStorageError } from "../../config/runtime/platform/storage-error.ts";
import { bundleWorker, COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";

const SECOND = { version: 2, notes: 1000, first: 1, migrations: 1 };
const THIRD = { version: 3, notes: 1000, first: 2, migrations: 2 };

const halfway = Promise.withResolvers<void>();
let folder: string;
let runtime: Miniflare;

async function start(): Promise<void> {
  const contents = await bundleWorker(join(import.meta.dirname, "upgrade/migrating.worker.ts"));
  runtime = new Miniflare(
    convertV4MiniflareOptions({
      modules: [{ type: "ESModule", path: "worker.js", contents }],
      compatibilityDate: COMPATIBILITY.date,
      compatibilityFlags: [...COMPATIBILITY.flags],
      cf: false,
      host: "127.0.0.1",
      port: 0,
      resourcePersistencePath: folder,
      handleStructuredLogs: ({ message }) => void (message === "halfway" && halfway.resolve()),
      durableObjects: { OBJECT: { className: "Migrating", useSQLite: true } },
    }),
  );
}

const open = async (path: string): Promise<{ readonly error?: string }> =>
  (await (await runtime.dispatchFetch(`http://${path}`)).json()) as object;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-migrations-"));
  await start();
});
afterAll(async () => {
  await runtime?.dispose();
  await rm(folder, { recursive: true, force: true });
});

test("a new database and an old one take each migration once", async () => {
  await open("old/1");
  for (const path of ["old/3", "old/3", "new/3"]) expect(await open(path)).toEqual(THIRD);
});

test("a migration that throws is undone, and the one before it remains", async () => {
  expect(await open("faulty/3?throws")).toEqual({ ...SECOND, error: "Error: a faulty migration" });
  expect(await open("faulty/3")).toEqual(THIRD);
});

test("an earlier release refuses the database by name, and leaves it as it is", async () => {
  await open("newer/3");
  const { error, ...found } = await open("newer/2");
  expect(found).toEqual(THIRD);
  expect(describeStorageError(error)).toBe(
    "the notebook has format 3, but this release reads up to format 2; use the newer release that wrote it",
  );
});

test("a migration that is killed after it has dropped a table loses nothing, and runs again", async () => {
  await open("killed/2");
  const broken = expect(open("killed/3?hangs")).rejects.toThrow();
  await halfway.promise;
  // Miniflare ends its runtime with SIGKILL.
  await runtime.dispose();
  await broken;
  await start();
  expect(await open("killed/2")).toEqual(SECOND);
  expect(await open("killed/3")).toEqual(THIRD);
});
