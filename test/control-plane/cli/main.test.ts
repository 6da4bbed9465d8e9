// The command line as a process.

import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";

const MAIN = fileURLToPath(new URL("../../../control-plane/cli/main.node.ts", import.meta.url));

test("a command keeps no compiled code where other users could write", () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-"));
  try {
    execFileSync(process.execPath, [MAIN, "--version"], { env: { TMPDIR: folder } });
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

const NO_API = ["--api", "http://127.0.0.1:1", "--token", "unused"];

test.each([
  [["purge", "shop.example/tea", ...NO_API], 2, "invalid-body", /^"shop.example.tea": .*https:/],
  [["purge", "--file", "missing.txt", ...NO_API], 2, "usage", /missing.txt/],
  [["status", "--wach"], 2, "usage", /^unknown option '--wach'\n.*--watch\?\)$/],
  [["up", "--config", "missing.ts"], 2, "usage", /missing.ts/],
  [["region", "stop", "weur", "--state", "."], 1, "failed", /not running/],
  [["status", ...NO_API], 1, "unreachable", /127.0.0.1:1/],
])(
  "with --json, the failure of %j is one JSON object",
  (words, exit, code, detail) => {
    const cwd = mkdtempSync(join(tmpdir(), "meridian-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const { status, stdout } = spawnSync(process.execPath, [MAIN, ...words, "--json"], { cwd, encoding: "utf8" });
    expect([status, JSON.parse(stdout)]).toEqual([exit, { error: { code, detail: expect.stringMatching(detail) } }]);
  },
  60_000,
);
