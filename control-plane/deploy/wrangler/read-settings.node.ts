// Reads wrangler.toml with wrangler's own reader, so inheritance and defaults are wrangler's. Its warnings are left to
// wrangler itself, which would print them a second time. The reader comes from wrangler's package of utilities, which
// loads much faster than wrangler.

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { convertConfigToBindings, readConfig } from "@cloudflare/workers-utils/config";
import { type BuildSettings, fileOf, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { PROJECT, shown } from "../../package/locations.node.ts";
import { whyWranglerMisreads, wranglerFile } from "../../package/wrangler-file.node.ts";
import { selectionFor } from "./wrangler-variables.node.ts";

/**
 * The settings that `wrangler deploy` would use, with `option` as its `--env`. Throws if the file is invalid, or lacks
 * that environment. An unknown `CLOUDFLARE_ENV` may be meant for another Worker, so the main environment is returned.
 * `doctor` then still runs, and `deploy` refuses through `whyNotSelected`.
 */
export function selectedSettings(option: string | undefined): PlatformSettings {
  const { named: byVariable, variables } = selectionFor(option);
  const isDefined = (name: string): boolean => readSettings(undefined).definedEnvironments?.includes(name) === true;
  const environment = option ?? (byVariable !== undefined && isDefined(byVariable) ? byVariable : "");
  const settings = readSettings(environment || undefined);
  // Cloudflare's own CI names the Worker by this variable.
  const { WRANGLER_CI_OVERRIDE_NAME: name } = variables;
  const renamed = name !== undefined && { name, nameVariable: "WRANGLER_CI_OVERRIDE_NAME" };
  return { ...settings, ...renamed, namedEnvironment: byVariable, file: shown(wranglerFile()) };
}

/** The refusal of `command` if `CLOUDFLARE_ENV` names an environment that the file lacks. */
export function whyNotSelected(
  settings: PlatformSettings,
  option: string | undefined,
  command: string,
): string | undefined {
  const { environment, namedEnvironment: named } = settings;
  if (option !== undefined || environment === named) return undefined;
  return (
    `CLOUDFLARE_ENV selects ${named}, in this shell or in .env, but ${fileOf(settings)} has no [env.${named}].\n` +
    `For the main environment:  npx meridian ${command} --env=""`
  );
}

/** The settings of an environment, with those of the others. The file may be missing. Throws if it is invalid. */
export function readSettings(environment: string | undefined, config: string = wranglerFile()): PlatformSettings {
  const hasOwnWorker = existsSync(join(dirname(PROJECT.configuration), "meridian.worker.ts"));
  if (!existsSync(config)) return { hasOwnWorker };
  const misread = whyWranglerMisreads(config);
  if (misread !== undefined) throw new Error(misread);
  // An empty name is the main environment, whatever CLOUDFLARE_ENV says.
  const read = (env: string | undefined) => {
    const { workers_dev, ...rest } = readConfig({ config, env: env ?? "" }, { hideWarnings: true, logger: console });
    // As a table, the setting also has a switch for mail. Only its `url` leads visitors to the Worker.
    return { ...rest, workers_dev: typeof workers_dev === "object" ? workers_dev.url : workers_dev, environment: env };
  };
  const own = withPlaceOfError(config, () => read(environment));
  const names = [undefined, ...(own.definedEnvironments ?? [])];
  const others = names
    .filter((name) => name !== environment)
    .flatMap((name) => {
      try {
        return [read(name)];
      } catch {
        // An invalid environment must not prevent the deployment of another.
        return [];
      }
    });
  const bound = Object.keys({ ...own.vars, ...convertConfigToBindings(own, { usePreviewIds: true }) });
  return {
    ...own,
    others,
    bound,
    ownBuild: buildSettings(
      own,
      dirname(config),
      [own, ...others].some(({ vars }) => "NODE_ENV" in vars),
    ),
    hasOwnWorker,
  };
}

/** A mistake in wrangler's file. `place` is the file and, if known, the line. `place` never quotes a value. */
export class InvalidSettings extends Error {
  readonly place: string;

  constructor(place: string, detail: string) {
    super(`${place}: ${detail}`);
    this.place = place;
  }
}

/**
 * Calls `read`, and adds the file and line to its error. wrangler gives a syntax error's line outside its message.
 */
function withPlaceOfError<Read>(file: string, read: () => Read): Read {
  try {
    return read();
  } catch (error) {
    const { message, location } = error as Error & { readonly location?: { readonly line?: number } };
    const line = location?.line ?? lineOfSetting(file, message);
    throw new InvalidSettings(line === undefined ? shown(file) : `${shown(file)}:${line}`, message);
  }
}

/** The only line that has the setting of a message such as `- Expected "name" to be of type string`. */
function lineOfSetting(file: string, message: string): number | undefined {
  const name = /^ *- (?:Expected |The field )?"(?:[^"\n]*\.)?(\w+)"(?! environment)/m.exec(message)?.[1];
  if (name === undefined) return undefined;
  const setting = new RegExp(`^[^#]*\\b${name}"?\\s*[=:]`);
  const lines = readTextLeniently(file).split("\n");
  const numbers = lines.flatMap((text, index) => (setting.test(text) ? [index + 1] : []));
  return numbers.length === 1 ? numbers[0] : undefined;
}

/** The settings that change how own code is bundled, as a variable `NODE_ENV` does. Undefined if all have their defaults. */
function buildSettings(
  read: ReturnType<typeof readConfig>,
  folder: string,
  setsNodeEnv: boolean,
): BuildSettings | undefined {
  const { rules, alias, define, jsx_factory: jsxFactory, jsx_fragment: jsxFragment } = read;
  // wrangler gives this path from the current folder, which need not be that of its file.
  const tsconfig = read.tsconfig && resolve(read.tsconfig);
  const keepNames = read.keep_names === false && { keepNames: false };
  const isUsualJsx = jsxFactory === "React.createElement" && jsxFragment === "React.Fragment";
  const isUsual =
    isUsualJsx &&
    !tsconfig &&
    !setsNodeEnv &&
    Object.keys({ ...rules, ...alias, ...define, ...keepNames }).length === 0;
  return isUsual
    ? undefined
    : { folder, rules, alias, define, tsconfig, jsxFactory, jsxFragment, setsNodeEnv, ...keepNames };
}
