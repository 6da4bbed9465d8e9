// Reads the HTTP/1 requests of a site's purges (RFC 9112). Node's HTTP server cannot do that: its parser refuses the
// methods BAN, PURGEKEYS and PURGETAGS. Purges have no content, so a request with content is refused, and its connection
// must be closed. The content is never read as a further request, because any web page can send a POST with any text.

import { KiB } from "../../config/runtime/units.ts";

/** The longest request head: twice what Varnish accepts by default. */
export const RELAY_HEAD_BYTES = 64 * KiB;

/** A request without content. */
export interface RequestHead {
  readonly method: string;
  /** The request target, with bytes outside ASCII percent-encoded. */
  readonly target: string;
  /** The headers by lower-case name. Repeated lines are joined with commas. */
  readonly headers: ReadonlyMap<string, string>;
  readonly connection: "keep-alive" | "close";
}

export type ReadHead =
  /** `length`: how many bytes the request takes. */
  | { readonly kind: "head"; readonly head: RequestHead; readonly length: number }
  | { readonly kind: "incomplete" }
  | { readonly kind: "unreadable"; readonly status: 400 | 431; readonly detail: string };

const REQUEST_LINE = /^([\w-]{1,32}) ([!-~\x80-\xff]+) HTTP\/1\.([01])$/;
const HEADER_LINE = /^([!#$%&'*+.^`|~\w-]+):([\t -~\x80-\xff]*)$/;
/** An empty chunked body, which some HTTP libraries send with a request that has no content. */
const LAST_CHUNK = "0\r\n\r\n";

const unreadable = (detail: string): ReadHead => ({ kind: "unreadable", status: 400, detail });

/** The first request in the bytes that a connection has received. `received` has one character for each byte. */
export function readHead(received: string): ReadHead {
  const end = /\n\r?\n/.exec(received.slice(0, RELAY_HEAD_BYTES));
  if (end === null) {
    if (received.startsWith("\x16\x03")) return unreadable("the relay speaks plain HTTP, not TLS");
    if (received.length < RELAY_HEAD_BYTES) return { kind: "incomplete" };
    return { kind: "unreadable", status: 431, detail: `a request may have ${RELAY_HEAD_BYTES / KiB} KiB of headers` };
  }
  // An empty line may precede a request (RFC 9112 section 2.2).
  const [first = "", ...lines] = received
    .slice(0, end.index)
    .replace(/^\r?\n|\r$/g, "")
    .split(/\r?\n/);
  const [, method, target, minor] = REQUEST_LINE.exec(first) ?? [];
  if (method === undefined || target === undefined) return unreadable(`this is no HTTP/1 request: ${first}`);
  const headers = new Map<string, string>();
  for (const line of lines) {
    const [, name, value] = HEADER_LINE.exec(line) ?? [];
    if (name === undefined || value === undefined) return unreadable(`${method} ${target} has a malformed header`);
    const earlier = headers.get(name.toLowerCase());
    headers.set(name.toLowerCase(), earlier === undefined ? value.trim() : `${earlier},${value.trim()}`);
  }
  const headLength = end.index + end[0].length;
  const framing = headers.has("transfer-encoding") ? LAST_CHUNK : "";
  const content = received.slice(headLength, headLength + framing.length);
  if (!/^0+$/.test(headers.get("content-length") ?? "0") || !framing.startsWith(content)) {
    return unreadable(`${method} ${target} has a body, and the relay reads purges only from URLs and headers`);
  }
  if (content !== framing) return { kind: "incomplete" };
  const closes = minor === "0" || /\bclose\b/i.test(headers.get("connection") ?? "");
  const escaped = target.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  const head: RequestHead = { method, target: escaped, headers, connection: closes ? "close" : "keep-alive" };
  return { kind: "head", head, length: headLength + framing.length };
}
