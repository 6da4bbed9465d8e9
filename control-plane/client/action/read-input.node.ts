// Reads an input of the GitHub Action as a list. The runner has this repository without its npm packages, and only the
// CSV parser needs one. So `npm ci` runs only when an input may be a table.

import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { readLines } from "../../lists/lines.ts";
import { type ListOptions, type ReadList, refusal } from "../../lists/scopes.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const INSTALL = "npm ci --omit=dev --omit=optional --ignore-scripts --no-audit --no-fund";
/** The timeout for `npm ci`. A slower registry counts as down. */
const INSTALL_MILLIS = 300_000;

const require = createRequire(import.meta.url);

/** Parses an input of the GitHub Action as a list. A table is refused if the CSV parser cannot be installed. */
export const readInput = (text: string, options: ListOptions = {}): ReadList => readLines(text, options, readTable);

function readTable(text: string, options: ListOptions): ReadList | undefined {
  const first = { line: 1, written: text.split("\n", 1)[0] ?? "" };
  if (!hasPackages()) return refusal(first, `the list was not read as a table, because this failed: ${INSTALL}`);
  return (require("../../lists/table.ts") as typeof import("../../lists/table.ts")).readTable(text, options);
}

function hasPackages(): boolean {
  try {
    require.resolve("papaparse");
    return true;
  } catch {
    // The Action's inputs include a token, so they are hidden from `npm ci`.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("INPUT_")));
    return spawnSync(INSTALL, { cwd: ROOT, env, shell: true, stdio: "inherit", timeout: INSTALL_MILLIS }).status === 0;
  }
}
