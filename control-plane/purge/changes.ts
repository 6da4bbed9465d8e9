// The changes by unsafe methods that concern edges' copies, as a region's hub numbers them. A copy is stamped with the
// number that its shard knew. Only the latest changes are listed, so a copy with an older stamp counts as changed.
// That costs a confirmation by its shard, which has seen every change itself.

import type { HubId } from "./vector.ts";

/** Changes that a lease lists for an edge. A copy that is older than these needs a confirmation. */
export const LISTED_CHANGES = 256;

/** How many changes a hub has numbered. A hub with a new log begins again, under another name. */
export interface ChangeCount {
  readonly hub: HubId;
  readonly count: number;
}

export interface RegionChanges extends ChangeCount {
  /** What the latest changes concerned, by `scopeHash`. The last one has the number `count`. */
  readonly scopes: readonly number[];
}

/** What has changed: scopes by `scopeHash`, or anything. */
export type Changed = readonly number[] | "everything";

/** The list after further changes, with the latest `listed` of them. */
export function withChanged(
  { hub, count, scopes }: RegionChanges,
  changed: Changed,
  listed: number = LISTED_CHANGES,
): RegionChanges {
  if (changed === "everything") return { hub, count: count + 1, scopes: [] };
  return { hub, count: count + changed.length, scopes: [...scopes, ...changed].slice(-listed) };
}

/** Whether `known` includes all changes of `other`. */
export const includesChanges = (known: ChangeCount, other: ChangeCount): boolean =>
  known.hub === other.hub && known.count >= other.count;

/** Whether a response with these scopes may have changed since it was stamped. */
export function mayHaveChanged(changes: RegionChanges, stamp: ChangeCount, scopes: readonly number[]): boolean {
  // mutant: changes-of-lost-logs
  if (stamp.hub !== changes.hub) return true;
  const missed = changes.count - stamp.count;
  // mutant: unlisted-changes
  if (missed > changes.scopes.length) return true;
  return missed > 0 && changes.scopes.slice(-missed).some((scope) => scopes.includes(scope));
}
