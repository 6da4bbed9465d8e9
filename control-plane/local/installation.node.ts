// Reads a local installation: the folder `.meridian`, searched from the working folder upward and then in the project
// itself, with its admin token and the record of the current run. A damaged file is an error that says what to do:
// using another run's address or no token would mislead.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { isTokenText } from "../client/cloudflare-access.ts";
import { bareValue } from "../input/bare-value.ts";
import { readTextLeniently } from "../input/read-text.node.ts";
import { PROJECT, upwardFrom } from "../package/locations.node.ts";
import type { LauncherResponse, RegionStatus } from "./admin.node.ts";
import { beginExperiment, callLauncher } from "./call-launcher.node.ts";
import { describeFileError, type FileError } from "./state/file-errors.ts";
import { checkRun, type RunRecord } from "./state/state-files.ts";

/** The nearest `.meridian` at or above `folder`, else the project's own, which may not exist yet. */
export function findStateFolder(folder: string): string {
  const candidates = upwardFrom(folder).map((current) => join(current, ".meridian"));
  return candidates.find(existsSync) ?? PROJECT.state;
}

/** The admin token of the installation nearest to `folder`; undefined before its first start. */
export const readAdminToken = (folder: string): string | undefined => tokenIn(findStateFolder(folder));

/** The record of the current run, or of one whose launcher was killed; undefined if there is none. */
export const readRun = (folder: string): RunRecord | undefined => runIn(findStateFolder(folder));

function tokenIn(stateFolder: string): string | undefined {
  const file = join(stateFolder, "token");
  const text = readIfThere(file);
  if (text === undefined) return undefined;
  const token = bareValue(text);
  if (isTokenText(token)) return token;
  const error = token === "" ? "is empty" : "contains characters that no token has";
  throw new Error(`${file} ${error}: restart Meridian (npx meridian up), which creates a new one, or give --token`);
}

/** Reads `run.json` in a state folder; undefined if it is missing. */
export function runIn(stateFolder: string): RunRecord | undefined {
  const file = join(stateFolder, "run.json");
  const json = readIfThere(file);
  if (json === undefined) return undefined;
  const found = checkRun(json);
  if (found.kind === "good") return found.value;
  if (found.kind === "refused") throw new Error(`${file}: ${found.detail}, or give the API's address: --api URL`);
  throw new Error(
    `${file} is ${found.kind === "empty" ? "empty" : `damaged (${found.detail})`}. ` +
      "Restart Meridian (npx meridian up), which replaces it, or give the API's address: --api URL",
  );
}

/**
 * Expands `/path` to a URL at the local run's front door, if `api` is that run's control API. Other text is returned
 * unchanged.
 */
export function siteUrl(text: string, api: string, folder: string): string {
  return /^\/(?!\/)/.test(text) ? `${localSite(api, folder) ?? ""}${text}` : text;
}

/** The local run's front door URL; undefined if `api` is not that run's control API. */
export function localSite(api: string, folder: string): string | undefined {
  const run = readRun(folder);
  return run?.control === api ? run.frontDoor : undefined;
}

/** An active local run's record, with functions that call its launcher. */
export interface LocalRun {
  readonly run: RunRecord;
  /** Calls the launcher's endpoint. Rejects with a message for the user. */
  readonly call: (method: "GET" | "POST", path: string) => Promise<LauncherResponse>;
  /** Gives the run the timeouts of a deployment, until the returned function is called. */
  readonly beginExperiment: () => Promise<() => void>;
}

/** The run whose state is in this folder. Throws, with advice, if it is not ready. */
export function localRun(stateFolder: string): LocalRun {
  const run = runIn(stateFolder);
  if (run === undefined) throw new Error("Meridian is not running here: start it with npx meridian up");
  const { admin } = run;
  if (admin === undefined) throw new Error("Meridian is still starting: try again once it is ready");
  const token = tokenIn(stateFolder);
  return {
    run,
    call: (method, path) => callLauncher({ admin, token }, method, path),
    beginExperiment: () => beginExperiment({ admin, token }),
  };
}

/** The status of each local region; undefined if `api` is not this installation's run. */
export async function localRegions(folder: string, api: string): Promise<readonly RegionStatus[] | undefined> {
  try {
    const { run, call } = localRun(findStateFolder(folder));
    return run.control === api ? (await call("GET", "/regions")).regions : undefined;
  } catch {
    // The regions' states are only extra information, so the caller continues without them.
    return undefined;
  }
}

function readIfThere(file: string): string | undefined {
  try {
    return readTextLeniently(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    const words = describeFileError({ ...(error as FileError), path: file });
    throw words === undefined ? error : new Error(words);
  }
}
