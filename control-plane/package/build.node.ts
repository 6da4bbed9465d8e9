// Builds dist/package/: a JavaScript module and a declaration file for each source file, and the dashboard. Node does
// not run TypeScript under node_modules. **Decided: nothing is bundled here.** So the installed package has the modules
// of a clone, and bundles its Worker in the same way, with the user's configuration and code.

import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { bundleDashboard } from "../dashboard/build.node.ts";
import { BUILT_DASHBOARD, packageFile } from "./locations.node.ts";

rmSync(packageFile("dist/package"), { recursive: true, force: true });
const compiler = packageFile("node_modules/typescript/bin/tsc");
// Uses one type checker, because each further one would compute the same types again.
const options = ["-p", packageFile("config/typescript/emit.json"), "--checkers", "1"];
execFileSync(process.execPath, [compiler, ...options], { stdio: "inherit" });
writeFileSync(BUILT_DASHBOARD, await bundleDashboard());
