// Loads a configuration, and notes the files that it is made from, including imports that do not exist.
// **Decided: a reload runs it in a new process.** Node never forgets a module that it has imported, and a configuration
// that hangs or exits must not take the front door with it.

import { fork } from "node:child_process";
import { type ResolveHookSync, registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Config, ConfigInput } from "../../../config/schema/schema.ts";
import { secretNames } from "../../../config/schema/secrets.ts";
import { isOwnSource } from "../../package/import-configuration.node.ts";
import { COMPILE_CACHE, moduleFile } from "../../package/locations.node.ts";
import { loadConfiguration, noticesOf, type Unusable } from "../prepare/configuration.node.ts";
import { type Stamps, stamp, WatchedFiles } from "./stamps.node.ts";

/** How long a configuration may take to load on a busy machine. */
export const LOAD_MILLIS = 120_000;
/** How often a slow load checks whether the file was saved again, perhaps to fix an endless loop. */
const OUTDATED_MILLIS = 2_000;
/** The path prefix of Meridian's own modules that a configuration imports. They are not watched. */
const SCHEMA = moduleFile("config/schema");
/** The environment before any configuration has changed it, for example by loading `.env`. */
export const ENVIRONMENT: NodeJS.ProcessEnv = { ...process.env };

/** A valid configuration, with its warnings and the values of its secrets. */
export interface UsableSource {
  readonly kind: "loaded";
  readonly config: Config;
  readonly input: ConfigInput;
  readonly notices: readonly string[];
  readonly secrets: Readonly<Record<string, string | undefined>>;
}

export type ConfigSource = (UsableSource | Unusable) & { readonly stamps: Stamps };

/**
 * Loads the configuration at this absolute path in this process. That works only once, because Node caches modules.
 * Never rejects.
 */
export async function loadSource(file: string): Promise<ConfigSource> {
  const stamps: Stamps = new Map();
  stamp(stamps, file);
  const hooks = registerHooks({ resolve: stamping(stamps, pathToFileURL(file).href) });
  const loaded = await loadConfiguration(file).finally(() => hooks.deregister());
  if (loaded.kind === "unusable") return { ...loaded, stamps };
  const { config, input } = loaded;
  const secrets = Object.fromEntries(secretNames(config).map((name) => [name, process.env[name]]));
  return { kind: "loaded", config, input, notices: noticesOf(loaded), secrets, stamps };
}

function stamping(stamps: Stamps, entry: string): ResolveHookSync {
  const pathOf = (url = ""): string => (url.startsWith("file:") ? fileURLToPath(url) : "");
  const note = (file: string): void => void (isOwnSource(file) && !file.startsWith(SCHEMA) && stamp(stamps, file));
  return (specifier, context, next) => {
    if (specifier !== entry && !stamps.has(pathOf(context.parentURL))) return next(specifier, context);
    try {
      const found = next(specifier, context);
      note(pathOf(found.url));
      return found;
    } catch (error) {
      if (/^[./]/.test(specifier)) note(pathOf(new URL(specifier, context.parentURL).href));
      throw error;
    }
  };
}

/**
 * Loads the file in a new process. If that process fails, the result keeps the watched files of `before`. Undefined if
 * another save has cancelled the load. Never rejects.
 */
export function loadSourceAgain(file: string, before: Stamps): Promise<ConfigSource | undefined> {
  const child = fork(moduleFile("control-plane/local/sources/load-main.node.ts"), [file], {
    env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...ENVIRONMENT },
    serialization: "advanced",
    // The child's output goes to standard error, so that the output of `--json` stays JSON.
    stdio: ["ignore", 2, 2, "ipc"],
    timeout: LOAD_MILLIS,
    killSignal: "SIGKILL",
  });
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  const watched = new WatchedFiles(new Map(before));
  return new Promise((resolve) => {
    const looking = setInterval(() => {
      if (watched.look().length === 0) return;
      resolve(undefined);
      kill();
    }, OUTDATED_MILLIS);
    const fail = (why: string): void => resolve({ kind: "unusable", lines: [`${file} ${why}`], stamps: before });
    child.once("message", (source) => resolve(source as ConfigSource));
    child.on("error", ({ message }) => fail(`cannot be read: ${message}`));
    child.once("close", (code) => {
      clearInterval(looking);
      process.off("exit", kill);
      fail(child.killed ? "did not finish loading" : `ended its process with code ${code}`);
    });
  });
}
