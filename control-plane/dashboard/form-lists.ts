// The purge form's texts as lists. They are read as the command line reads a file, so a pasted report or a pattern means
// the same in both. Invariant: if one text is refused, the form has no scopes at all.

import { readList } from "../lists/read-list.ts";
import type { Listed, ListRefusal, ListWarning } from "../lists/scopes.ts";

/** The kind of scope that each text is for. */
export const USUAL = { urls: "url", prefixes: "prefix", tags: "tag", hosts: "host" } as const;

/** The form's texts, named as in the request's body. */
export type ListKind = keyof typeof USUAL;
export type FormTexts = Readonly<Record<ListKind, string>>;

export interface FormLists {
  /** Each with the text that has it. */
  readonly scopes: readonly (Listed & { readonly field: ListKind })[];
  readonly refusals: readonly (ListRefusal & { readonly field: ListKind })[];
  readonly warnings: readonly (ListWarning & { readonly field: ListKind })[];
}

/** The page is drawn every two seconds, and a long list is read only once for each edit. */
const READ = new WeakMap<FormTexts, FormLists>();

/** The scopes of all texts, or why some are refused. */
export function listsOf(texts: FormTexts): FormLists {
  const known = READ.get(texts);
  if (known !== undefined) return known;
  const read = (Object.keys(USUAL) as ListKind[]).map((field) => ({
    field,
    list: readList(texts[field].replace(/\r\n?/g, "\n"), { usual: USUAL[field] }),
  }));
  const refusals = read.flatMap(({ field, list }) => (list.kind === "invalid" ? [{ ...list, field }] : []));
  const scopes = read.flatMap(({ field, list }) =>
    list.kind === "list" && refusals.length === 0 ? list.scopes.map((scope) => ({ ...scope, field })) : [],
  );
  const warnings = read.flatMap(({ field, list }) =>
    list.kind === "list" ? list.warnings.map((warning) => ({ ...warning, field })) : [],
  );
  READ.set(texts, { scopes, refusals, warnings });
  return { scopes, refusals, warnings };
}
