// Provides the two secrets that Meridian needs under `wrangler dev`. If wrangler is started directly, the build writes
// them to `.dev.vars`. But wrangler reads no `.env` while that file exists. So `meridian wrangler dev` passes the
// secrets in other ways, and both it and `up` ignore a `.dev.vars` that has nothing else.

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { DEFAULT_STATE_FOLDER, StateFolder } from "../state/state-folder.node.ts";

/**
 * The first line of a `.dev.vars` that Meridian has written. It must not change, because it identifies the files of
 * earlier releases.
 */
const HEADING = "# Secrets of `npx meridian wrangler dev`, made from .meridian/ at its first start.";

export type DevSecrets = Readonly<Record<"CLUSTER_KEY" | "API_TOKENS", string>>;

/** Returns this installation's secrets, so that one admin token works for the local run and for `wrangler dev`. */
export async function devSecrets(notice: (text: string) => void): Promise<DevSecrets> {
  const folder = new StateFolder(DEFAULT_STATE_FOLDER, notice);
  await folder.prepare();
  return { CLUSTER_KEY: await folder.clusterKey(), API_TOKENS: JSON.stringify([await folder.adminRecord()]) };
}

/** Writes the folder's `.dev.vars`, unless it has one. */
export async function writeDevVars(folder: string, { CLUSTER_KEY, API_TOKENS }: DevSecrets): Promise<void> {
  const text = `${HEADING} To renew them, delete this file.\nCLUSTER_KEY="${CLUSTER_KEY}"\nAPI_TOKENS='${API_TOKENS}'\n`;
  try {
    await writeFile(join(folder, ".dev.vars"), text, { mode: 0o600, flag: "wx" });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
}

/** Whether the folder has a `.dev.vars` that Meridian has written, and to which the user has added nothing. */
export function hasOnlyOwnSecrets(folder: string): boolean {
  const file = join(folder, ".dev.vars");
  const [first, ...others] = existsSync(file) ? readTextLeniently(file).trim().split(/\r?\n/) : [];
  return first?.startsWith(HEADING) === true && others.every((line) => /^(?:CLUSTER_KEY|API_TOKENS)=/.test(line));
}
