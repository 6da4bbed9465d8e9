// Decides whether a local run uses its configuration file or a version that somebody has applied: the newer one wins.
// Pure. Times are milliseconds since 1970, all by this machine's clock.

import { COMPILED, SAVED_COMMENT } from "../../../config/runtime/version.ts";
import type { ConfigState } from "../../api/rollout/schemas.ts";
import { REPLACED_REASON } from "../../hub/rollout/replaced-versions.ts";

export type AppliedVersion = ConfigState["versions"][number];
type History = Pick<ConfigState, "version" | "versions" | "changes">;

interface Start {
  readonly startedAt: number;
  readonly startedWith: string;
}

/** The version with this id, if somebody applied it after the file was saved. */
export const appliedAfter = (
  { versions }: History,
  id: string | undefined,
  savedAt: number,
): AppliedVersion | undefined =>
  versions.find((one) => one.id === id && one.comment !== SAVED_COMMENT && Date.parse(one.at) > savedAt);

/**
 * Returns the applied version that a starting run should use; undefined if it should use its configuration file.
 * `savedAt`, the file's time, counts only if it is after the `last` start. Without `last`, it is ignored: older
 * releases recorded no start, and kept a version until the file's routes or origins changed.
 */
export function holdingAtStart(
  state: History,
  savedAt: number,
  start: Start,
  last?: Start,
): AppliedVersion | undefined {
  const isSaved = last !== undefined && savedAt > last.startedAt;
  if (state.version !== COMPILED) return appliedAfter(state, state.version, isSaved ? savedAt : 0);
  // The hubs drop the applied version when a run starts with changed routes, even if it is newer than the file. So look
  // for it in the history.
  if (!isSaved || last.startedWith !== start.startedWith) return undefined;
  const latest = state.changes.find(({ isTrial: isCanary, reason }) => !isCanary && reason !== REPLACED_REASON);
  return appliedAfter(state, latest?.version, savedAt);
}
