// The process in which wrangler reads a project's variables and bindings for the local run (local/own-code/).
// **Decided: it is a process of its own.** wrangler takes over a second to load, and keeps about 200 MB. If wrangler's
// file is invalid, it sends only the file and line: an error's text may quote a value.

import { join } from "node:path";
import { getRegistryPath } from "@cloudflare/workers-utils";
import type { Unstable_Config } from "wrangler";
import type { DeclaredBindings, Emulated } from "../../local/own-code/given-bindings.ts";
import { hasOnlyOwnSecrets } from "../../local/prepare/dev-vars.node.ts";
import { dotenvFiles } from "./dotenv.node.ts";
import { wrangler } from "./library.node.ts";
import { InvalidSettings, readSettings } from "./read-settings.node.ts";

/**
 * Reads the variables and bindings. `file` is empty if there is no wrangler file. `.dev.vars` and `.env` are in
 * `folder`.
 */
function read(file = "", folder = ""): DeclaredBindings {
  const settings = readSettings(undefined, file);
  const { vars = {}, secrets, compatibility_flags: flags = [] } = settings;
  const required = [...(secrets?.required ?? [])];
  const readWith = (list?: { required: string[] }) =>
    wrangler.unstable_getVarsForDev(
      join(folder, "wrangler.toml"),
      hasOnlyOwnSecrets(folder) ? dotenvFiles() : undefined,
      vars as Record<string, string>,
      undefined,
      true,
      list,
    );
  // Reads twice, because `wrangler dev` drops secrets that `secrets.required` lacks. A deployment keeps them, so the
  // local run does too.
  const found = Object.entries({ ...readWith(), ...(secrets && readWith({ required })) });
  const bindings = Object.entries<{ type: string }>(
    wrangler.unstable_convertConfigBindingsToStartWorkerBindings(settings as object) ?? {},
  );
  return {
    variables: Object.fromEntries(found.map(([name, { value }]) => [name, value])),
    required,
    types: Object.fromEntries(bindings.map(([name, { type }]) => [name, type])),
    flags,
    ownBuild: settings.ownBuild,
    emulated: file === "" ? undefined : unlessRefused(() => emulatedBindings(settings as Unstable_Config, folder)),
  };
}

/**
 * Returns undefined if wrangler rejects the bindings. The user's code then still gets its variables, and the local run
 * reports the bindings as missing.
 */
function unlessRefused(make: () => Emulated): Emulated | undefined {
  try {
    return make();
  } catch {
    return undefined;
  }
}

/**
 * Miniflare's options for the bindings that the local run emulates: those that need no account or other program, and do
 * not run in front of the Worker.
 */
const EMULATED = [
  ...["kvNamespaces", "r2Buckets", "d1Databases", "ratelimits", "analyticsEngineDatasets", "durableObjects"],
  ...["serviceBindings", "queueProducers", "queueConsumers", "secretsStoreSecrets"],
];

/** Sets up the emulated bindings as `wrangler dev` does, so that both use the same data. */
function emulatedBindings(settings: Unstable_Config, folder: string): Emulated {
  // Omits settings that are not emulated: a mistake in one would make wrangler reject all bindings.
  const without = { hyperdrive: [], workflows: [], containers: undefined, assets: undefined, site: undefined };
  const { workerOptions } = wrangler.unstable_getMiniflareWorkerOptions({ ...settings, ...without });
  return {
    name: settings.name ?? "worker",
    folder: join(folder, ".wrangler", "state", "v3"),
    registry: getRegistryPath(),
    options: {
      ...Object.fromEntries(EMULATED.map((option) => [option, { ...(Reflect.get(workerOptions, option) as object) }])),
      ...(settings.images?.binding !== undefined && { images: { [settings.images.binding]: {} } }),
    },
    classes: Object.fromEntries(
      wrangler.unstable_getDurableObjectClassNameToUseSQLiteMap(settings.migrations, settings.exports),
    ),
  };
}

function bindingsOrPlace(): DeclaredBindings | string {
  try {
    return read(...process.argv.slice(2));
  } catch (error) {
    if (error instanceof InvalidSettings) return error.place;
    throw error;
  }
}

process.send?.(bindingsOrPlace(), () => process.exit(0));
