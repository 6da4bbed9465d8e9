// The package ships the licence of each package whose code it has bundled.

import { mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { LicenceNotices } from "../../../control-plane/package/licence-notices.node.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";

type Files = Record<string, string>;

const installed = (folder: string, name: string, files: Files): Files =>
  Object.fromEntries(
    Object.entries({ "package.json": JSON.stringify({ name, version: "1.0.0" }), "index.js": "", ...files }).map(
      ([file, text]) => [`${folder}/${name}/${file}`, text],
    ),
  );

/** Bundles `main.js` of a project that itself lies in a `node_modules`. */
async function noticesOf(files: Files): Promise<string> {
  const folder = realpathSync(temporaryFolder());
  const root = join(folder, "node_modules/project");
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  }
  const notices = new LicenceNotices(root);
  await build({ entryPoints: [join(root, "main.js")], bundle: true, write: false, plugins: [notices.plugin] });
  return notices.text();
}

test("the notices cover scoped and nested packages, and none that is only installed", async () => {
  const text = await noticesOf({
    "main.js": 'import "@scope/outer";',
    ...installed("node_modules", "@scope/outer", { "index.js": 'import "inner";', "LICENSE.md": "By Ann" }),
    ...installed("node_modules/@scope/outer/node_modules", "inner", { LICENCE: "By Bob", NOTICE: "With Cy" }),
    ...installed("node_modules", "unused", { LICENSE: "By Di" }),
  });
  expect(text).toContain("@scope/outer 1.0.0\n\nBy Ann");
  expect(text).toContain("inner 1.0.0\n\nBy Bob\n\nWith Cy");
  expect(text).not.toContain("By Di");
});

test("a bundled package without a licence file fails the build", async () => {
  const files = { "main.js": 'import "bare";', ...installed("node_modules", "bare", {}) };
  await expect(noticesOf(files)).rejects.toThrow(/^bare is bundled, but .* has no licence file/);
});
