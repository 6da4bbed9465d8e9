// Reads `.env` files as wrangler does (its `loadDotEnv`), with wrangler's parser but without loading wrangler.
// A later file overrides an earlier one, and references such as `$NAME` are expanded after the files are merged.
// No message contains a value.

import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { caseInsensitiveEnv, parseAndExpandDotEnv } from "@cloudflare/workers-utils/local-env";
import { shown } from "../../package/locations.node.ts";

export type Variables = Readonly<Record<string, string>>;

/** A comment with each kind of quote. Between two files, it keeps an unclosed quote from reaching into the second. */
const BETWEEN_FILES = "\n#'\"`.\n";

/** The files whose encoding has been reported. A command reads each of its few files several times. */
const reported = new Set<string>();

/** The names of wrangler's `.env` files for `--env`. A later one overrides an earlier one. */
export const dotenvFiles = (environment?: string): string[] =>
  [".env", ...(environment ? [`.env.${environment}`] : [])].flatMap((name) => [name, `${name}.local`]);

/** Reads the variables in these `.env` files. With `names`, it reads only those, and the process's own values win. */
export function readDotenv(folder: string, files: readonly string[], names?: readonly string[]): Variables {
  const text = files.map((name) => textOf(resolve(folder, name))).join(BETWEEN_FILES);
  if (names === undefined) return parseAndExpandDotEnv(text, {});
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = process.env[name] || (valueIn(text, name) ?? process.env[name]);
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

/** The value that `text` gives a variable. It overrides an empty one of the process, as in wrangler. */
function valueIn(text: string, name: string): string | undefined {
  const found = parseAndExpandDotEnv(text, { ...process.env, [name]: undefined });
  return (process.platform === "win32" ? Object.assign(caseInsensitiveEnv(), found) : found)[name];
}

/** A file's text. Empty if wrangler ignores the file, because it is missing, unreadable or not UTF-8. */
function textOf(file: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch {
    return "";
  }
  if (isUtf8(bytes) && !bytes.includes(0)) return new TextDecoder().decode(bytes);
  if (!reported.has(file)) process.stderr.write(`warning: wrangler ignores ${shown(file)}: save it as UTF-8\n`);
  reported.add(file);
  return "";
}
