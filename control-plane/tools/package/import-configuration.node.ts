// Imports a configuration file, wherever it is. Node alone would read it as CommonJS in many sites' repositories, find
// no "meridian" outside the project, and refuse the imports without a file extension that bundlers allow.

import { type ResolveHookSync, registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { moduleFile } from "./locations.node.ts";

const ENTRY = pathToFileURL(moduleFile("config/schema.ts")).href;

/** What a configuration that was copied from a clone imports instead of "meridian". */
const IN_A_CLONE = ["./schema.ts", "./schema/schema.ts"];

const find: ResolveHookSync = (specifier, context, next) => {
  if (specifier === "meridian") return next(ENTRY, context);
  try {
    return next(specifier, context);
  } catch (error) {
    if (IN_A_CLONE.includes(specifier)) return next(ENTRY, context);
    if (!specifier.startsWith(".") || !context.parentURL?.endsWith(".ts")) throw error;
    return next(specifier.replace(/(?:\.[jt]s)?$/, ".ts"), context);
  }
};

/** The module at this absolute path. Rejects with Node's error if it cannot be found, parsed or evaluated. */
export async function importConfiguration(file: string): Promise<{ readonly default?: unknown }> {
  const hooks = registerHooks({
    resolve: find,
    load: (url, context, next) =>
      next(url, url.endsWith(".ts") ? { ...context, format: "module-typescript" } : context),
  });
  try {
    return await import(pathToFileURL(file).href);
  } finally {
    hooks.deregister();
  }
}
