// Builds dist/package/: a JavaScript module and a declaration file for each source file, the dashboard, and the scripts
// of local runs without a team's own code, with the licence notices of what these two embed. Node does not run
// TypeScript under node_modules.
// **Decided: the modules are not bundled.** So the installed package has the modules of a clone, and bundles its Worker
// in the same way for a deployment, or with the user's code.

import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { bundleDashboard } from "../dashboard/build.node.ts";
import { LicenceNotices } from "./licence-notices.node.ts";
import { BUILT_DASHBOARD, packageFile } from "./locations.node.ts";
import { descriptionsIn, withDescriptions } from "./setting-descriptions.ts";

/** The files directly in a folder of the package whose names have this ending. */
const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(packageFile(folder))
    .filter((name) => name.endsWith(ending))
    .map((name) => packageFile(`${folder}/${name}`));

function describeSettings(): void {
  const descriptions = descriptionsIn(filesIn("config/schema", ".ts").map((file) => readFileSync(file, "utf8")));
  for (const file of filesIn("dist/package/config/schema", ".d.ts")) {
    writeFileSync(file, withDescriptions(readFileSync(file, "utf8"), descriptions));
  }
}

rmSync(packageFile("dist/package"), { recursive: true, force: true });
const compiler = packageFile("node_modules/typescript/bin/tsc");
// Uses one type checker, because each further one would compute the same types again.
const options = ["-p", packageFile("config/typescript/emit.json"), "--checkers", "1"];
execFileSync(process.execPath, [compiler, ...options], { stdio: "inherit" });
describeSettings();
const notices = new LicenceNotices(packageFile("."));
writeFileSync(BUILT_DASHBOARD, await bundleDashboard([notices.plugin]));

// The compiled bundler builds the scripts, so they are what the installed package would build itself.
const compiledBundler = pathToFileURL(packageFile("dist/package/control-plane/local/bundle/bundle.node.js"));
const { bundleWorker, PREBUILT_SCRIPTS } = await import(compiledBundler.href);
for (const [entry, file] of PREBUILT_SCRIPTS) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, await bundleWorker(entry, [notices.plugin]));
}
writeFileSync(packageFile("dist/package/THIRD-PARTY-NOTICES.txt"), notices.text());
