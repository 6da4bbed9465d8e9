// The project's records of its trials, one for each account and environment. They are needed because `init` or an edit
// may rename the project's Worker while a trial is public. A copied project has the original's records, so each record
// names the folder that wrote it. A record is only a hint: the account says which Workers exist.

import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import { parseJson } from "../../../config/runtime/parse-json.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { replaceFile } from "../../input/replace-file.node.ts";

/** A project's record of a trial that it has deployed. */
export interface TrialRecord {
  /** The project's Worker name, from which the trial's Worker names were derived. */
  readonly project: string;
  /** The options of `deploy` and `undeploy` for this trial, such as `--trial --env staging`. */
  readonly options: string;
  /** Which project folder deployed the trial. Records that releases up to 0.22 stored do not say. */
  readonly owner: "this-folder" | "another-folder" | "unknown";
}

const PREFIX = "trial-";
const NAME = /^[\w-]+$/;
const recordShape = z.object({
  project: z.string().regex(NAME),
  options: z.string(),
  path: z.string(),
  identity: z.string(),
});

/** The record's file in the project's `state` folder. */
export const recordFileOf = (state: string, accountId: string, environment = ""): string =>
  join(state, encodeURIComponent(`${PREFIX}${accountId}-${environment}`));

/**
 * A folder's path and identity (inode and creation time). A move keeps the identity, a restored backup keeps the path,
 * and a copy has neither.
 */
function locate(folder: string): { path: string; identity: string } {
  const { ino, birthtimeNs } = statSync(folder, { bigint: true });
  return { path: realpathSync(folder), identity: `${ino}-${birthtimeNs}` };
}

/** Records that the folder of `file` has deployed this trial. The folder must exist. */
export function writeRecord(file: string, { project, options }: Omit<TrialRecord, "owner">): void {
  replaceFile(file, JSON.stringify({ project, options, ...locate(join(file, "..")) }));
}

/** The record in this file. Undefined if the file is missing or damaged. */
export function readRecord(file: string): TrialRecord | undefined {
  const text = existsSync(file) ? readTextLeniently(file).trim() : "";
  if (NAME.test(text)) return { project: text, options: "--trial", owner: "unknown" };
  const record = recordShape.safeParse(parseJson(text)).data;
  if (record === undefined) return undefined;
  const here = locate(join(file, ".."));
  const isOwn = record.path === here.path || record.identity === here.identity;
  return { project: record.project, options: record.options, owner: isOwn ? "this-folder" : "another-folder" };
}

/** The trial records in a project's `state` folder, except those that were copied from another project. */
export const recordedTrials = (state: string): TrialRecord[] =>
  (existsSync(state) ? readdirSync(state) : [])
    .filter((name) => name.startsWith(PREFIX))
    .flatMap((name) => readRecord(join(state, name)) ?? [])
    .filter(({ owner }) => owner !== "another-folder");
