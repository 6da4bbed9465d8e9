// The licence notices of the packages whose code the build copies into the dashboard and the prebuilt scripts. Their
// licences demand that a notice accompanies each copy, and the bundler keeps none of their licence files.

import { readdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Plugin } from "esbuild";

/** The start of a path, up to the folder of the innermost package. */
const PACKAGE_FOLDER = /^(?:.*[\\/])?node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
const NOTICE_FILE = /^(?:licen[cs]e|copying|notice)\b/i;
const INTRODUCTION = "The dashboard and the scripts in prebuilt/ contain code from these packages.";

export class LicenceNotices {
  readonly #root: string;
  readonly #folders = new Set<string>();

  /** `root` is the folder of the package that is built. It may itself lie in a `node_modules`. */
  constructor(root: string) {
    this.#root = root;
  }

  /** Records each package that a build reads, and changes nothing in its output. */
  readonly plugin: Plugin = {
    name: "licence-notices",
    setup: ({ onLoad }) =>
      onLoad({ filter: /node_modules/, namespace: "file" }, ({ path }) => {
        const [folder] = PACKAGE_FOLDER.exec(relative(this.#root, path)) ?? [];
        if (folder !== undefined) this.#folders.add(resolve(this.#root, folder));
        return undefined;
      }),
  };

  /** The notices of all recorded packages. Throws if one has no licence file. */
  text(): string {
    return `${[INTRODUCTION, ...[...this.#folders].map(noticeOf).sort()].join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
  }
}

function noticeOf(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), "utf8").trim();
  const { name, version } = JSON.parse(read("package.json")) as { readonly name: string; readonly version: string };
  const files = readdirSync(folder).filter((file) => NOTICE_FILE.test(file));
  if (files.length === 0) throw new Error(`${name} is bundled, but ${folder} has no licence file to ship with it`);
  return [`${name} ${version}`, ...files.sort().map(read)].join("\n\n");
}
