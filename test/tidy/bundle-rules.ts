// Rules for the deployed script. It is small, and its start evaluates only what a client's request needs, because each
// new isolate parses and evaluates it before it responds. It does not contain the address database, which only the
// local run needs (Cloudflare places clients itself).

import { gzipSync } from "node:zlib";
import { importsOf, packageOf, type Rule, resolveImport, type SourceFile } from "./source-tree.ts";

/**
 * Compressed bytes of script and modules together. Each isolate parses the script before it serves its first request.
 * The budget is the project's own, and catches a large library that was bundled by accident. Shortened names would save
 * 64 KiB, but make the stack traces in a deployment's log unreadable.
 */
export const BUDGET_BYTES = 768 * 1024;

/** The marker before the metadata of every MaxMind database (MaxMind DB file format, version 2.0). */
const DATABASE_MARKER = Buffer.concat([Buffer.from([0xab, 0xcd, 0xef]), Buffer.from("MaxMind.com")]);

export interface BundledFile {
  readonly name: string;
  readonly content: Buffer;
}

/** The number of bytes of the files if each is compressed separately. */
const compressedBytes = (files: readonly BundledFile[]): number =>
  files.reduce((sum, { content }) => sum + gzipSync(content).byteLength, 0);

export function bundleErrors(files: readonly BundledFile[]): string[] {
  const errors = files.flatMap(({ name, content }) =>
    name.endsWith(".mmdb") || content.includes(DATABASE_MARKER) ? [`${name} is a database of addresses`] : [],
  );
  if (files.length === 0) errors.push("nothing was built");
  for (const { name, content } of files) {
    // V8 stores a script with one such character in two bytes each.
    if (name.endsWith(".js") && content.some((byte) => byte > 0x7f))
      errors.push(`${name} has a character outside ASCII`);
  }
  const size = compressedBytes(files);
  if (size > BUDGET_BYTES) errors.push(`the script takes ${size} bytes compressed, over ${BUDGET_BYTES}`);
  return errors;
}

const ENTRY = "edge/worker.ts";
/** Schemas are slow to build, and only the control plane and versions of the configuration need some. */
const LOADED_LATER = new Set(["zod", "hono"]);

/** The imports that are evaluated together with the file: neither types nor `import()`. */
const evaluatedWith = ({ path, text }: SourceFile): string[] =>
  importsOf({
    path,
    text: text.replaceAll(/^(?:import|export) type\b[^;]*;/gm, "").replaceAll(/\bimport\(/g, "load("),
  });

/** Finds packages that the script's start evaluates too early, with the imports that lead there. */
export const startErrors: Rule = (files) => {
  const texts = new Map(files.map((file) => [file.path, file]));
  const importers = new Map<string, string>([[ENTRY, ""]]);
  const wayTo = (path: string): string => (path === "" ? "" : `${wayTo(importers.get(path) ?? "")}${path} -> `);
  const errors: string[] = [];
  // The map grows while it is read.
  for (const path of importers.keys()) {
    const file = texts.get(path);
    for (const specifier of file === undefined ? [] : evaluatedWith(file)) {
      if (LOADED_LATER.has(packageOf(specifier))) errors.push(`${wayTo(path)}${specifier}`);
      const target = specifier.startsWith(".") ? resolveImport(path, specifier) : "";
      if (target !== "" && !importers.has(target)) importers.set(target, path);
    }
  }
  return errors;
};
