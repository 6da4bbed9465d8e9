// Parses the purge form's text fields into lists of scopes. The command line parses files in the same way, so a pasted
// report or a pattern means the same in both. Invariant: if one field is invalid, the form has no scopes at all.

import { readList } from "../lists/read-list.ts";
import type { Listed, ListRefusal, ListWarning } from "../lists/scopes.ts";

/** The default kind of scope for the lines of each text field. */
export const USUAL = { urls: "url", prefixes: "prefix", tags: "tag", hosts: "host" } as const;

/** The name of one of the form's text fields, as in the request's body. */
export type ListKind = keyof typeof USUAL;
export type FormTexts = Readonly<Record<ListKind, string>>;

export interface FormLists {
  /** The parsed scopes, each with the text field that it came from. */
  readonly scopes: readonly (Listed & { readonly field: ListKind })[];
  readonly refusals: readonly (ListRefusal & { readonly field: ListKind })[];
  readonly warnings: readonly (ListWarning & { readonly field: ListKind })[];
}

/**
 * Caches the parsed lists. The page is redrawn every two seconds, but a long list should be parsed only once for each
 * edit.
 */
const READ = new WeakMap<FormTexts, FormLists>();

/** Parses all text fields of the form. If any is invalid, the result has the reasons and no scopes. */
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
