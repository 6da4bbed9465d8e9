// Which headers are forwarded to the next node (RFC 9110 section 7.6): neither hop-by-hop headers nor internal ones.
// `Via` and `CDN-Loop` record that the message passed through Meridian. Invariant: a sender cannot remove the headers
// that decide who may see a response by naming them in `Connection`. The RFC forbids that, and it is a known attack on
// caches.

import { HOP_BY_HOP, INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import { HeadersList } from "./headers-list.ts";
import { membersOf } from "./list.ts";

/** Meridian's name in `Via` and `CDN-Loop`. */
export const PSEUDONYM = "meridian";

/** End-to-end headers that `Connection` must not remove: each decides what a cache may do, or whose response it is. */
const END_TO_END: ReadonlySet<string> = new Set([
  "authorization",
  "cache-control",
  "cdn-cache-control",
  "cloudflare-cdn-cache-control",
  "cookie",
  "host",
  "set-cookie",
  "vary",
]);

/**
 * A copy without hop-by-hop headers and those that `Connection` names (RFC 9110 section 7.6.1, RFC 9111 section 3.1).
 * Callers apply it before any other rule of this folder reads a message.
 */
export const withoutHopByHop = (headers: HeadersList): HeadersList => headers.only(isEndToEnd(headers));

/** Returns a test of whether a header of this message is end-to-end, by its lower-case name. */
export function isEndToEnd(headers: HeadersList): (name: string) => boolean {
  const connection = headers.get("connection");
  const isOwn = (name: string) => !HOP_BY_HOP.has(name) && name !== "proxy-authentication-info";
  if (connection === undefined) return isOwn;
  const named = new Set(membersOf(connection).map((name) => name.toLowerCase()));
  return (name) => isOwn(name) && (!named.has(name) || END_TO_END.has(name));
}

/** Whether clients and origins may neither send nor see a header of this lower-case name. */
export const isInternal = (name: string): boolean => name.startsWith(INTERNAL_PREFIX);

export const withoutInternal = (headers: HeadersList): HeadersList => headers.only((name) => !isInternal(name));

/** The `Via` value with Meridian appended (RFC 9110 section 7.6.3). */
export const via = (existing: string | undefined): string =>
  existing === undefined || existing.trim() === "" ? `1.1 ${PSEUDONYM}` : `${existing}, 1.1 ${PSEUDONYM}`;

/** How often a request has already passed through Meridian, by its `CDN-Loop` (RFC 8586). */
export function loopOf(cdnLoop: string | undefined): number {
  if (cdnLoop === undefined) return 0;
  return membersOf(cdnLoop).filter((member) => membersOf(member, ";")[0]?.toLowerCase() === PSEUDONYM).length;
}

// Max-Forwards (RFC 9110 section 7.6.2). An intermediary responds to an OPTIONS request itself if the value is 0, and
// otherwise forwards it with one less. With other methods, and if the value is not a number, the header is forwarded
// unchanged. The rule also applies to TRACE, which is never forwarded.

/** The greatest `Max-Forwards` that is forwarded; the RFC lets each recipient choose one. */
const MAX_FORWARDS = 2 ** 31 - 1;

/**
 * Decrements an OPTIONS request's `Max-Forwards`. Returns the headers, or "final-recipient" if the request must not be
 * forwarded.
 */
export function countForward(method: string, headers: HeadersList): HeadersList | "final-recipient" {
  const value = method === "OPTIONS" ? headers.get("max-forwards")?.trim() : undefined;
  if (value === undefined || !/^\d+$/.test(value)) return headers;
  if (Number(value) === 0) return "final-recipient";
  const next = HeadersList.from(headers);
  next.set("max-forwards", `${Math.min(Number(value) - 1, MAX_FORWARDS)}`);
  return next;
}

/**
 * Filters a request's headers for a call to another node. `Connection` stays, but other hop-by-hop headers go: the
 * platform would act on `Upgrade`, and framing headers would make the node wait for content or for dropped trailers
 * (RFC 9110 section 6.5.1). Without an `upload`, `Content-Length` goes too, because the node would expect a body even
 * for a length of 0.
 */
export const forNextNode = (headers: HeadersList, upload: unknown): HeadersList =>
  headers.only(
    (name) => name === "connection" || !(HOP_BY_HOP.has(name) || (upload === undefined && name === "content-length")),
  );
