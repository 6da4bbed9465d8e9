// Reads and validates a configuration file (TypeScript, which Node runs directly). Errors are returned as lines that
// name the field, or the line of the file; nothing starts with an invalid configuration. **Decided: commands load it
// only when they need it.** Otherwise a typo in it would stop `meridian purge`, which does not.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Config, ConfigInput } from "../../../../config/schema/schema.ts";
import { validate } from "../../../../config/schema/validate.ts";
import { importConfiguration } from "../../package/import-configuration.node.ts";
import { moduleFile, PROJECT } from "../../package/locations.node.ts";

/** The configuration used without `--config`. */
export const DEFAULT_CONFIG: string = PROJECT.configuration;

/** That of the example shop. */
export const EXAMPLE_CONFIG: string = moduleFile("config/example.config.ts");

/** The project's configuration file, or the example's until there is one. */
export const ownOrExample = (): string => (existsSync(DEFAULT_CONFIG) ? DEFAULT_CONFIG : EXAMPLE_CONFIG);

export type LoadedConfig =
  /** `input` is the configuration as written, without defaults. */
  | { readonly kind: "loaded"; readonly config: Config; readonly input: ConfigInput }
  | { readonly kind: "unusable"; readonly lines: readonly string[] };

/** Loads the file at `path`, which exports its configuration by default. Never rejects. */
export async function loadConfiguration(path: string): Promise<LoadedConfig> {
  const file = resolve(path);
  let module: { readonly default?: unknown };
  try {
    module = await importConfiguration(file);
  } catch (error) {
    return unusable(whyUnreadable(file, error as Error));
  }
  if (module.default === undefined)
    return unusable(`${file} has no default export: add export default defineConfig({ ... })`);
  const result = validate(module.default);
  if (result.kind === "valid") return { kind: "loaded", config: result.config, input: module.default as ConfigInput };
  return unusable(
    `${file} is not a valid configuration:`,
    ...result.errors.map(({ path, detail }) => `  ${path}: ${detail}`),
  );
}

/** One line for an error of the import, with the line in the file, which Node names in the stack only. */
function whyUnreadable(file: string, { message, stack = "" }: Error): string {
  if (!existsSync(file)) return `There is no file ${file}`;
  // The stack has the file's path or its URL, in which a space is written as %20.
  const [, after = ""] = stack.replaceAll(pathToFileURL(file).href, file).split(file);
  const [, line] = /^:(\d+)/.exec(after) ?? [];
  return `${file}${line === undefined ? "" : `:${line}`} cannot be read: ${message}`;
}

const unusable = (...lines: readonly string[]): LoadedConfig => ({ kind: "unusable", lines });
