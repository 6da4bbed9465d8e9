// `npm run lint`: the static checks, side by side. Each prints its result when it ends, so outputs never mix.

import { exec } from "node:child_process";
import { ROOT } from "../tidy/source-tree.ts";

const CHECKS = {
  types: "npm run -s types",
  style: "biome check --diagnostic-level=warn",
  "import cycles": "biome lint --only=suspicious/noImportCycles --error-on-warnings",
  "unused code": "knip --no-progress",
};

console.log(`Checking ${Object.keys(CHECKS).join(", ")} ...`);
for (const [name, command] of Object.entries(CHECKS)) {
  // tsc is a Go program, which needs less processor time if it collects its garbage less often.
  exec(command, { cwd: ROOT, env: { GOGC: "400", ...process.env } }, (error, out, err) => {
    if (error === null) return console.log(`ok      ${name} (${Math.round(process.uptime())} s)`);
    console.error(`FAILED  ${name}: ${command}\n${out}${err}`);
    process.exitCode = 1;
  });
}
