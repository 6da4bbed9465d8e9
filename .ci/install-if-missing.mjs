// Runs before `npm start` and `npm test`: installs the locked dependencies when what is installed differs from the
// lockfile.
// With `--check` it installs nothing: it prints the difference, if there is one, and exits with 1.

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import "../control-plane/package/require-node.mjs";

/** What is wrong with what is installed; undefined if nothing is. */
function difference() {
  // npm keeps its own account of what it installed.
  const account = "node_modules/.package-lock.json";
  if (!existsSync(account)) return "nothing is installed";
  const installed = JSON.parse(readFileSync(account, "utf8")).packages;
  const wanted = JSON.parse(readFileSync("package-lock.json", "utf8")).packages;
  for (const [place, { version, optional }] of Object.entries(wanted)) {
    // Binaries for other platforms are optional and rightly absent.
    if (place === "" || (optional && installed[place] === undefined)) continue;
    if (installed[place]?.version !== version) return `${place} is not ${version}`;
  }
  return undefined;
}

const reason = difference();
if (process.argv.includes("--check")) {
  if (reason !== undefined) console.log(reason);
  process.exit(reason === undefined ? 0 : 1);
}
if (reason !== undefined) {
  console.log(`Installing the locked dependencies (${reason}; this takes a minute or two) ...`);
  // `npm pack --dry-run` passes its option on. On Windows, npm needs a shell.
  const result = spawnSync("npm ci --no-audit --no-fund --no-dry-run --loglevel=error", {
    shell: true,
    stdio: "inherit",
  });
  if (result.status !== 0) {
    console.error("npm ci failed: see above. Meridian needs access to a package registry.");
    process.exit(1);
  }
}
