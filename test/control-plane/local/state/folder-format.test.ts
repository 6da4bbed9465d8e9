// Migrations of the state folder, with real files.

import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { migrateFolder } from "../../../../control-plane/local/state/folder-format.node.ts";

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-format-"));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const number = (): Promise<string> => readFile(join(folder, "format"), "utf8");

test("a migration that never ended runs again, and those before it do not", async () => {
  const ran: string[] = [];
  const step = (name: string) => async () => void ran.push(name);
  await new Promise((halfway) => {
    void migrateFolder(folder, { name: "it", migrations: [step("first"), () => new Promise(halfway)] });
  });
  expect(await number()).toBe("2\n");
  await migrateFolder(folder, { name: "it", migrations: [step("first"), step("second")] });
  expect([ran, await number()]).toEqual([["first", "second"], "3\n"]);
});

test("an empty file is replaced", async () => {
  await writeFile(join(folder, "format"), "");
  await migrateFolder(folder);
  expect(await number()).toBe("1\n");
});

test.each([
  ["2\r\n", "has format 2"],
  ["two", "has an invalid format number"],
])("a folder with %j is refused and keeps it", async (text, refusal) => {
  await writeFile(join(folder, "format"), text);
  await expect(migrateFolder(folder)).rejects.toThrow(`${join(folder, "format")}: the state folder ${refusal}`);
  expect(await number()).toBe(text);
});
