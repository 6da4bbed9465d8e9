// A region's list of recent changes (invalidations by POST, PUT or DELETE), against which edges check their copies. The
// hub numbers the changes, and each copy is stamped with the number that its shard knew. A copy that is older than the
// list counts as changed. It is then revalidated with its shard, which has seen every change.

import type { HubId } from "./vector.ts";

/**
 * The maximum number of recent changes that an edge gets with its lease. A copy from before those must be revalidated
 * with its shard.
 */
export const LISTED_CHANGES = 256;

/** How many changes a hub has numbered. A hub with a new log restarts the count, under a new id. */
export interface ChangeCount {
  readonly hub: HubId;
  readonly count: number;
}

export interface RegionChanges extends ChangeCount {
  /** The `scopeHash` of each recent change, oldest first. The last is change number `count`. */
  readonly scopes: readonly number[];
}

/** What has changed: scopes by `scopeHash`, or anything. */
export type Changed = readonly number[] | "everything";

/** Appends changes to the list, and keeps the latest `listed`. */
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

/** Whether any of a response's `scopes` may have changed since the region's change count was `stamp`. */
export function mayHaveChanged(changes: RegionChanges, stamp: ChangeCount, scopes: readonly number[]): boolean {
  // mutant: changes-of-lost-logs
  if (stamp.hub !== changes.hub) return true;
  const missed = changes.count - stamp.count;
  // mutant: unlisted-changes
  if (missed > changes.scopes.length) return true;
  return missed > 0 && changes.scopes.slice(-missed).some((scope) => scopes.includes(scope));
}
