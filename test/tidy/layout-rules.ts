// Layout rules: the fixed top level, and meaningful names.

import type { SourceFile } from "./source-tree.ts";

/** The whole top level; dotfiles may be added. */
const TOP_LEVEL = new Set([
  "edge",
  "origin",
  "control-plane",
  "config",
  "test",
  "docs",
  "wrangler.toml",
  "package.json",
  "package-lock.json",
  "tsconfig.json",
  "README.md",
  "LICENSE",
]);

export const topLevel = (paths: readonly string[]): string[] =>
  [...new Set(paths.map((path) => path.split("/")[0] as string))]
    .filter((name) => !TOP_LEVEL.has(name) && !name.startsWith("."))
    .map((name) => `${name} does not belong at the top level`);

/** Names that say nothing about the content. */
const NAMELESS = new Set([
  "util",
  "utils",
  "helper",
  "helpers",
  "shared",
  "common",
  "lib",
  "libs",
  "type",
  "types",
  "misc",
]);
const SUFFIXES = /\.(?:(?:web|worker|node|browser|test|worker\.test|generated|config|d)\.)?(?:tsx?|mjs|css|html|json)$/;

export const names = (paths: readonly string[]): string[] =>
  paths
    .filter((path) => /^(?:edge|origin|control-plane|config|test)\//.test(path))
    .flatMap((path) => {
      const parts = path.split("/").map((part) => part.replace(SUFFIXES, ""));
      const nameless = parts.find((part) => NAMELESS.has(part));
      if (nameless !== undefined) return [`${path}: "${nameless}" says nothing of what is in it`];
      if (parts.at(-1) === "index" && /\.tsx?$/.test(path)) return [`${path}: name it for what it is`];
      if (/\.tsx?$/.test(path) && !/^[a-z0-9]+(?:-[a-z0-9]+)*$/.test(parts.at(-1) as string)) {
        return [`${path} is not in kebab-case`];
      }
      return [];
    });

const ENTRIES = new Set(["config/schema.ts", "edge/worker.ts", "edge/local.worker.ts"]);

/** A barrel only re-exports other files and hides which module uses which. Public entries are exceptions. */
export const barrels = (files: readonly SourceFile[]): string[] =>
  files
    .filter(({ path }) => path.endsWith(".ts") && !ENTRIES.has(path))
    .filter(({ text }) => {
      const statements = text
        .replace(/\/\*[\s\S]*?\*\//g, "")
        .replace(/^\s*\/\/.*$/gm, "")
        .split(";");
      const code = statements.map((statement) => statement.trim()).filter((statement) => statement !== "");
      return code.length > 0 && code.every((statement) => /^export\b[^=]*\bfrom\s*["']/.test(statement));
    })
    .map(({ path }) => `${path} only hands on what other files export`);
