// Plans how a full purge set replaces many scopes by the hosts that cover them, so that a flood of purges invalidates
// only its own site. A fold may cover more than was purged, never less (purge-target.ts lists an entry's hosts). So
// each node can fold independently.
//
// **Decided**: a scope is folded into the narrowest host that covers a fair share of all scopes. The largest groups go
// first, and only their older halves. So the purges of a token that is limited to hosts are folded within those, even
// across thousands of subdomains. Public suffixes come last: no site's fold reaches beyond its own names. Tags have no
// host, and are folded into stems (stems.ts).

import type { Scope } from "./event.ts";
import { hostsOf, parentsOf } from "./purge-target.ts";

/** Scopes to be replaced by a host, as indices into the given list. */
export interface Fold {
  /** An exact host, or `*.` and a name. */
  readonly host: string;
  readonly members: readonly number[];
}

/** The kind of wider scope into which scopes were folded. */
export type FoldedInto = "host" | "subdomains" | "tags" | "everything";

export const foldedInto = (host: string): FoldedInto => (host.startsWith("*.") ? "subdomains" : "host");

/**
 * Purged scopes are folded into a host only if that host has at least this share of all scopes. The thresholds are
 * tried in turn.
 */
const SHARES = [1 / 64, 1 / 1024, 0];

/** The host scopes that cover `scope`, the narrowest first. Top-level wildcards such as `*.com` are excluded. */
export const coveringHosts = (scope: Scope): readonly string[] =>
  allCoveringHosts(scope).filter((host) => !/^\*\.[^.]*$/.test(host));

function allCoveringHosts(scope: Scope): readonly string[] {
  switch (scope.kind) {
    case "url":
      return hostsOf(scope.url);
    case "prefix":
      return hostsOf(scope.prefix);
    case "host":
      return parentsOf(scope.host.replace(/^\*\./, ""));
    case "tag":
    case "everything":
      return [];
  }
}

/**
 * Plans how to save about `wanted` scopes by replacing groups of them with their host. Pass `scopes` oldest first.
 * Returns no folds if no two scopes share a host or parent domain.
 */
export function planFolds(scopes: readonly Scope[], wanted: number): readonly Fold[] {
  const covering = scopes.map(coveringHosts);
  const present = new Set(scopes.flatMap((scope) => (scope.kind === "host" ? [scope.host] : [])));
  const counts = new Map([...present].map((host) => [host, 1]));
  for (const hosts of covering) for (const host of hosts) counts.set(host, (counts.get(host) ?? 0) + 1);
  for (const share of SHARES) {
    const min = Math.max(2, Math.ceil(scopes.length * share));
    const groups = new Map<string, number[]>();
    for (const [index, hosts] of covering.entries()) {
      const host = hosts.find((candidate) => (counts.get(candidate) ?? 0) >= min);
      if (host !== undefined) groups.getOrInsert(host, []).push(index);
    }
    // A wildcard host is skipped if too few scopes remain for it, because the others went to narrower hosts.
    const largeEnough = [...groups].filter(([host, { length }]) => length + (present.has(host) ? 1 : 0) >= min);
    const folds = largest(largeEnough.sort(bySize), present, wanted);
    if (folds.length > 0) return folds;
  }
  return [];
}

/**
 * Plans folds for the hosts with the most purged scopes, replacing the older half of each one's scopes. Hosts with far
 * fewer are left alone: they did not fill the purge set.
 */
function largest(groups: readonly Group[], present: ReadonlySet<string>, wanted: number): readonly Fold[] {
  const folds: Fold[] = [];
  let freed = 0;
  for (const [host, members] of groups) {
    const min = (groups[0]?.[1].length ?? 0) / 2;
    if (folds.length > 0 && (freed >= wanted || members.length < min)) break;
    const older = members.slice(0, Math.floor(members.length / 2) + 1);
    folds.push({ host, members: older });
    freed += older.length - (present.has(host) ? 0 : 1);
  }
  return folds;
}

type Group = readonly [host: string, members: readonly number[]];

const bySize = ([, one]: Group, [, other]: Group): number => other.length - one.length;
