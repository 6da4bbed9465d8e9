// Finds the secrets that a team's own code reads from `.dev.vars` and `.env` files. No deployment uploads those files,
// so the code would get `undefined`, and might accept "undefined" as a password. The files of every environment count,
// because all environments run the same code. Only names are returned, never values.

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BuildSettings, PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { ownWorkerOf } from "../../local/bundle/bundle.node.ts";
import { buildOwnCode, minified } from "../../local/bundle/own-build.node.ts";
import { PROJECT, shown } from "../../package/locations.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import { dotenvFiles, readDotenv } from "../wrangler/dotenv.node.ts";
import type { LocalSecret } from "./missing-secrets.ts";

/**
 * The secrets that the code in `ownFile` reads from local files, unless this environment has them as variables or
 * bindings.
 */
export async function localSecrets(
  settings: PlatformSettings,
  ownFile: string = ownWorkerOf(PROJECT.configuration),
  folders: readonly string[] = [dirname(wranglerFile()), PROJECT.folder],
): Promise<LocalSecret[]> {
  const mentioned = await mentionedNames(ownFile, settings.ownBuild);
  const environments = [settings, ...(settings.others ?? [])].map(({ environment }) => environment);
  const names = environments.flatMap((name) => [name ? `.dev.vars.${name}` : ".dev.vars", ...dotenvFiles(name)]);
  const files = new Set(folders.flatMap((folder) => names.map((name) => join(folder, name))).filter(existsSync));
  const found = [...files].flatMap((file) =>
    Object.keys(readDotenv(dirname(file), [file])).map((name) => ({ name, file: shown(file) })),
  );
  return found
    .filter(({ name }) => mentioned.has(name) && !settings.bound?.includes(name))
    .filter(({ name }, index, all) => all.findIndex((other) => other.name === name) === index);
}

/**
 * Matches a name in minified code: `.NAME`, `"NAME"` or `{NAME:local}`. The minifier turns `{ NAME }` into the last
 * form.
 */
const MENTION = /(?<!\.)\.([\w$]+)|(?<=["'`])([\w$.-]+)(?=["'`])|[{,]([\w$]+):/g;

/**
 * The names by which `ownFile` and its imports may read a variable; none if there is no such file, or it does not build.
 * Meridian's code, comments, types and unused code do not count. The code is searched and not run. `env` can be passed
 * on under any name, so every property and every whole string counts. A name that the code computes is not found.
 */
async function mentionedNames(ownFile: string, settings?: BuildSettings): Promise<ReadonlySet<string>> {
  // A build error is ignored here. The build of the whole script reports it, and stops the deployment.
  const code = existsSync(ownFile)
    ? await buildOwnCode(ownFile, { ...settings, keepNames: false }).then(minified, () => "")
    : "";
  return new Set([...code.matchAll(MENTION)].map(([, one, two, three]) => one ?? two ?? three ?? ""));
}
