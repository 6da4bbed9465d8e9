// Validation: the conditions that we send to the next tier and the effect of its 304 on the stored response (RFC 9111
// sections 3.2, 4.3.1, 4.3.3, 4.3.4), and clients' conditions on stored responses (section 4.3.2, RFC 9110 section
// 13.2.2). Invariant: a 304 never changes the headers that describe the stored bytes, and a 304 for another version
// changes nothing.

import { unmarked } from "../../config/runtime/http/marked-tag.ts";
import { parseCacheControl, UNLIMITED_WINDOW } from "./cache-control.ts";
import { originTag, plainMeta } from "./compression.ts";
import { equalsStrongly, equalsWeakly, tagsIn } from "./entity-tag.ts";
import { withoutHopByHop, withoutInternal } from "./forwardable.ts";
import { HeadersList } from "./headers-list.ts";
import { parseHttpDate } from "./http-date.ts";
import { isNoncePolicy } from "./nonce.ts";
import type { Policy, StoredResponse } from "./stored-response.ts";
import { addsNoTag } from "./tags.ts";

type Validated = Pick<StoredResponse, "status" | "headers">;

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

/** Whether the header `name` is tied to the exact bytes of the body, as `Content-Length` is. */
const isOfBytes = (headers: HeadersList, name: string): boolean =>
  OF_THE_BYTES.has(name) || isNoncePolicy(headers, name);

/**
 * Internal headers of a response that has passed a team's `fetchOrigin` (own-code/whole.worker.ts): the origin's own
 * headers, and the names of those that the hook has added.
 */
export const HOOK_HEADERS = { original: "meridian-internal-original", added: "meridian-internal-added" } as const;

/**
 * The internal header with the time since which a stored file has been missing at the origin
 * (shard/fetch/dropped-file.ts).
 */
export const DROPPED_AT_HEADER = "meridian-internal-dropped-at";

/** Servers evaluate conditions only where they would otherwise respond with 2xx (RFC 9110 section 13.2.1). */
const isSuccess = (status: number): boolean => status >= 200 && status < 300;

/**
 * Whether a stored response can be revalidated instead of fetched again. Only a success can: a 304 to the validators of
 * a 404 or a redirect would mean that the page exists now.
 */
export const canBeConfirmed = ({ status, headers }: Validated): boolean =>
  isSuccess(status) &&
  ((headers.get("etag") ?? "") !== "" || parseHttpDate(headers.get("last-modified")) !== undefined);

/**
 * Whether a response could change without its validator changing: it has no `ETag`, and was sent in the second of its
 * `Last-Modified` (RFC 9110 section 8.8.2.2).
 */
function mayChangeUnnoticed(headers: HeadersList): boolean {
  if ((headers.get("etag") ?? "") !== "") return false;
  const lastModified = parseHttpDate(headers.get("last-modified"));
  return lastModified !== undefined && lastModified === parseHttpDate(headers.get("date"));
}

/** The conditional headers for revalidating a stored response (RFC 9111 section 4.3.1); undefined if there are none. */
export function conditionsOf(stored: Validated): HeadersList | undefined {
  if (!canBeConfirmed(stored) || mayChangeUnnoticed(stored.headers)) return undefined;
  // Fetch unconditionally: Nuxt's 304 lacks the unlimited `stale-while-revalidate`, and would remove it for good. The
  // refresh runs in the background anyway.
  if (parseCacheControl(stored.headers.get("cache-control")).staleWhileRevalidate === UNLIMITED_WINDOW)
    return undefined;
  const conditions = new HeadersList();
  const tag = stored.headers.get("etag");
  if (tag !== undefined && tag !== "") conditions.append("if-none-match", tag);
  const lastModified = stored.headers.get("last-modified");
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
  request: HeadersList,
  stored: Validated & Partial<StoredResponse>,
): "proceed" | "not-modified" | "precondition-failed" {
  if (!isSuccess(stored.status)) return "proceed";
  const tag = stored.headers.get("etag");
  const ifMatch = request.get("if-match");
  if (ifMatch !== undefined) {
    // For a range, `If-Match` must name exactly the stored bytes. For a whole response, the same version in any
    // encoding will do.
    const isForPart = request.has("range") && plainMeta(stored.headers)?.encoding === undefined;
    const current = isForPart ? tag : unmarked(originTag(stored.headers) ?? "");
    if (!matches(ifMatch, current, equalsStrongly)) return "precondition-failed";
  } else {
    const ifUnmodifiedSince = parseHttpDate(request.get("if-unmodified-since"));
    if (ifUnmodifiedSince !== undefined) {
      const lastModified = parseHttpDate(stored.headers.get("last-modified"));
      if (lastModified !== undefined && lastModified > ifUnmodifiedSince) return "precondition-failed";
    }
  }
  const ifNoneMatch = request.get("if-none-match");
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch, tag, equalsWeakly) ? "not-modified" : "proceed";
  const ifModifiedSince = parseHttpDate(request.get("if-modified-since"));
  if (ifModifiedSince === undefined || stored.freshness?.ignoresDates) return "proceed";
  // Without Last-Modified, Date is used instead (RFC 9111 section 4.3.2).
  const modifiedAt = parseHttpDate(stored.headers.get("last-modified") ?? stored.headers.get("date"));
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
  stored: Pick<StoredResponse, "headers">,
  notModified: HeadersList,
  belief: Policy["notModified"] = "strict",
): boolean {
  if (belief === "lenient") return true;
  const tag = notModified.get("etag");
  const storedTag = stored.headers.get("etag");
  if (tag !== undefined && storedTag !== undefined) return equalsWeakly(tag, storedTag);
  const lastModified = parseHttpDate(notModified.get("last-modified"));
  const storedLastModified = parseHttpDate(stored.headers.get("last-modified"));
  if (lastModified !== undefined && storedLastModified !== undefined) return lastModified === storedLastModified;
  // An `ETag` on the 304, where the stored response has none, strongly suggests another version.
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
  const [tag, storedTag] = [head.headers.get("etag"), stored.headers.get("etag")];
  if (tag !== undefined && !equalsWeakly(tag, storedTag ?? "")) return "changed";
  const date = parseHttpDate(head.headers.get("last-modified"));
  if (date !== undefined && date !== parseHttpDate(stored.headers.get("last-modified"))) return "changed";
  const [length, storedLength] = [head.headers.get("content-length"), stored.headers.get("content-length")];
  const sameEncoding = head.headers.get("content-encoding") === stored.headers.get("content-encoding");
  if (sameEncoding && length !== undefined && storedLength !== undefined && length !== storedLength) return "changed";
  // Do not renew the stored response: the HEAD's later `Date` would make its `Last-Modified` look like a strong
  // validator.
  if (mayChangeUnnoticed(stored.headers)) return "nothing";
  return tag !== undefined || date !== undefined ? "same" : "nothing";
}

/**
 * The stored response's headers after a 304 that applies to it (RFC 9111 section 3.2). Each header of the update
 * replaces all lines with its name, except the ETag, the headers that describe the bytes, and a list of tags that adds
 * no tag. Age and Date come from the update or are removed: the old ones would falsify the response's age.
 */
export function mergeNotModified(
  stored: Pick<StoredResponse, "headers">,
  update: { readonly headers: HeadersList },
): HeadersList {
  const incoming = withoutInternal(withoutHopByHop(update.headers));
  const replaced = new Set(["age", "date", DROPPED_AT_HEADER]);
  for (const at of update.headers.all(DROPPED_AT_HEADER)) incoming.set(DROPPED_AT_HEADER, at);
  const stays = (name: string): boolean =>
    name === "etag" ||
    isOfBytes(stored.headers, name) ||
    isOfBytes(incoming, name) ||
    addsNoTag(name, stored.headers, incoming);
  if (update.headers.has(HOOK_HEADERS.original)) {
    // `fetchOrigin` has run again, so drop the headers that it added last time. Otherwise a page that has become
    // private would keep its lifetime.
    for (const name of stored.headers.get(HOOK_HEADERS.added)?.split(" ") ?? [])
      if (!stays(name) && name !== "vary") replaced.add(name);
    for (const name of Object.values(HOOK_HEADERS)) incoming.set(name, update.headers.get(name) ?? "");
  }
  for (const [name] of incoming) if (!stays(name)) replaced.add(name);
  const merged = new HeadersList();
  for (const [name, value] of stored.headers) if (!replaced.has(name)) merged.append(name, value);
  for (const [name, value] of incoming) if (replaced.has(name)) merged.append(name, value);
  return merged;
}

/**
 * The headers of a 304 to a client or to the previous tier: all that may update its stored copy (RFC 9110 section
 * 15.4.5 allows that), but none that describe the missing body.
 */
export function notModifiedHeaders(headers: HeadersList): HeadersList {
  const remaining = new HeadersList();
  for (const [name, value] of headers) if (!isOfBytes(headers, name)) remaining.append(name, value);
  return remaining;
}

/**
 * Request headers that a cache never forwards: they refer to one client's copy, or the cache sets them itself (RFC 9111
 * section 4.3.1).
 */
const CONDITIONS_AND_RANGE = [
  "if-none-match",
  "if-modified-since",
  "if-match",
  "if-unmodified-since",
  "if-range",
  "range",
];

/** A request's headers without those that concern the client's own copy. */
export const withoutConditionsAndRange = (request: HeadersList): HeadersList =>
  request.only((name) => !CONDITIONS_AND_RANGE.includes(name));

/**
 * Identifies a response's version by its `ETag`, or else its `Last-Modified`. Weak and strong tags with the same text
 * are equal (RFC 9110 section 8.8.3.2).
 */
export const versionOf = (headers: HeadersList): string | undefined =>
  unmarked(headers.get("etag") ?? "").replace(/^W\//, "") || headers.get("last-modified");
