// Collects a purge's scopes from its options and its list. The API validates the options, since it has the rules.

import type { ScopeFields } from "../../../lists/batches.ts";
import { type Listed, whyPattern } from "../../../lists/read-list.ts";
import { spellings } from "../../../lists/readings.ts";

/** The scope options of `meridian purge`. */
export interface ScopeOptions {
  readonly url?: readonly string[];
  readonly prefix?: readonly string[];
  readonly tag?: readonly string[];
  readonly host?: readonly string[];
  readonly everything?: boolean;
}

export type GatheredScopes =
  | { readonly kind: "scopes"; readonly scopes: readonly Listed[] }
  | { readonly kind: "invalid"; readonly detail: string };

const invalid = (detail: string): GatheredScopes => ({ kind: "invalid", detail });

/** Merges options and list; there are no scopes with `--everything`. `whole` completes a path. */
export function gatherScopes(
  { url = [], prefix = [], tag = [], host = [], everything = false }: ScopeOptions,
  listed: readonly Listed[] | undefined,
  whole: (text: string) => string,
): GatheredScopes {
  // The API has its own advice for a final `/*`.
  const pattern = url.find((text) => !text.endsWith("/*") && whyPattern(text) !== undefined);
  if (pattern !== undefined) return invalid(`${pattern}: ${whyPattern(pattern)}`);
  const pasted = (kind: "url" | "prefix", text: string): Listed[] =>
    (/[\s#]/.test(text) ? [text] : spellings(text)).map((value) => ({ kind, value: whole(value) }));
  const scopes: Listed[] = [
    ...url.flatMap((text) => pasted("url", text)),
    ...prefix.flatMap((text) => pasted("prefix", text)),
    ...tag.map((value) => ({ kind: "tag", value }) as const),
    ...host.map((value) => ({ kind: "host", value }) as const),
    ...(listed ?? []),
  ];
  if (everything && scopes.length > 0) return invalid("--everything includes all other scopes: use it alone");
  if (everything || scopes.length > 0) return { kind: "scopes", scopes };
  if (listed !== undefined) return invalid("the list is empty, so nothing was purged");
  return invalid(
    "give URLs, --prefix, --tag, --host or --everything, or a list with --file FILE (- is standard input)",
  );
}

/** `2 URLs, tag release-7`: a purge's scopes on one line. */
export function describeScopes(scopes: ScopeFields & { readonly everything?: boolean }): string {
  if (scopes.everything) return "everything";
  const part = (values: readonly string[], one: string, many: string): string[] => {
    if (values.length === 0) return [];
    return [values.length === 1 ? `${one} ${values[0]}` : `${values.length} ${many}`];
  };
  return [
    ...part(scopes.urls, "URL", "URLs"),
    ...part(scopes.prefixes, "prefix", "prefixes"),
    ...part(scopes.tags, "tag", "tags"),
    ...part(scopes.hosts, "host", "hosts"),
  ].join(", ");
}
