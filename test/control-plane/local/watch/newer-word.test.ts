// Whether the file or an applied version holds when a local run starts.

import { expect, test } from "vitest";
import { SAVED_COMMENT } from "../../../../config/runtime/version.ts";
import { REPLACED_REASON } from "../../../../control-plane/hub/rollout/replaced-versions.ts";
import { holdingAtStart } from "../../../../control-plane/local/watch/newer-word.ts";

const ID = "weur.k3f9x2.18";
const at = new Date(200).toISOString();
const LAST = { startedAt: 100, startedWith: "a" };

interface Case {
  readonly savedAt: number;
  /** "0" if the hubs have voided the version. */
  readonly version?: string;
  /** Why a later change has returned to the deployed files. */
  readonly reason?: string;
  readonly comment?: string;
  readonly last?: typeof LAST;
}

test.each<[string, Case, "version" | "file"]>([
  ["the file is older", { savedAt: 199, last: LAST }, "version"],
  ["the file is newer", { savedAt: 201, last: LAST }, "file"],
  ["an earlier release ran last", { savedAt: 201 }, "version"],
  ["the last start has seen this save", { savedAt: 201, last: { ...LAST, startedAt: 300 } }, "version"],
  ["the version came from a save", { savedAt: 50, last: LAST, comment: SAVED_COMMENT }, "file"],
  ["other routes were saved before the version", { savedAt: 199, last: LAST, version: "0" }, "version"],
  ["a hub has also logged its end", { savedAt: 199, last: LAST, version: "0", reason: REPLACED_REASON }, "version"],
  ["other routes were saved after it", { savedAt: 201, last: LAST, version: "0" }, "file"],
  ["an old file with other routes was moved into place", { savedAt: 50, last: LAST, version: "0" }, "file"],
  ["the run has other options", { savedAt: 199, last: { ...LAST, startedWith: "b" }, version: "0" }, "file"],
])("if %s, the right one holds", (_name, { savedAt, version = ID, comment, last, reason }, holder) => {
  const versions = [{ id: ID, at, by: "admin", replaces: "0", comment }];
  const change = { at, region: "weur" as const, version: ID, by: "admin" };
  const changes = reason === undefined ? [change] : [{ ...change, version: "0", reason }, change];
  const holding = holdingAtStart({ version, versions, changes }, savedAt, { ...LAST, startedAt: 400 }, last);
  expect(holding === undefined ? "file" : "version").toBe(holder);
});
