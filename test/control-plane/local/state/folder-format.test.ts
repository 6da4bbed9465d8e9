// The format number of the state folder, with real files.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { checkFolderFormat, markFolder } from "../../../../control-plane/local/state/folder-format.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

let folder: string;
beforeEach(async () => {
  folder = temporaryFolder();
});

const number = (): Promise<string> => readFile(join(folder, "format"), "utf8");

test("a folder without a number gets one", async () => {
  checkFolderFormat(folder);
  markFolder(folder);
  expect(await number()).toBe("1\n");
});

test("an empty file is replaced", async () => {
  await writeFile(join(folder, "format"), "");
  checkFolderFormat(folder);
  markFolder(folder);
  expect(await number()).toBe("1\n");
});

test.each([
  ["2\r\n", "has format 2"],
  ["two", "has an invalid format number"],
])("a folder with %j is refused and keeps it", async (text, refusal) => {
  await writeFile(join(folder, "format"), text);
  expect(() => checkFolderFormat(folder)).toThrow(`${join(folder, "format")}: the state folder ${refusal}`);
  markFolder(folder);
  expect(await number()).toBe(text);
});
