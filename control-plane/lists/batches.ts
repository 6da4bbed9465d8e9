// Divides the scopes of a list among requests that the control API accepts. The same list gives the same batches, so a
// repetition with the same idempotency key is the same purges.

import { LIMITS } from "../../config/limits.ts";
import { KiB } from "../../config/runtime/units.ts";
import { SCOPE_FIELDS } from "../purge/scope.ts";
import { type Listed, type ListWarning, leftOut, siteOf } from "./scopes.ts";

/** Scopes of one purge of a longer list: five seconds of the API's rate, so progress shows. */
const BATCH_SCOPES = 2_500;
/** Characters of their values, which leaves room for the rest of a request's body of 1 MiB. */
const BATCH_CHARACTERS = 1_000 * KiB;

/** So many sites among a refusal's errors are not a few hosts of images, but links to anywhere. */
const FOREIGN_SITES = 5;

/** Scopes as the API's body takes them. */
export interface ScopeFields {
  readonly urls: string[];
  readonly prefixes: string[];
  readonly tags: string[];
  readonly hosts: string[];
}

/** One batch if a single purge can take all scopes. */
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

/** The idempotency key of a batch. All have one length, so a key that is too long is refused before any is sent. */
export const keyOfBatch = (key: string, index: number, batches: number): string =>
  batches === 1 ? key : `${key}.${`${index + 1}`.padStart(`${batches}`.length, "0")}`;

export function fieldsOf(scopes: readonly Listed[]): ScopeFields {
  const fields: ScopeFields = { urls: [], prefixes: [], tags: [], hosts: [] };
  for (const { kind, value } of scopes) fields[SCOPE_FIELDS[kind]].push(value);
  return fields;
}

/** The scope of a batch to which a problem of the API points, as in `/urls/3`. */
export function scopeAt(batch: readonly Listed[], pointer: string): Listed | undefined {
  const [, field, index] = pointer.split("/");
  return batch.filter(({ kind }) => SCOPE_FIELDS[kind] === field)[Number(index)];
}

/** As much of a problem of the API as tells which scopes it is about. */
interface BatchProblem {
  readonly code: string;
  readonly errors?: readonly { readonly pointer: string }[] | undefined;
}

/**
 * The scopes without the other hosts that a batch was refused for, if a table has those only beside its own URLs, as
 * it may have referrers. Only a token's limits tell which hosts are the site's. Undefined for any other problem.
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
  // The API names only its first errors. Calling it again for each further host would take too long.
  const hasAll = errors.length < LIMITS.problemErrors || sites.size < FOREIGN_SITES;
  const isForeign = (scope: Listed): boolean => mayBeForeign(scope) && (!hasAll || sites.has(siteOf(scope.value)));
  const warnings = leftOut(scopes.filter(isForeign), "it is not purged, because the token is not for its host");
  return { scopes: scopes.filter((scope) => !isForeign(scope)), warnings };
}
