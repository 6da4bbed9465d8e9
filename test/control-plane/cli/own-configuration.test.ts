// The project's own configuration may contain a mistake at any time, because people edit it: errors name the place, and
// commands that do not need the configuration, such as a purge, still work.

import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { isTool } from "../../tidy/import-rules.ts";
import { importsOf, readTree } from "../../tidy/source-tree.ts";

const folder = temporaryFolder("my configuration-");

/** What the project's Node says of a file, which this runner would translate in its own way. */
function complaint(file: string): string {
  const module = new URL("../../../control-plane/local/prepare/configuration.node.ts", import.meta.url);
  const script = `const { loadConfiguration } = await import("${module}");
    console.log((await loadConfiguration("${file}")).lines.join("\\n"));`;
  return execFileSync(process.execPath, ["--input-type=module", "--eval", script], { encoding: "utf8" });
}

test.each([
  ["a syntax error", "export default {\n  routes: [\n};\n", /^\/.+own.config.ts:3 cannot be read: /],
  [
    "an unknown name",
    "\nexport default { routes: other };\n",
    /^\/.+own.config.ts:2 cannot be read: other is not defined/,
  ],
  ["a missing field", "export default { origins: {}, regions: {} };\n", /routes: is missing/],
])("%s is reported with its place", (_, text, words) => {
  const file = join(folder, "own.config.ts");
  writeFileSync(file, text);
  expect(complaint(file)).toMatch(words);
});

test.each(["meridian", "./schema.ts"])("a file in a CommonJS project may import %s, and its own modules", (entry) => {
  const site = mkdtempSync(join(folder, "site-"));
  writeFileSync(join(site, "package.json"), '{ "type": "commonjs" }');
  writeFileSync(join(site, "regions.ts"), "export const regions: object = { atlantis: {} };");
  const imports = `import { defineConfig } from "${entry}"; import { regions } from "./regions";`;
  writeFileSync(join(site, "own.ts"), `${imports} export default defineConfig({ regions });`);
  expect(complaint(join(site, "own.ts"))).toMatch(/not a valid configuration[\s\S]*atlantis/);
});

test("a file that does not exist is reported as missing", () => {
  expect(complaint(join(folder, "none.ts"))).toMatch(/^There is no file .+none.ts/);
});

test("no command loads the project's configuration before it runs", () => {
  const imports = readTree(".ts")
    .filter(({ path }) => isTool(path))
    .flatMap((file) => importsOf(file).map((specifier) => `${file.path} ${specifier}`));
  expect(imports.length).toBeGreaterThan(100);
  expect(imports.filter((one) => one.endsWith("meridian.config.ts"))).toEqual([]);
});
