// Divides the scopes of a list among requests that the control API accepts. The same list gives the same batches, so a
// repetition with the same idempotency key is the same purges.

import { LIMITS } from "../../config/limits.ts";
import { someOf } from "../../config/runtime/text/wording.ts";
import { KiB } from "../../config/runtime/units.ts";
import { siteOf } from "../lists/readings.ts";
import type { Listed } from "../lists/scopes.ts";
import { SCOPE_FIELDS } from "../purge/scope.ts";

/**
 * The batch size for a list that is too long for one purge. At the API's rate limit a batch takes five seconds, so the
 * user sees progress.
 */
const BATCH_SCOPES = 2_500;
/** The maximum total length of a batch's scopes. It leaves room for the rest of a 1 MiB body. */
const BATCH_CHARACTERS = 1_000 * KiB;

/** Scopes as the API's body takes them. */
export type ScopeFields = Readonly<Record<"urls" | "prefixes" | "tags" | "hosts", string[]>>;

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

/** The API's errors about a batch. Their pointers look like `/urls/3`. */
type BatchErrors = readonly { readonly pointer: string }[];

function scopeAt(pointer: string, batch: readonly Listed[]): Listed | undefined {
  const [, field, index] = pointer.split("/");
  return batch.filter(({ kind }) => SCOPE_FIELDS[kind] === field)[Number(index)];
}

/** Quotes the scope of each of the API's errors about `batch`, with its line if it is from a list. */
export const linesOfErrors = (errors: BatchErrors, batch: readonly Listed[]): string[] =>
  errors.slice(0, LIMITS.problemErrors).flatMap(({ pointer }) => {
    const { line, column, value } = scopeAt(pointer, batch) ?? {};
    const place = line ? ` from line ${line}${column ? `, column ${column}` : ""} of the list:` : "";
    return value === undefined ? [] : `${pointer} is${place} ${value}`;
  });

type Refusal = { readonly code?: string | undefined; readonly errors?: BatchErrors | undefined };

/**
 * Sends a batch. If a limited token is refused only longer readings, such as `/news%23top`, each is replaced by its item's
 * first reading. All other scopes keep their places, so the pointers of a later refusal still fit `batch`.
 */
export async function sendAllowed<Result>(
  batch: readonly Listed[],
  send: (batch: readonly Listed[]) => Promise<Result>,
  refusalIn: (result: Result) => Refusal | undefined,
): Promise<Result> {
  const result = await send(batch);
  const { code, errors = [] } = refusalIn(result) ?? {};
  const refused = code === "host-not-allowed" ? errors.map(({ pointer }) => scopeAt(pointer, batch)) : [];
  const shorter = new Map(refused.map((scope) => [scope, scope && shorterReading(scope, batch)]));
  if (refused.length === 0 || [...shorter.values()].includes(undefined)) return result;
  const allowed = batch.map((scope) => shorter.get(scope) ?? scope);
  return sendAllowed(allowed, send, refusalIn);
}

/** The item's first reading, if `scope` only adds to it. Any other alternative may be a further page of that line. */
function shorterReading(scope: Listed, batch: readonly Listed[]): Listed | undefined {
  const first = batch.slice(0, batch.indexOf(scope)).findLast(({ isAlternative }) => !isAlternative);
  return scope.isAlternative && first?.kind === scope.kind && scope.value.startsWith(first.value) ? first : undefined;
}

/** How many readings of a line `readingsNote` quotes. */
const QUOTED_READINGS = 4;

/** Says which lines of a list are unclear. Each reading is purged, so the receipt has more scopes than the list has items. */
export function readingsNote(scopes: readonly Listed[]): string | undefined {
  const unclear = new Set(scopes.flatMap(({ isAlternative, line }) => (isAlternative && line ? line : [])));
  const [first] = unclear;
  if (first === undefined) return undefined;
  const readings = scopes.flatMap(({ line, value }) => (line === first ? value : [])).slice(0, QUOTED_READINGS);
  const more = unclear.size > 1 ? `\nThe same holds for ${(unclear.size - 1).toLocaleString("en")} more.` : "";
  return `The list's line ${first} can be read in several ways, and all are used: ${readings.join("  ")}${more}`;
}

/** How many sites `sitesNote` names. */
const NAMED_SITES = 10;

/**
 * Counts the items of each site, if a purge names several. The rarest come first, because they may be mistyped. A host
 * that is named with both schemes is two sites.
 */
export function sitesNote(scopes: readonly Listed[]): string | undefined {
  const named = scopes.flatMap(({ kind, isAlternative, value }) => (kind === "tag" || isAlternative ? [] : value));
  const origins = new Set(named.map(siteOf));
  const nameOf = (value: string): string => {
    const host = value.split("/")[2] ?? value;
    return (origins.has(`http://${host}`) && origins.has(`https://${host}`) && siteOf(value)) || host;
  };
  const sites = [...Map.groupBy(named, nameOf)];
  if (sites.length < 2) return undefined;
  const counts = sites.sort(([, a], [, b]) => a.length - b.length).map(([site, own]) => `${site} (${own.length})`);
  return `This purge names ${sites.length} sites: ${someOf(counts.slice(0, NAMED_SITES), sites.length)}.`;
}
