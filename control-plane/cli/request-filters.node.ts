// The options by which `meridian tail` and `meridian logs` select requests. The control API checks their values.

import type { Command } from "commander";
import { readPathFilter } from "../client/past-filters.ts";

export type FilterOptions = Readonly<
  Partial<Record<"status" | "method" | "outcome" | "host" | "path" | "region", string | undefined>>
>;

export const addFilterOptions = (command: Command): Command =>
  command
    .option("--status <list>", "only these statuses: 404, or 5xx for a class")
    .option(
      "--outcome <list>",
      "only these: hit, partial, stale, revalidated, miss, collapsed, bypass, refused, error, refresh",
    )
    .option("--method <list>", "only these methods", (text) => text.toUpperCase())
    .option("--host <list>", "only these hosts; *.shop.example for subdomains")
    .option("--path <prefix>", "only paths or URLs with this prefix")
    .option("--region <list>", "only requests that these regions serve");

/** The filters as the control API takes them. A whole URL as the path names the host too. */
export function filtersIn({ status, method, outcome, host, path, region }: FilterOptions): FilterOptions {
  const read = path === undefined ? undefined : readPathFilter(path);
  return { status, method, outcome, region, host: read?.host ?? host, path: read?.path || undefined };
}
