// The tags by which a stored response can be purged, and the headers that clients do not get. A response with more tags
// than the limit is not stored, because a purge by a dropped tag would miss it. config/runtime/http/tag-headers.ts reads
// the tags from the headers.

import { TAG_HEADERS, tagsIn } from "../../config/runtime/http/tag-headers.ts";
import type { HeadersList } from "./headers-list.ts";
import { OWN_TARGETED_HEADER } from "./targeted.ts";

/**
 * The maximum number of purge tags on one response, as many as other CDNs accept. A response with more is not stored,
 * because a purge by a dropped tag would miss it.
 */
export const MAX_TAGS = 1_000;

/** A response's tags as they are written, without duplicates; at most `MAX_TAGS`. */
export const tagsOf = (headers: HeadersList): string[] => tagsIn(headers).slice(0, MAX_TAGS);

/** Whether a response has more tags than the limit, and so must not be stored. */
export const hasTooManyTags = (headers: HeadersList): boolean => tagsIn(headers).length > MAX_TAGS;

/**
 * Whether the header `name` lists purge tags, and a 304 (`update`) adds none to the stored response's. The stored list
 * is then kept, because an origin that renders nothing for a 304 may know only some of the page's tags.
 * **Decided: two lists are never joined.** Tags that change with each release would pile up until they pass `MAX_TAGS`.
 */
export function addsNoTag(name: string, stored: HeadersList, update: HeadersList): boolean {
  const split = TAG_HEADERS.get(name);
  if (split === undefined) return false;
  // Purges ignore case, but `Cache-Group-Invalidation` does not.
  const spell = (tag: string): string => (name === "cache-groups" ? tag : tag.trim().toLowerCase());
  const tagsOfHeader = (headers: HeadersList): string[] => split(headers.get(name) ?? "").map(spell);
  const known = new Set(["", ...tagsOfHeader(stored)]);
  return tagsOfHeader(update).every((tag) => known.has(tag));
}

/**
 * Moves the tags in a route's `tagHeader` to `Edge-Cache-Tag`. Every tier reads that header without knowing the route,
 * and no client gets it.
 */
export function adoptTags(headers: HeadersList, tagHeader: string | undefined): void {
  const name = tagHeader?.toLowerCase();
  const listed = name === undefined ? undefined : headers.get(name);
  if (name === undefined || listed === undefined) return;
  headers.delete(name);
  headers.append("edge-cache-tag", listed.replace(/[ \t,]+/g, ","));
}

/**
 * Headers meant for this cache alone. CDN-Cache-Control and Cache-Groups are preserved, because later caches may use
 * them.
 */
const CONTROL_HEADERS: ReadonlySet<string> = new Set([
  "cache-tag",
  "cloudflare-cdn-cache-control",
  "edge-cache-tag",
  "surrogate-control",
  "surrogate-key",
  OWN_TARGETED_HEADER,
]);

/** Whether a header of this lower-case name is meant only for this cache. Clients do not get it, but other tiers do. */
export const isControlHeader = (name: string): boolean => CONTROL_HEADERS.has(name);
