// Finds a project's trial in an account, and deletes it. Invariant: a Worker is deleted only if the account shows the
// trial's mark on it. The project remembers the name under which it has deployed, because `init` or an edit may rename
// its own Worker while a trial is public.

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import type { PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { TRIAL_BINDING } from "../../../config/deployment/trial.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { makeStateFolder, PROJECT } from "../../package/locations.node.ts";
import { workerName } from "../../package/wrangler-file.node.ts";
import type { Account } from "../account/account.node.ts";
import { describeUnread, liveWorker } from "../account/live-worker.node.ts";
import { trialNames } from "./workers.ts";

/** The Workers that have a trial's names. */
export interface Inventory {
  /** The name from which a new trial's names are made. */
  readonly project: string;
  /** The file that remembers the name. Each account and environment has its own. */
  readonly recordFile: string;
  /** Those that a trial has made. A site comes before its control Worker. */
  readonly own: readonly string[];
  readonly foreign: readonly string[];
}

const recordOf = ({ id }: Account, { environment = "" }: PlatformSettings): string =>
  join(PROJECT.state, encodeURIComponent(`trial-${id}-${environment}`));

/** Notes that the project has a trial under this name. */
export function rememberTrial({ project, recordFile }: Inventory): void {
  makeStateFolder();
  writeFileSync(recordFile, project);
}

/** The Workers with today's names and with the remembered ones, or the lines that say why they are unknown. */
export async function findTrial(account: Account, settings: PlatformSettings): Promise<Inventory | readonly string[]> {
  const project = settings.name ?? workerName(PROJECT.folder);
  const recordFile = recordOf(account, settings);
  const record = existsSync(recordFile) ? readTextLeniently(recordFile).trim() : "";
  const projects = /^[\w-]+$/.test(record) ? [record, project] : [project];
  const [own, foreign]: [string[], string[]] = [[], []];
  for (const name of new Set(projects.flatMap((one) => Object.values(trialNames(one))))) {
    const live = await liveWorker(account, name);
    if (live.kind === "failed") return describeUnread(live, { name });
    const { code, bindings } = live.value;
    if (code !== "none") (bindings.includes(TRIAL_BINDING) ? own : foreign).push(name);
  }
  return { project, recordFile, own, foreign };
}

/** Deletes a trial's Workers, with their objects and secrets. Returns those that remain, each with the cause. */
export async function deleteTrial(
  account: Account,
  { own, recordFile }: Inventory,
): Promise<ReadonlyMap<string, string>> {
  const remaining = new Map<string, string>();
  await account.renew?.();
  for (const name of own) {
    // The two are bound to each other, which needs `force`.
    const path = `/accounts/${account.id}/workers/services/${name}?force=true`;
    const answer = await account.call(path, z.unknown(), "DELETE");
    if (answer.kind === "failed") remaining.set(name, `Cloudflare did not delete ${name}: ${answer.detail}.`);
  }
  if (remaining.size === 0) rmSync(recordFile, { force: true });
  return remaining;
}
