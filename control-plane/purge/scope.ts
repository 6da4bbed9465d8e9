// Parses and normalizes the scopes that users write, and gives each scope one key. purge-set.ts and purge-target.ts
// decide what a scope matches. Normalizing is idempotent, so hubs, shards and receipts spell a scope the same way.

import { LIMITS } from "../../config/limits.ts";
import { MASK } from "../../config/runtime/metrics/masked-url.ts";
import { normalHost } from "../../config/runtime/url/normal-host.ts";
import { normalizeUrl } from "../../config/runtime/url/normal-url.ts";
import type { Scope } from "./event.ts";

/** A normalized scope, or why the text is invalid. */
export type ParsedScope =
  { readonly kind: "scope"; readonly scope: Scope } | { readonly kind: "invalid"; readonly detail: string };

/** The member of the API's bodies that lists each kind of scope. */
export const SCOPE_FIELDS = { url: "urls", prefix: "prefixes", tag: "tags", host: "hosts" } as const;

export const EVERYTHING: Scope = { kind: "everything" };

const invalid = (detail: string): ParsedScope => ({ kind: "invalid", detail });

/** A scope's URL, prefix, tag or host. */
export function textOf(scope: Scope): string {
  switch (scope.kind) {
    case "url":
      return scope.url;
    case "prefix":
      return scope.prefix;
    case "tag":
      return scope.tag;
    case "host":
      return scope.host;
    case "everything":
      return "everything";
  }
}

/** A scope's key, such as `tag shoes`. Different scopes have different keys. */
export const scopeKey = (scope: Scope): string =>
  scope.kind === "everything" ? scope.kind : `${scope.kind} ${textOf(scope)}`;

/**
 * A URL as clients use it, or `//host/path` for both schemes. Invalid: no host, a fragment, a path that ends in `/*`,
 * or a URL that `normalizeUrl` refuses.
 */
export function parseUrlScope(text: string): ParsedScope {
  const result = parseUrl(text);
  if (result.kind === "invalid") return result;
  // A page whose name is an asterisk can still be purged, as `%2A`.
  if (/^[^?]*\/\*$/.test(result.url)) {
    const below = result.url.slice(0, -1);
    return invalid(`a URL names one page and has no *: to purge everything below ${below}, purge the prefix ${below}`);
  }
  return { kind: "scope", scope: { kind: "url", url: result.url } };
}

/**
 * The error message for a URL that looks like a pattern, such as `/app*`; undefined for any other.
 * By default, it advises purging a prefix.
 */
export function whyPattern(url: string, advice?: string): string | undefined {
  const [path = "", query] = url.split("?", 2);
  if (!path.includes("*") && query !== "*") return undefined;
  const folder = path.slice(0, path.lastIndexOf("/", `${path}*`.indexOf("*")) + 1);
  const instead = advice ?? `Purge the prefix ${query === "*" ? path : folder}`;
  return `a URL names one page, and * is no pattern. ${instead}, or write %2A for a real asterisk`;
}

/** Matches a segment or a query's value that a screen has masked. */
const MASKED_PART = new RegExp(`[/?&=]${MASK}(?:[/?&.]|$)`);
/** Matches a second scheme before the path begins, as a spreadsheet's formula makes it. */
const SECOND_SCHEME = /^(?:https?:)?\/\/[^/?#\s,;|]*https?:\//i;
/** Matches `#N/A`, `#REF!` and their like within a URL, where a formula had no value to insert. */
const FORMULA_ERROR = /(?<![\s,;|])#(?:N\/[A-Z]|[\xa1\xbf]?\p{Lu}[\p{Lu}/0]+[!?])(?![\p{L}\d])/u;

/** Why a written URL or prefix can name no page, although it parses; undefined if it can. */
export function whyNoPage(text: string): string | undefined {
  if (SECOND_SCHEME.test(text)) return "it has its scheme or its site twice: write each once";
  const [error] = FORMULA_ERROR.exec(text) ?? [];
  if (error !== undefined) return `${error} is a spreadsheet's error: correct its cell. If it is a fragment, delete it`;
  return MASKED_PART.test(text)
    ? `a part of this URL is masked (${MASK}): write the whole URL. If the character is real, write %E2%80%A6`
    : undefined;
}

/**
 * Parses a prefix: a URL or `//host/path` without a query. It matches whole segments: `https://h/a` covers `/a`, `/a/b`
 * and `/a?x`, not `/ab`.
 */
export function parsePrefixScope(text: string): ParsedScope {
  if (text.includes("?")) return invalid("a prefix has no query: it covers every query of its paths");
  if (text.endsWith("*")) return invalid("a prefix is written without *: it covers everything below its path");
  const result = parseUrl(text);
  return result.kind === "invalid" ? result : { kind: "scope", scope: { kind: "prefix", prefix: result.url } };
}

/** The parser for each kind of scope that has a text. */
export const SCOPE_PARSERS = { url: parseUrlScope, prefix: parsePrefixScope, tag: parseTagScope, host: parseHostScope };

/** A logged scope in this release's normal form. */
export function respelt(scope: Scope): Scope {
  if (scope.kind !== "url" && scope.kind !== "prefix") return scope;
  const parsed = scope.kind === "url" ? parseUrlScope(scope.url) : parsePrefixScope(scope.prefix);
  return parsed.kind === "scope" ? parsed.scope : scope;
}

/** A tag: 1 to 1024 visible ASCII characters without comma or space. It keeps its case, which matching ignores. */
export function parseTagScope(text: string): ParsedScope {
  if (text.length === 0 || text.length > LIMITS.tagCharacters) {
    return invalid(`a tag has 1 to ${LIMITS.tagCharacters} characters`);
  }
  if (!/^[!-+\--~]+$/.test(text)) return invalid("a tag is visible ASCII without comma or space");
  return { kind: "scope", scope: { kind: "tag", tag: text } };
}

/** An exact host without port, or `*.host` for its subdomains, which do not include the host itself. */
export function parseHostScope(text: string): ParsedScope {
  const wildcard = text.startsWith("*.");
  const name = wildcard ? text.slice(2) : text;
  if (/[/?#@\\]/.test(name)) return invalid("a host has no scheme or path");
  if (name.includes("*")) return invalid("* may only be the first label of a host: *.example.com");
  if (/^[^[].*:|\]:/.test(name)) return invalid("a host has no port: the purge covers all ports");
  const result = normalHost(name);
  if (result.kind === "invalid") return invalid("this is not a host name");
  const { name: host } = result;
  const isAddress = host.startsWith("[") || /^[0-9.]+$/.test(host);
  if (wildcard && isAddress) return invalid("an address has no subdomains");
  return { kind: "scope", scope: { kind: "host", host: wildcard ? `*.${host}` : host } };
}

/**
 * Expands `//host/path` to its HTTPS and HTTP URLs; an absolute URL or prefix is returned as it is. Shards then apply
 * their cache-key rules to the result.
 */
export function absoluteUrls(url: string): readonly string[] {
  if (!url.startsWith("//")) return [url];
  const urls: string[] = [];
  for (const scheme of ["https:", "http:"]) {
    // Normalized again, since a port may be the default of one scheme only.
    const result = normalizeUrl(`${scheme}${url}`);
    if (result.kind === "url") urls.push(result.url);
  }
  return urls;
}

type ParsedUrl = ReturnType<typeof normalizeUrl>;

function parseUrl(text: string): ParsedUrl {
  if (!text.startsWith("//")) {
    if (/^[a-z][a-z0-9+.-]*:/i.test(text) || text === "") return normalizeUrl(text);
    return { kind: "invalid", detail: "a URL is absolute: https://host/path, or //host/path for both schemes" };
  }
  const secure = normalizeUrl(`https:${text}`);
  const plain = normalizeUrl(`http:${text}`);
  if (secure.kind === "invalid") return secure;
  if (plain.kind === "invalid") return plain;
  const [one, other] = [secure.url.slice("https:".length), plain.url.slice("http:".length)];
  // The HTTP and HTTPS forms differ only if one dropped the port as its default. The longer form keeps the port.
  return { kind: "url", url: one.length > other.length ? one : other };
}
