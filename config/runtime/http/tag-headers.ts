// Reads tags from the headers that origins already send for this and other CDNs: Cache-Tag and Edge-Cache-Tag (commas),
// Surrogate-Key (spaces), Cache-Groups (RFC 9875, a structured list of strings). Tags that no purge can name (empty,
// too long, with a space) are ignored. The cache and the command line both read them here, so they cannot disagree.

import { LIMITS } from "../../limits.ts";
import type { ReadableHeaders } from "./sign-of-cache.ts";
import { listOf } from "./structured.ts";

/** The headers that list tags, each with the function that splits its value. */
export const TAG_HEADERS: ReadonlyMap<string, (value: string) => string[]> = new Map([
  ["cache-tag", (value: string) => value.split(",")],
  ["edge-cache-tag", (value: string) => value.split(",")],
  // Also split at commas, which join repeated header lines. No key contains one.
  ["surrogate-key", (value: string) => value.split(/[ ,]/)],
  ["cache-groups", groupsIn],
]);

/** All tags of a response as they are written, without duplicates, in the order of their headers. */
export function tagsIn(headers: ReadableHeaders): string[] {
  const tags = new Set<string>();
  for (const [name, split] of TAG_HEADERS) {
    const value = headers.get(name);
    if (value === undefined) continue;
    for (const text of split(value)) {
      const tag = text.trim();
      if (isTag(tag)) tags.add(tag);
    }
  }
  return [...tags];
}

/** Whether a text is a valid tag: visible ASCII without commas, as in the control API. */
const isTag = (text: string): boolean => text.length <= LIMITS.tagCharacters && /^[\x21-\x2b\x2d-\x7e]+$/.test(text);

/**
 * The strings in a `Cache-Groups` header. Other members, and lists that do not parse, are ignored (RFC 9875 section 2).
 */
export function groupsIn(value: string | undefined): string[] {
  if (value === undefined) return [];
  return (listOf(value) ?? []).flatMap(([member]) => (typeof member === "string" ? [member] : []));
}
