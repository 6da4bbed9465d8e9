#!/usr/bin/env node
// Entry point of `npx meridian`: it runs the command line's sources in a clone, and the compiled ones in the installed
// package. Plain JavaScript, because Node runs no TypeScript under node_modules.

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import "../package/require-node.mjs";

const root = new URL("../../", import.meta.url);
const source = new URL("./main.node.ts", import.meta.url);
const isClone = existsSync(source);

try {
  createRequire(import.meta.url).resolve("commander");
} catch (error) {
  if (error.code !== "MODULE_NOT_FOUND") throw error;
  const install = isClone ? `npm ci --prefix "${fileURLToPath(root)}"` : "npm install";
  console.error(`Meridian's dependencies are missing. Install them once with:  ${install}`);
  process.exit(1);
}
const main = isClone ? source : new URL("dist/package/control-plane/cli/main.node.js", root);
if (!existsSync(main)) {
  console.error(
    "Meridian was installed without being built: from a git URL, its prepare script must be allowed to run.\n" +
      "Allow it and install again, or install a tarball, which needs no scripts. In a clone:  npm pack",
  );
  process.exit(1);
}
await import(main);
