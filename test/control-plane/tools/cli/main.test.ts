// The command line as a process.

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("../../../../control-plane/cli/main.node.ts", import.meta.url));

test("a command keeps no compiled code where other users could write", () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-"));
  try {
    execFileSync(process.execPath, [MAIN, "--version"], { env: { TMPDIR: folder } });
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
