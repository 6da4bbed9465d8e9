// Entity tags (RFC 9110 section 8.8.3) and their two comparisons: strong for parts of a body, weak for revalidation.
// Some servers send tags without quotes, and clients send them back: these are compared as plain text. Never throws; an
// invalid tag equals at most its own spelling.

import { unmarked } from "../../config/runtime/http/marked-tag.ts";

/** Strong comparison: the same spelling, and neither is weak (RFC 9110 section 8.8.3.2). */
export const equalsStrongly = (left: string, right: string): boolean =>
  left === right && left !== "" && !isWeak(left) && !isWeak(right);

/** Weak comparison: the same tag, ignoring the weakness prefix and Meridian's suffix `~meridian`. */
export const equalsWeakly = (left: string, right: string): boolean =>
  opaque(left) === opaque(right) && opaque(left) !== "";

/** The tags of `If-Match` or `If-None-Match`. A quoted tag may contain a comma. */
export const tagsIn = (value: string): string[] => value.match(/(?:[Ww]\/)?"[^"]*"|[^\s,]+/g) ?? [];

/** Whether an entity tag is weak. Only `W/` is valid (RFC 9110 section 8.8.3), but `w/` can mean nothing else. */
export const isWeak = (tag: string): boolean => /^[Ww]\//.test(tag);
const opaque = (tag: string): string => unmarked(isWeak(tag) ? tag.slice(2) : tag);
