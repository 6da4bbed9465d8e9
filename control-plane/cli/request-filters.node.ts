// The options by which `meridian tail` and `meridian logs` select requests. The control API checks their values.

import type { Command } from "commander";

export type FilterOptions = Readonly<
  Partial<Record<"status" | "method" | "outcome" | "host" | "path" | "region", string>>
>;

export const addFilterOptions = (command: Command): Command =>
  command
    .option("--status <list>", "only these statuses: 404, or 5xx for a class")
    .option("--outcome <list>", "only these: hit, partial, stale, revalidated, miss, collapsed, bypass, refused, error")
    .option("--method <list>", "only these methods", (text) => text.toUpperCase())
    .option("--host <list>", "only these hosts; *.shop.example for subdomains")
    .option("--path <prefix>", "only paths with this prefix")
    .option("--region <list>", "only requests that these regions serve");
