// Divides the scopes of a list among requests that the control API accepts. The same list gives the same batches, so a
// repetition with the same idempotency key is the same purges.

import { LIMITS } from "../../config/limits.ts";
import { KiB } from "../../config/runtime/units.ts";
import { SCOPE_FIELDS } from "../purge/scope.ts";
import { type Listed, type ListWarning, leftOut, siteOf } from "./scopes.ts";

/**
 * The batch size for a list that is too long for one purge. At the API's rate limit a batch takes five seconds, so the
 * user sees progress.
 */
const BATCH_SCOPES = 2_500;
/** The maximum total length of a batch's scopes. It leaves room for the rest of a 1 MiB body. */
const BATCH_CHARACTERS = 1_000 * KiB;

/**
 * A table's extra columns may link to sites that the token cannot purge. If the API refuses this many such sites in one
 * response, all external links may be dropped at once, instead of site by site.
 */
const FOREIGN_SITES = 5;

/** Scopes as the API's body takes them. */
export interface ScopeFields {
  readonly urls: string[];
  readonly prefixes: string[];
  readonly tags: string[];
  readonly hosts: string[];
}

/** Splits scopes into batches; just one if they fit into a single purge. */
export function batchesOf(scopes: readonly Listed[]): (readonly Listed[])[] {
  const max = scopes.length <= LIMITS.purgeScopes ? LIMITS.purgeScopes : BATCH_SCOPES;
  const batches: Listed[][] = [[]];
  let characters = 0;
  for (const scope of scopes) {
    const size = JSON.stringify(scope.value).length + 1;
    characters += size;
    if ((batches.at(-1) as Listed[]).length === max || characters > BATCH_CHARACTERS) {
      batches.push([]);
      characters = size;
    }
    batches.at(-1)?.push(scope);
  }
  return batches;
}

/** The idempotency key of a batch. All batches' keys are equally long, so an overlong key fails at the first batch. */
export const keyOfBatch = (key: string, index: number, batches: number): string =>
  batches === 1 ? key : `${key}.${`${index + 1}`.padStart(`${batches}`.length, "0")}`;

export function fieldsOf(scopes: readonly Listed[]): ScopeFields {
  const fields: ScopeFields = { urls: [], prefixes: [], tags: [], hosts: [] };
  for (const { kind, value } of scopes) fields[SCOPE_FIELDS[kind]].push(value);
  return fields;
}

/** The batch's scope at the JSON pointer from an API error, such as `/urls/3`. */
export function scopeAt(batch: readonly Listed[], pointer: string): Listed | undefined {
  const [, field, index] = pointer.split("/");
  return batch.filter(({ kind }) => SCOPE_FIELDS[kind] === field)[Number(index)];
}

/** The members of an API problem that identify the refused scopes. */
interface BatchProblem {
  readonly code: string;
  readonly errors?: readonly { readonly pointer: string }[] | undefined;
}

/**
 * After a `host-not-allowed` refusal, returns the scopes without the foreign URLs from a table's secondary columns,
 * such as referrers. Only the token's limits reveal which hosts are foreign. Undefined if anything else was refused.
 */
export function withoutForeignHosts(
  scopes: readonly Listed[],
  batch: readonly Listed[],
  { code, errors = [] }: BatchProblem,
): { readonly scopes: readonly Listed[]; readonly warnings: readonly ListWarning[] } | undefined {
  const mayBeForeign = (scope: Listed | undefined): scope is Listed => scope?.kind === "url" && scope.isAside === true;
  const refused = errors.map(({ pointer }) => scopeAt(batch, pointer));
  if (code !== "host-not-allowed" || refused.length === 0 || !refused.every(mayBeForeign)) return undefined;
  const sites = new Set(refused.map(({ value }) => siteOf(value)));
  // The API lists only its first errors. If those name many sites, all URLs that may be foreign are dropped at once: a
  // call for each further host would take too long.
  const hasAll = errors.length < LIMITS.problemErrors || sites.size < FOREIGN_SITES;
  const isForeign = (scope: Listed): boolean => mayBeForeign(scope) && (!hasAll || sites.has(siteOf(scope.value)));
  const warnings = leftOut(scopes.filter(isForeign), "it is not purged, because the token is not for its host");
  return { scopes: scopes.filter((scope) => !isForeign(scope)), warnings };
}
