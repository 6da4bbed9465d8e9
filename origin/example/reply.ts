// A reply as a value, and two features of all cacheable replies: conditional requests (RFC 9110 section 13) and single
// ranges (section 14). Pure; server.node.ts and shop.worker.ts send replies.

/** A reply's headers, in their order. A name may repeat. */
export type ReplyHeaders = readonly (readonly [name: string, value: string])[];

/** The response that a handler returns. */
export interface Reply {
  readonly status: number;
  readonly headers: ReplyHeaders;
  readonly body: string | Uint8Array;
}

/** A reply of this media type. */
export const typed = (status: number, type: string, body: string | Uint8Array, headers: ReplyHeaders): Reply => ({
  status,
  headers: [["Content-Type", type], ...headers],
  body,
});

export const html = (body: string, headers: ReplyHeaders, status = 200): Reply =>
  typed(status, "text/html; charset=utf-8", body, headers);

/** A JSON document, which is not stored unless `headers` say so. */
export const json = (value: unknown, headers: ReplyHeaders = [["Cache-Control", "no-store"]], status = 200): Reply =>
  typed(status, "application/json", `${JSON.stringify(value)}\n`, headers);

/** A request's headers, by lower-case name. */
export type RequestHeaders = Readonly<Record<string, string | string[] | undefined>>;

const text = (value: string | string[] | undefined): string | undefined =>
  Array.isArray(value) ? value.join(", ") : value;

const headerOf = (reply: Reply, name: string): string | undefined =>
  reply.headers.find((header) => header[0].toLowerCase() === name)?.[1];

/**
 * Headers that a 304 repeats from the 200 that it stands for (RFC 9110 section 15.4.5), and the tags that go with them.
 */
const REPEATED_IN_304 = new Set([
  "cache-control",
  "content-location",
  "etag",
  "expires",
  "last-modified",
  "vary",
  "surrogate-key",
]);

/** The reply, or 304 when the client has this version already (RFC 9110 section 13.2.2). */
export function conditional(reply: Reply, request: RequestHeaders): Reply {
  if (reply.status !== 200 || !isCurrent(reply, request)) return reply;
  return { status: 304, headers: reply.headers.filter(([name]) => REPEATED_IN_304.has(name.toLowerCase())), body: "" };
}

function isCurrent(reply: Reply, request: RequestHeaders): boolean {
  const noneMatch = text(request["if-none-match"]);
  const etag = headerOf(reply, "etag");
  if (noneMatch !== undefined) {
    const weak = (tag: string): string => tag.trim().replace(/^W\//, "");
    return noneMatch.trim() === "*" || (etag !== undefined && noneMatch.split(",").map(weak).includes(weak(etag)));
  }
  const since = Date.parse(text(request["if-modified-since"]) ?? "");
  return since >= Date.parse(headerOf(reply, "last-modified") ?? "");
}

/** A part of a representation: first and last byte, both included. */
export interface ReplyRange {
  readonly first: number;
  readonly last: number;
}

/**
 * The part of `length` bytes that a `Range` header selects: one range; everything (no header, another unit, several
 * ranges, or an `If-Range` other than `etag`); or nothing (416).
 */
export function readRange(request: RequestHeaders, length: number, etag: string): ReplyRange | "all" | "unsatisfiable" {
  const ifRange = text(request["if-range"]);
  const match = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(text(request.range) ?? "");
  if (match === null || (ifRange !== undefined && ifRange !== etag)) return "all";
  const [, from = "", to = ""] = match;
  if (from === "" && to === "") return "all";
  if (from === "") {
    const wanted = Math.min(Number(to), length);
    return wanted === 0 ? "unsatisfiable" : { first: length - wanted, last: length - 1 };
  }
  const [first, last] = [Number(from), to === "" ? length - 1 : Math.min(Number(to), length - 1)];
  if (to !== "" && Number(to) < first) return "all";
  return first >= length ? "unsatisfiable" : { first, last };
}
