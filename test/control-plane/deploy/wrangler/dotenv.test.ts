// Meridian reads `.env` files without loading wrangler, and must find the same login and account as wrangler does.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import { dotenvFiles, readDotenv } from "../../../../control-plane/deploy/wrangler/dotenv.node.ts";
import { wrangler } from "../../../../control-plane/deploy/wrangler/library.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

const folder = temporaryFolder();

const NAMES = ["A", "B", "C"];
const FILES = dotenvFiles("staging");

function readByWrangler(names: string[] | undefined): Record<string, unknown> {
  const only = names && { required: names };
  const found = wrangler.unstable_getVarsForDev(join(folder, "wrangler.toml"), FILES, {}, undefined, true, only);
  return Object.fromEntries(Object.entries(found).map(([name, { value }]) => [name, value]));
}

const line = fc
  .tuple(
    fc.constantFrom("", "", "export ", "# ", "\uFEFF"),
    fc.constantFrom(...NAMES),
    fc.constantFrom("=", " = ", ": "),
    fc.constantFrom(
      "",
      "one",
      "two # note",
      '"a b"',
      '"open',
      'shut"',
      "'open",
      "shut'",
      "`",
      "$A",
      `\${B:-x}`,
      "\\$A",
    ),
    fc.constantFrom("\n", "\r\n"),
  )
  .map((parts) => parts.join(""));
const texts = fc.array(fc.array(line, { maxLength: 3 }), { minLength: FILES.length, maxLength: FILES.length });
const shell = fc.dictionary(fc.constantFrom(...NAMES), fc.constantFrom("", "shell"));

test("any files and any shell give the variables that wrangler reads", async () => {
  const own = process.env;
  onTestFinished(() => {
    process.env = own;
  });
  const agrees = fc.property(texts, shell, fc.constantFrom(undefined, ["A", "B"]), (lines, variables, names) => {
    for (const [index, name] of FILES.entries()) writeFileSync(join(folder, name), lines[index]?.join("") ?? "");
    process.env = { ...variables };
    expect(readDotenv(folder, FILES, names)).toEqual(readByWrangler(names));
  });
  await fc.assert(agrees, { seed: 1, numRuns: 1000 });
});

test.each(["utf16le", "latin1"] as const)("a file in %s is ignored, as by wrangler, with one warning", (encoding) => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  writeFileSync(join(folder, encoding), "A=one\nB=café", encoding);
  expect([readDotenv(folder, [encoding]), readDotenv(folder, [encoding])]).toEqual([{}, {}]);
  expect(write.mock.calls).toEqual([[expect.stringContaining(`${encoding}: save it as UTF-8`)]]);
});

test("a folder named .env, such as Python's, is ignored", () => {
  expect(readDotenv(folder, ["."])).toEqual({});
});
