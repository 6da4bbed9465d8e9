// Divides the scopes of a list among requests that the control API accepts. The same list gives the same batches, so a
// repetition with the same idempotency key is the same purges.

import { LIMITS } from "../../config/limits.ts";
import { KiB } from "../../config/runtime/units.ts";
import type { Listed } from "./scopes.ts";

/** Scopes of one purge of a longer list: five seconds of the API's rate, so progress shows. */
const BATCH_SCOPES = 2_500;
/** Characters of their values, which leaves room for the rest of a request's body of 1 MiB. */
const BATCH_CHARACTERS = 1_000 * KiB;

/** Scopes as the API's body takes them. */
export interface ScopeFields {
  readonly urls: string[];
  readonly prefixes: string[];
  readonly tags: string[];
  readonly hosts: string[];
}

const FIELDS = { url: "urls", prefix: "prefixes", tag: "tags", host: "hosts" } as const;

/** One batch if a single purge can take all scopes. */
export function batchesOf(scopes: readonly Listed[]): (readonly Listed[])[] {
  const most = scopes.length <= LIMITS.purgeScopes ? LIMITS.purgeScopes : BATCH_SCOPES;
  const batches: Listed[][] = [[]];
  let characters = 0;
  for (const scope of scopes) {
    const size = JSON.stringify(scope.value).length + 1;
    characters += size;
    if ((batches.at(-1) as Listed[]).length === most || characters > BATCH_CHARACTERS) {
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
  for (const { kind, value } of scopes) fields[FIELDS[kind]].push(value);
  return fields;
}

/** The scope of a batch to which a problem of the API points, as in `/urls/3`. */
export function scopeAt(batch: readonly Listed[], pointer: string): Listed | undefined {
  const [, field, index] = pointer.split("/");
  return batch.filter(({ kind }) => FIELDS[kind] === field)[Number(index)];
}
