// What becomes of an earlier release's tokens.json. test/scenario/local/tokens.test.ts imports one into real hubs.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Refusal } from "../../../../control-plane/hub/commands.ts";
import { importTokens } from "../../../../control-plane/local/state/import-tokens.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

const RECORDS = JSON.stringify(["a", "b", "c"].map((name) => ({ name, sha256: name.repeat(64), scopes: ["read"] })));

function folderWith(text: string): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "tokens.json"), text);
  return folder;
}

/** The names that one start sends to a hub with these refusals. */
async function sentBy(folder: string, refusals: Record<string, Refusal["code"]> = {}): Promise<string[]> {
  const sent: string[] = [];
  await importTokens(folder, async ({ name }) => {
    sent.push(name);
    const code = refusals[name];
    return code && { code, detail: code };
  });
  return sent;
}

test("later starts send only the tokens that a hub could not take yet", async () => {
  const folder = folderWith(RECORDS);
  expect(await sentBy(folder, { b: "cut-off", c: "token-exists" })).toEqual(["a", "b", "c"]);
  expect([await sentBy(folder), await sentBy(folder)]).toEqual([["b"], []]);
});

test("an interrupted import loses no token", async () => {
  const folder = folderWith(RECORDS);
  await expect(importTokens(folder, () => Promise.reject(new Error("no answer")))).rejects.toThrow("no answer");
  expect(await sentBy(folder)).toEqual(["a", "b", "c"]);
});

test("a damaged file is named and left as it is", async () => {
  const folder = folderWith("[{");
  expect(await importTokens(folder, async () => undefined)).toEqual([
    expect.stringContaining("tokens.json is not JSON"),
  ]);
  expect(readFileSync(join(folder, "tokens.json"), "utf8")).toBe("[{");
});
