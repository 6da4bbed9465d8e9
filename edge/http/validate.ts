// Validation: the conditions that we send to the next tier and the effect of its 304 on the stored response (RFC 9111
// sections 3.2, 4.3.1, 4.3.3, 4.3.4), and clients' conditions on stored responses (section 4.3.2, RFC 9110 section
// 13.2.2). Invariant: a 304 never changes the headers that describe the stored bytes, and a 304 for another version
// changes nothing.

import { unmarked } from "../../config/runtime/http/marked-tag.ts";
import { parseCacheControl, UNLIMITED_WINDOW } from "./cache-control.ts";
import { originTag, plainMeta } from "./compression.ts";
import { equalsStrongly, equalsWeakly, tagsIn } from "./entity-tag.ts";
import { Fields } from "./fields.ts";
import { withoutHopByHop, withoutInternal } from "./forwardable.ts";
import { parseHttpDate } from "./http-date.ts";
import { isNoncePolicy } from "./nonce.ts";
import type { Policy, StoredResponse } from "./stored-response.ts";

type Validated = Pick<StoredResponse, "status" | "fields">;

/**
 * Headers that describe the stored bytes. A 304 has no body, so its values for them do not apply (RFC 9111 section
 * 3.2). Content-Type is not included: the RFC requires that it is updated.
 */
const OF_THE_BYTES: ReadonlySet<string> = new Set([
  "content-length",
  "content-encoding",
  "content-range",
  "content-md5",
  "content-digest",
  "repr-digest",
  "digest",
]);

/** Whether the header `name` of a response holds only for that response's body. */
const isOfBytes = (fields: Fields, name: string): boolean => OF_THE_BYTES.has(name) || isNoncePolicy(fields, name);

/**
 * Internal headers of a response that has passed a team's `fetchOrigin` (own-code/whole.worker.ts): the origin's own
 * headers, and the names of those that the hook has added.
 */
export const HOOK_FIELDS = { original: "meridian-internal-original", added: "meridian-internal-added" } as const;

/** The internal header that says since when the origin lacks a stored file (shard/fetch/dropped-file.ts). */
export const DROPPED_AT_FIELD = "meridian-internal-dropped-at";

/** Servers evaluate conditions only where they would otherwise respond with 2xx (RFC 9110 section 13.2.1). */
const isSuccess = (status: number): boolean => status >= 200 && status < 300;

/**
 * Whether a stored response can be revalidated instead of fetched again. Only a success can: a 304 to the validators of
 * a 404 or a redirect would mean that the page exists now.
 */
export const canBeConfirmed = ({ status, fields }: Validated): boolean =>
  isSuccess(status) && ((fields.get("etag") ?? "") !== "" || parseHttpDate(fields.get("last-modified")) !== undefined);

/** Whether a response has no tag, and was sent in the second of its last change (RFC 9110 section 8.8.2.2). */
function mayChangeUnnoticed(fields: Fields): boolean {
  if ((fields.get("etag") ?? "") !== "") return false;
  const lastModified = parseHttpDate(fields.get("last-modified"));
  return lastModified !== undefined && lastModified === parseHttpDate(fields.get("date"));
}

/** The conditions with which the next tier can return 304 (RFC 9111 section 4.3.1); undefined if there are none. */
export function conditionsOf(stored: Validated): Fields | undefined {
  if (!canBeConfirmed(stored) || mayChangeUnnoticed(stored.fields)) return undefined;
  // Nuxt's 304 lacks the unlimited `stale-while-revalidate`, and would end it for good. No client waits for such a
  // refresh.
  if (parseCacheControl(stored.fields.get("cache-control")).staleWhileRevalidate === UNLIMITED_WINDOW) return undefined;
  const conditions = new Fields();
  const tag = stored.fields.get("etag");
  if (tag !== undefined && tag !== "") conditions.append("if-none-match", tag);
  const lastModified = stored.fields.get("last-modified");
  if (lastModified !== undefined && parseHttpDate(lastModified) !== undefined) {
    conditions.append("if-modified-since", lastModified);
  }
  return conditions;
}

/**
 * The result of a client's conditions on a GET or HEAD that a stored response would serve, in the order of RFC 9110
 * section 13.2.2. A cache may ignore If-Match and If-Unmodified-Since, but a client that fetches an object in parts
 * would then join two versions. Conditions apply only to successful responses (section 13.2.1).
 */
export function evaluateConditions(
  request: Fields,
  stored: Validated & Partial<StoredResponse>,
): "proceed" | "not-modified" | "precondition-failed" {
  if (!isSuccess(stored.status)) return "proceed";
  const tag = stored.fields.get("etag");
  const ifMatch = request.get("if-match");
  if (ifMatch !== undefined) {
    // A range needs the same bytes. A whole response only needs the same version, in any encoding.
    const isForPart = request.has("range") && plainMeta(stored.fields)?.encoding === undefined;
    const current = isForPart ? tag : unmarked(originTag(stored.fields) ?? "");
    if (!matches(ifMatch, current, equalsStrongly)) return "precondition-failed";
  } else {
    const ifUnmodifiedSince = parseHttpDate(request.get("if-unmodified-since"));
    if (ifUnmodifiedSince !== undefined) {
      const lastModified = parseHttpDate(stored.fields.get("last-modified"));
      if (lastModified !== undefined && lastModified > ifUnmodifiedSince) return "precondition-failed";
    }
  }
  const ifNoneMatch = request.get("if-none-match");
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch, tag, equalsWeakly) ? "not-modified" : "proceed";
  const ifModifiedSince = parseHttpDate(request.get("if-modified-since"));
  if (ifModifiedSince === undefined || stored.freshness?.ignoresDates) return "proceed";
  // Without Last-Modified, Date is used instead (RFC 9111 section 4.3.2).
  const modifiedAt = parseHttpDate(stored.fields.get("last-modified") ?? stored.fields.get("date"));
  return modifiedAt !== undefined && modifiedAt <= ifModifiedSince ? "not-modified" : "proceed";
}

function matches(value: string, tag: string | undefined, equals: (left: string, right: string) => boolean): boolean {
  if (value.trim() === "*") return true;
  return tag !== undefined && tagsIn(value).some((candidate) => equals(candidate, tag));
}

/**
 * Whether a 304 applies to the stored response (RFC 9111 section 4.3.4). The 304 is the response to a request with our
 * validators, so a 304 without validators applies. A different validator means a different version: fetch without
 * conditions. Tags are compared weakly, because servers that encode on the fly weaken the tag of the 200 and omit it in
 * the 304. A `lenient` route accepts every 304.
 */
export function appliesToStored(
  stored: Pick<StoredResponse, "fields">,
  notModified: Fields,
  belief: Policy["notModified"] = "strict",
): boolean {
  if (belief === "lenient") return true;
  const tag = notModified.get("etag");
  const storedTag = stored.fields.get("etag");
  if (tag !== undefined && storedTag !== undefined) return equalsWeakly(tag, storedTag);
  const lastModified = parseHttpDate(notModified.get("last-modified"));
  const storedLastModified = parseHttpDate(stored.fields.get("last-modified"));
  if (lastModified !== undefined && storedLastModified !== undefined) return lastModified === storedLastModified;
  // A tag where there was none strongly suggests another version, unless the date above matched.
  return tag === undefined || storedTag !== undefined;
}

/**
 * What a response to HEAD shows about the stored response to GET (RFC 9111 section 4.3.5). A different length proves a
 * change, but an equal one proves nothing. If the encodings differ, the HEAD describes another representation. A
 * resource that no longer exists has changed.
 */
export function headSays(stored: Validated, head: Validated): "same" | "changed" | "nothing" {
  if (head.status === 404 || head.status === 410) return stored.status === head.status ? "nothing" : "changed";
  if (head.status !== 200 || stored.status !== 200) return "nothing";
  const [tag, storedTag] = [head.fields.get("etag"), stored.fields.get("etag")];
  if (tag !== undefined && !equalsWeakly(tag, storedTag ?? "")) return "changed";
  const date = parseHttpDate(head.fields.get("last-modified"));
  if (date !== undefined && date !== parseHttpDate(stored.fields.get("last-modified"))) return "changed";
  const [length, storedLength] = [head.fields.get("content-length"), stored.fields.get("content-length")];
  const sameEncoding = head.fields.get("content-encoding") === stored.fields.get("content-encoding");
  if (sameEncoding && length !== undefined && storedLength !== undefined && length !== storedLength) return "changed";
  // The HEAD's later Date would make the stored date look reliable.
  if (mayChangeUnnoticed(stored.fields)) return "nothing";
  return tag !== undefined || date !== undefined ? "same" : "nothing";
}

/**
 * The stored response's headers after a 304 that applies to it (RFC 9111 section 3.2). Each header of the update
 * replaces all lines with its name, except the tag and the headers that describe the bytes. Age and Date come from the
 * update or are removed: the old ones would falsify the response's age.
 */
export function mergeNotModified(stored: Pick<StoredResponse, "fields">, update: { readonly fields: Fields }): Fields {
  const incoming = withoutInternal(withoutHopByHop(update.fields));
  const replaced = new Set(["age", "date", DROPPED_AT_FIELD]);
  for (const at of update.fields.all(DROPPED_AT_FIELD)) incoming.set(DROPPED_AT_FIELD, at);
  const stays = (name: string): boolean =>
    name === "etag" || isOfBytes(stored.fields, name) || isOfBytes(incoming, name);
  if (update.fields.has(HOOK_FIELDS.original)) {
    // The hook has run again. If it no longer adds a lifetime, because the page is now private, the old one must go.
    for (const name of stored.fields.get(HOOK_FIELDS.added)?.split(" ") ?? [])
      if (!stays(name) && name !== "vary") replaced.add(name);
    for (const name of Object.values(HOOK_FIELDS)) incoming.set(name, update.fields.get(name) ?? "");
  }
  for (const [name] of incoming) if (!stays(name)) replaced.add(name);
  const merged = new Fields();
  for (const [name, value] of stored.fields) if (!replaced.has(name)) merged.append(name, value);
  for (const [name, value] of incoming) if (replaced.has(name)) merged.append(name, value);
  return merged;
}

/**
 * The headers of a 304 to a client or to the previous tier: all that may update its stored copy (RFC 9110 section
 * 15.4.5 allows that), but none that describe the missing body.
 */
export function notModifiedFields(fields: Fields): Fields {
  const remaining = new Fields();
  for (const [name, value] of fields) if (!isOfBytes(fields, name)) remaining.append(name, value);
  return remaining;
}

/**
 * Request headers that a cache never forwards: they refer to one client's copy, or the cache sets them itself (RFC 9111
 * section 4.3.1).
 */
const OWN_FIELDS = ["if-none-match", "if-modified-since", "if-match", "if-unmodified-since", "if-range", "range"];

/** A request's headers without those that concern the client's own copy. */
export function withoutOwnFields(request: Fields): Fields {
  const fields = Fields.from(request);
  for (const name of OWN_FIELDS) fields.delete(name);
  return fields;
}

/**
 * Names a response's version. Weak and strong tags with the same text name the same version (RFC 9110 section 8.8.3.2).
 */
export const versionOf = (fields: Fields): string | undefined =>
  unmarked(fields.get("etag") ?? "").replace(/^W\//, "") || fields.get("last-modified");
