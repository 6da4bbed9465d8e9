// Collects a purge's scopes from options and from a list with one scope per line. It only sorts scopes into the API's
// fields and rejects lines of no known kind; the API validates URLs and tags, since it has the rules.

import { LIMITS } from "../../../../config/limits.ts";

/** Scopes as the API's body takes them. */
export interface PurgeScopes {
  readonly urls: string[];
  readonly prefixes: string[];
  readonly tags: string[];
  readonly hosts: string[];
  everything: boolean;
}

/** The scope options of `meridian purge`. */
export interface ScopeOptions {
  readonly url?: readonly string[];
  readonly prefix?: readonly string[];
  readonly tag?: readonly string[];
  readonly host?: readonly string[];
  readonly everything?: boolean;
}

export type GatheredScopes =
  | { readonly kind: "scopes"; readonly scopes: PurgeScopes }
  | { readonly kind: "invalid"; readonly detail: string };

/**
 * Merges options and list. A line is a URL, or `url:`, `prefix:`, `tag:` or `host:` and a value; empty lines and those
 * that begin with `#` are skipped. "Everything" is an option only: a stray line must never purge everything.
 */
export function gatherScopes(options: ScopeOptions, list: string | undefined): GatheredScopes {
  const scopes: PurgeScopes = {
    urls: [...(options.url ?? [])],
    prefixes: [...(options.prefix ?? [])],
    tags: [...(options.tag ?? [])],
    hosts: [...(options.host ?? [])],
    everything: options.everything === true,
  };
  for (const [index, line] of (list ?? "").split(/\r?\n/).entries()) {
    const text = line.trim();
    if (text === "" || text.startsWith("#")) continue;
    if (!addLine(scopes, text)) {
      return {
        kind: "invalid",
        detail: `line ${index + 1} is not a scope: "${text.slice(0, 80)}". A line is a URL, or url:, prefix:, tag: or host: and a value`,
      };
    }
  }
  const count = scopes.urls.length + scopes.prefixes.length + scopes.tags.length + scopes.hosts.length;
  if (scopes.everything && count > 0) {
    return { kind: "invalid", detail: "--everything includes all other scopes: use it alone" };
  }
  if (!scopes.everything && count === 0) {
    return {
      kind: "invalid",
      detail: "give URLs, --prefix, --tag, --host or --everything, or a list with --file FILE (- is standard input)",
    };
  }
  if (count > LIMITS.purgeScopes) {
    return {
      kind: "invalid",
      detail: `${count} scopes exceed the limit of ${LIMITS.purgeScopes} per purge: split the list, or purge a tag or prefix`,
    };
  }
  return { kind: "scopes", scopes };
}

const FIELDS = { url: "urls", prefix: "prefixes", tag: "tags", host: "hosts" } as const;

/** Returns whether the line is a scope. */
function addLine(scopes: PurgeScopes, text: string): boolean {
  const [, kind = "", value = ""] = /^(url|prefix|tag|host):\s*(\S.*)$/i.exec(text) ?? [];
  if (value !== "") scopes[FIELDS[kind.toLowerCase() as keyof typeof FIELDS]].push(value);
  else if (/^(https?:)?\/\//i.test(text)) scopes.urls.push(text);
  else return false;
  return true;
}

/** `2 URLs, tag release-7`: a purge's scopes on one line. */
export function describeScopes(scopes: Readonly<PurgeScopes>): string {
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
