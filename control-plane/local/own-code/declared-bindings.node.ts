// Finds the files that give a team's own code its variables, secrets and bindings, and has wrangler read them:
// Meridian's wrangler file, and `.dev.vars` or `.env` beside it. Without any of them, wrangler is not loaded. No
// message contains a variable's value.

import { fork } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { moduleFile, PROJECT, shown } from "../../package/locations.node.ts";
import { WRANGLER_NAMES, whyWranglerMisreads, wranglerFile } from "../../package/wrangler-file.node.ts";
import { hasOnlyOwnSecrets } from "../prepare/dev-vars.node.ts";
import { ENVIRONMENT, LOAD_MILLIS } from "../sources/config-source.node.ts";
import { type Stamps, stamp } from "../sources/stamps.node.ts";
import type { DeclaredBindings } from "./given-bindings.ts";

export interface ReadBindings extends DeclaredBindings {
  /** Each candidate file's size and modification time before it was read, including files that do not exist. */
  readonly stamps: Stamps;
  /** The error message, if the bindings could not be read. */
  readonly error?: string;
  /** A notice about a file that was ignored, although the user may expect it to be read. */
  readonly unread?: string | undefined;
}

/** The bindings of a project without own code. */
export const NO_BINDINGS: ReadBindings = { variables: {}, required: [], types: {}, flags: [], stamps: new Map() };

const SECRET_FILES = [".dev.vars", ".env", ".env.local"];

/** Reads the bindings for the code in `ownFile`. Returns `before` if no file has changed since. Never rejects. */
export async function readBindings(ownFile: string, before: ReadBindings): Promise<ReadBindings> {
  const stamps: Stamps = new Map();
  const present = (folder: string, names: readonly string[]): string[] =>
    names.map((name) => join(folder, name)).filter((file) => stamp(stamps, file));
  // A configuration outside the project's folder may have its own wrangler files beside it.
  const beside = dirname(ownFile);
  const isApart =
    beside !== dirname(PROJECT.configuration) && present(beside, [...WRANGLER_NAMES, ...SECRET_FILES]).length > 0;
  const project = isApart ? beside : PROJECT.folder;
  const [anyWranglerFile] = present(project, WRANGLER_NAMES);
  const file = wranglerFile(project);
  const hasFile = stamp(stamps, file);
  const folder = hasFile ? dirname(file) : project;
  const files = [...(hasFile ? [file] : []), ...present(folder, SECRET_FILES)];
  if (JSON.stringify([...stamps]) === JSON.stringify([...before.stamps])) return before;

  let unread: string | undefined;
  if (!hasFile && anyWranglerFile !== undefined)
    unread = `${shown(anyWranglerFile)} does not deploy Meridian, so your code gets nothing from it. npx meridian deploy --dry-run writes ${shown(file)}`;
  if (folder !== project && anyWranglerFile === undefined && existsSync(join(project, ".dev.vars")))
    unread = `your code gets nothing from ${shown(join(project, ".dev.vars"))}: wrangler looks for it beside ${shown(file)}`;
  // wrangler reads no `.env` if there is a `.dev.vars`. A `.dev.vars` with only Meridian's secrets is exempt.
  const last = hasOnlyOwnSecrets(folder) ? -1 : files.indexOf(join(folder, ".dev.vars"));
  const [used, [hidden]] = last < 0 ? [files, []] : [files.slice(0, last + 1), files.slice(last + 1)];
  if (hidden !== undefined) unread = `your code gets nothing from ${shown(hidden)}, because .dev.vars takes its place`;
  const nothing = { ...NO_BINDINGS, stamps, unread };
  if (files.length === 0) return nothing;
  const [misread] = used.flatMap((each) => whyWranglerMisreads(each) ?? []);
  const declared = misread === undefined ? await queryWrangler(hasFile ? file : "", folder) : undefined;
  if (typeof declared === "object") return { ...nothing, ...declared };
  const place = declared ?? shown(files[0] as string);
  return { ...nothing, error: misread ?? `wrangler cannot read ${place} (npx meridian deploy --dry-run says why)` };
}

/**
 * Has wrangler read the files in a child process. Returns the bindings, a string that locates an error in wrangler's
 * file, or undefined if the process fails.
 */
function queryWrangler(file: string, folder: string): Promise<DeclaredBindings | string | undefined> {
  const child = fork(moduleFile("control-plane/deploy/wrangler/bindings-main.node.ts"), [file, folder], {
    env: { ...ENVIRONMENT, WRANGLER_WRITE_LOGS: "false" },
    // The output is discarded, because an error message may quote a secret.
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    timeout: LOAD_MILLIS,
    killSignal: "SIGKILL",
  });
  return new Promise((resolve) => {
    child.once("message", (declared) => resolve(declared as DeclaredBindings | string));
    for (const event of ["error", "close"]) child.on(event, () => resolve(undefined));
  });
}
