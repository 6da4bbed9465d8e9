// Where Meridian's own files are (the package), and where the user's are (the project). In a clone both are the same
// folder, and the code is TypeScript. Installed, the package is under node_modules and is never written to; its code is
// JavaScript in dist/package/, and all its other files have the paths that they have in a clone.

import { existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { parseJson } from "../../config/runtime/parse-json.ts";
import { readTextLeniently } from "../input/read-text.node.ts";

/** Whether this code is the package's JavaScript. */
export const IS_COMPILED: boolean = import.meta.url.endsWith(".js");

const CODE = fileURLToPath(new URL("../../", import.meta.url));
const PACKAGE = resolve(CODE, IS_COMPILED ? "../.." : ".");
const CONFIGURATION = "meridian.config.ts";

/** A folder's configuration: the module, or else JSON. */
const configurationIn = (folder: string): string | undefined =>
  [CONFIGURATION, "meridian.config.json"].map((name) => join(folder, name)).find(existsSync);

/** A file of the package that is not compiled, by its path in a clone. */
export const packageFile = (path: string): string => join(PACKAGE, path);

/** A module of the package, by the path of its source. */
export const moduleFile = (source: string): string => join(CODE, IS_COMPILED ? source.replace(/\.ts$/, ".js") : source);

/** The dashboard as the package's build writes it. */
export const BUILT_DASHBOARD: string = packageFile("dist/package/dashboard.html");

/** `folder` and all folders above it, nearest first. */
export const upwardFrom = (folder: string): string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...upwardFrom(dirname(folder))];

/**
 * The package's path in node_modules, before links are resolved. pnpm installs a link, and so does npm for a local
 * folder.
 */
const installedAt = upwardFrom(process.cwd())
  .map((folder) => join(folder, "node_modules", "meridian"))
  .find((path) => existsSync(path) && realpathSync(path) === PACKAGE);

/** Whether the project is a clone of Meridian's repository. */
export const IS_CLONE: boolean = !IS_COMPILED && installedAt === undefined;

/**
 * The folder for Node's compile cache. The default is in the system's temporary folder, where other users could plant
 * code. Only a clone has a cache: an installed package is already JavaScript, and is never written to.
 */
export const COMPILE_CACHE: string | undefined = IS_CLONE ? packageFile("node_modules/.cache/meridian") : undefined;

/** The packages that a folder's `package.json` depends on, also for development. */
export function dependenciesOf(folder: string): readonly string[] {
  const file = join(folder, "package.json");
  if (!existsSync(file)) return [];
  const manifest = parseJson(readTextLeniently(file)) as Record<string, object | undefined> | undefined;
  return Object.keys({ ...manifest?.dependencies, ...manifest?.devDependencies });
}

const isProject = (folder: string): boolean =>
  configurationIn(folder) !== undefined || dependenciesOf(folder).includes("meridian");

const folder = IS_CLONE ? PACKAGE : (upwardFrom(process.cwd()).find(isProject) ?? process.cwd());

const configurationFolder = join(folder, IS_CLONE ? "config" : "");

/** The user's files. None of them need exist. */
export const PROJECT = {
  /**
   * The project's folder: the clone, else the nearest folder that has a configuration or depends on Meridian, else the
   * working folder.
   */
  folder,
  configuration: configurationIn(configurationFolder) ?? join(configurationFolder, CONFIGURATION),
  state: join(folder, ".meridian"),
  /** The folder for build output. A site's own `dist` is never written to. */
  output: join(folder, IS_CLONE ? "dist" : ".meridian"),
} as const;

/** A path for a message: from the project's folder, with forward slashes. */
export const shown = (path: string): string => relative(folder, path).replaceAll(sep, "/");

/** The path of the project's configuration file, as messages show it. */
export const CONFIG_NAME: string = shown(PROJECT.configuration);

/** A file of the package, by a path that stays valid after an upgrade. */
export const installedFile = (path: string): string => join(installedAt ?? PACKAGE, path);

/**
 * Rewrites the paths of Meridian's documents in a message, such as `docs/guide/faq.md`, so that they work from the
 * project's folder.
 */
export const withDocumentPaths = (text: string): string =>
  text.replaceAll(/(?<=[\s(])(?:config|control-plane|docs|edge|origin)\/[\w/-]+\.(?:md|json)\b/g, (path) =>
    existsSync(packageFile(path)) ? shown(installedFile(path)) : path,
  );

/** Creates `.meridian/`. It holds secrets, so it gets its own .gitignore, and the project's stays untouched. */
export function makeStateFolder(): void {
  mkdirSync(PROJECT.state, { recursive: true, mode: 0o700 });
  const rules = join(PROJECT.state, ".gitignore");
  if (!existsSync(rules)) writeFileSync(rules, "*\n");
}
