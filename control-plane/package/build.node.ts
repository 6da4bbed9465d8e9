// Builds dist/package/: a JavaScript module and a declaration file for each source file, the dashboard, and the scripts
// of local runs without a team's own code. Node does not run TypeScript under node_modules.
// **Decided: the modules are not bundled.** So the installed package has the modules of a clone, and bundles its Worker
// in the same way for a deployment, or with the user's code.

import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { bundleDashboard } from "../dashboard/build.node.ts";
import { BUILT_DASHBOARD, packageFile } from "./locations.node.ts";

rmSync(packageFile("dist/package"), { recursive: true, force: true });
const compiler = packageFile("node_modules/typescript/bin/tsc");
// Uses one type checker, because each further one would compute the same types again.
const options = ["-p", packageFile("config/typescript/emit.json"), "--checkers", "1"];
execFileSync(process.execPath, [compiler, ...options], { stdio: "inherit" });
writeFileSync(BUILT_DASHBOARD, await bundleDashboard());

// The compiled bundler builds the scripts, so they are what the installed package would build itself.
const compiledBundler = pathToFileURL(packageFile("dist/package/control-plane/local/bundle/bundle.node.js"));
const { bundleWorker, PREBUILT_SCRIPTS } = await import(compiledBundler.href);
for (const [entry, file] of PREBUILT_SCRIPTS) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, await bundleWorker(entry));
}
