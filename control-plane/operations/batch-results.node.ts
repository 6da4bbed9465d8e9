// Combines the results of a long purge list's batches. The combined state is that of the least advanced receipt.

import { fieldsOf, type ScopeFields } from "../api/list-batches.ts";
import type { ApiDryRun, ApiReceipt } from "./send-purge.node.ts";

/** The combined result of a purge's batches, as `--json` prints it. */
export interface BatchSummary extends Pick<ApiReceipt, "state" | "soft" | "missing" | "warnings"> {
  readonly receipts: readonly ApiReceipt[];
}

const STATES = ["partial", "accepted", "applied", "complete"] as const;

export function summaryOf(receipts: readonly ApiReceipt[]): BatchSummary {
  return {
    state: STATES.find((state) => receipts.some((receipt) => receipt.state === state)) ?? "accepted",
    soft: receipts.some(({ soft }) => soft),
    missing: [...new Set(receipts.flatMap(({ missing }) => missing))],
    warnings: warningsOf(receipts),
    receipts,
  };
}

/** Combines the batches of a dry run. A cache entry that several batches match is counted in each. */
export function dryRunOf(all: readonly ApiDryRun[]): ApiDryRun {
  const [first] = all as readonly [ApiDryRun];
  const sum = (counts: readonly (number | undefined)[]): number =>
    counts.reduce<number>((to, one) => to + (one ?? 0), 0);
  const totalsOf = (parts: readonly { entries?: number; bytes?: number }[]) => ({
    entries: sum(parts.map(({ entries }) => entries)),
    bytes: sum(parts.map(({ bytes }) => bytes)),
  });
  const missing = [...new Set(all.flatMap((one) => one.missing))];
  const regions = first.regions.map(({ region }) => {
    const own = all.flatMap((one) => one.regions.filter((other) => other.region === region));
    return own.find(({ entries }) => entries === undefined) ?? { region, ...totalsOf(own) };
  });
  const scopes = { ...scopesOf(all), everything: first.scopes.everything };
  const spared = first.keepImmutable && sum(all.map((one) => one.spared));
  return { ...first, ...totalsOf(all), spared, scopes, regions, missing, warnings: warningsOf(all) };
}

/** The batches' warnings without duplicates; undefined if there are none. */
export function warningsOf(responses: readonly Pick<ApiReceipt, "warnings">[]): ApiReceipt["warnings"] {
  const byDetail = new Map(responses.flatMap(({ warnings = [] }) => warnings.map((one) => [one.detail, one] as const)));
  return byDetail.size === 0 ? undefined : [...byDetail.values()];
}

export function scopesOf(responses: readonly Pick<ApiReceipt, "scopes">[]): ScopeFields {
  const all = fieldsOf([]);
  for (const field of Object.keys(all) as (keyof ScopeFields)[]) {
    for (const { scopes } of responses) all[field].push(...scopes[field]);
  }
  return all;
}
