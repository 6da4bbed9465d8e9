// Finds a project's trial in an account, and deletes it. Invariant: only a Worker with `TRIAL_BINDING` is deleted. A
// trial under the project's earlier name stays if another folder is known to have deployed it.

import { rmSync } from "node:fs";
import * as z from "zod";
import { environmentOption, type PlatformSettings, sectionOf } from "../../../config/deployment/platform-settings.ts";
import { TRIAL_BINDING } from "../../../config/deployment/trial.ts";
import { PROJECT, shown } from "../../package/locations.node.ts";
import { workerName } from "../../package/wrangler-file.node.ts";
import type { Account } from "../account/account.node.ts";
import { describeUnread, liveWorker } from "../account/live-worker.node.ts";
import { readRecord, recordFileOf, type TrialRecord } from "./record.node.ts";
import { trialNames } from "./workers.ts";

/** The account's Workers whose names are those of this project's trial. */
export interface Inventory {
  /** The project's Worker name, from which a trial's Worker names are derived. */
  readonly project: string;
  /** The file that records the trial's name. Each account and environment has its own. */
  readonly recordFile: string;
  readonly record: TrialRecord | undefined;
  /** The trial's Workers that a command may delete. A site comes before its control Worker. */
  readonly own: readonly string[];
  /** Trial Workers that must not be deleted, because this folder is a copy and they belong to the original project. */
  readonly spared: readonly string[];
  /** The Workers that have a trial's name, but are not trials. */
  readonly foreign: readonly string[];
}

/**
 * Looks up the trial's Workers under the project's present name and its recorded one. Returns error lines if the
 * account cannot be read.
 */
export async function findTrial(
  account: Account,
  settings: PlatformSettings,
  state: string = PROJECT.state,
): Promise<Inventory | readonly string[]> {
  const project = settings.name ?? workerName(PROJECT.folder);
  const recordFile = recordFileOf(state, account.id, settings.environment);
  const record = readRecord(recordFile);
  const current = Object.values(trialNames(project));
  const recorded = Object.values(trialNames(record?.project ?? project));
  const [own, spared, foreign]: [string[], string[], string[]] = [[], [], []];
  for (const name of new Set([...recorded, ...current])) {
    const live = await liveWorker(account, name);
    if (live.kind === "failed") return describeUnread(live, { name });
    const { code, bindings } = live.value;
    if (code === "none") continue;
    if (!bindings.includes(TRIAL_BINDING)) foreign.push(name);
    else if (current.includes(name) || record?.owner !== "another-folder") own.push(name);
    else spared.push(name);
  }
  return { project, recordFile, record, own, spared, foreign };
}

/** Tells the user that a trial was not deleted, because it belongs to a project in another folder. */
export function describeSpared({ spared, record }: Inventory): string[] {
  if (spared.length === 0 || record === undefined) return [];
  const { site } = trialNames(record.project);
  return [`The trial ${site} stays public, because another folder deployed it, with name = "${record.project}".`];
}

/** Warns that the Workers which a command is about to delete may be another project's. */
export function describeDoubt({ own, project, record, recordFile }: Inventory, settings: PlatformSettings): string[] {
  if (record?.owner === "unknown") {
    const renamed = own.find((name) => !Object.values(trialNames(project)).includes(name));
    if (renamed === undefined) return [];
    return [`If this project is a copy, ${renamed} is the original's. To keep it, remove:  ${shown(recordFile)}`];
  }
  const deployedHere = record?.owner === "this-folder" ? Object.values(trialNames(record.project)) : [];
  const other = own.find((name) => !deployedHere.includes(name));
  if (other === undefined) return [];
  return [`${other} was not deployed from this folder. To keep it, change name ${sectionOf(settings)}.`];
}

/**
 * A reminder that the project's trial is still public, with the command that deletes it. Empty if the account cannot be
 * read.
 */
export async function describePublicTrial(account: Account, settings: PlatformSettings): Promise<string[]> {
  const found = await findTrial(account, settings);
  if (!("own" in found) || found.own.length === 0) return [];
  const command = `npx meridian undeploy --trial${environmentOption(settings)}`;
  return [`The trial ${found.own[0]} stays public. To delete it:  ${command}`];
}

/** Deletes a trial's Workers, with their objects and secrets. Returns those that remain, each with the cause. */
export async function deleteTrial(
  account: Account,
  { own, spared, recordFile }: Inventory,
): Promise<ReadonlyMap<string, string>> {
  const remaining = new Map<string, string>();
  await account.renew?.();
  for (const name of own) {
    // Deleting needs `force`, because the two Workers are bound to each other.
    const path = `/accounts/${account.id}/workers/workers/${name}?force=true`;
    const result = await account.call(path, z.unknown(), "DELETE");
    if (result.kind === "failed") remaining.set(name, `Cloudflare did not delete ${name}: ${result.detail}.`);
  }
  if (remaining.size === 0 && spared.length === 0) rmSync(recordFile, { force: true });
  return remaining;
}
