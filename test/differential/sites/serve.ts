// What a web server makes of a whole response if the request has a condition or a range, or is a HEAD.
// Conditions and ranges apply only to a success (RFC 9110 sections 13.2.1 and 14.2). It also chooses the content encoding.

import type { Request, Response } from "../messages.ts";
import type { Site } from "./site.ts";

/**
 * The response with the headers of a server that compresses. The body stays plain until it is sent. Ranges stay plain.
 */
export function negotiate({ encodings, weakensTags }: Site, request: Request, whole: Response): Response {
  if (encodings.length === 0) return whole;
  const { vary, etag } = whole.headers;
  const accepted = request.headers.range === undefined ? request.headers["accept-encoding"]?.split(/\s*,\s*/) : [];
  const encoding = encodings.find((offered) => accepted?.includes(offered));
  const headers = {
    ...whole.headers,
    vary: vary === undefined ? "accept-encoding" : `${vary}, accept-encoding`,
    ...(encoding !== undefined && { "content-encoding": encoding }),
    ...(encoding !== undefined && weakensTags && etag !== undefined && { etag: `W/${opaque(etag)}` }),
  };
  return { ...whole, headers };
}

/** The response with its `Content-Length`, which a server that sends chunks omits. */
export function serve(request: Request, whole: Response): Response {
  if (whole.status === 200 && isRefused(request, whole)) return { status: 412, headers: {}, body: "" };
  if (whole.status === 200 && isUnchanged(request, whole)) {
    const { "content-type": _type, "content-encoding": _encoding, ...headers } = whole.headers;
    return { status: 304, headers, body: "" };
  }
  const { status, headers, body } = (whole.status === 200 ? partOf(request, whole) : undefined) ?? whole;
  return {
    status,
    headers: { ...headers, "content-length": `${body.length}` },
    body: request.method === "HEAD" ? "" : body,
  };
}

const opaque = (tag: string): string => tag.trim().replace(/^W\//, "");

/** Whether a read's precondition fails. An API evaluates its writes by itself. */
function isRefused({ method, headers: requestHeaders }: Request, { headers }: Response): boolean {
  if (method !== "GET" && method !== "HEAD") return false;
  const tags = requestHeaders["if-match"]?.split(/\s*,\s*/);
  if (tags !== undefined) return !tags.some((tag) => tag === "*" || (tag === headers.etag && !tag.startsWith("W/")));
  return Date.parse(headers["last-modified"] ?? "") > Date.parse(requestHeaders["if-unmodified-since"] ?? "");
}

function isUnchanged({ headers: requestHeaders }: Request, { headers }: Response): boolean {
  const tags = requestHeaders["if-none-match"]?.split(",").map(opaque);
  if (tags?.includes("*")) return true;
  if (tags !== undefined) return headers.etag !== undefined && tags.includes(opaque(headers.etag));
  return Date.parse(headers["last-modified"] ?? "") <= Date.parse(requestHeaders["if-modified-since"] ?? "");
}

/** The response to a single range, unless `If-Range` names another version. */
function partOf({ method, headers: requestHeaders }: Request, { headers, body }: Response): Response | undefined {
  const [, from, to] = /^bytes=(\d*)-(\d*)$/.exec(requestHeaders.range ?? "") ?? [];
  if (method !== "GET" || from === undefined) return undefined;
  const version = requestHeaders["if-range"];
  const strong = [headers.etag, headers["last-modified"]].filter((validator) => !validator?.startsWith("W/"));
  if (version !== undefined && !strong.includes(version)) return undefined;
  const first = from === "" ? Math.max(0, body.length - Number(to)) : Number(from);
  const last = Math.min(from === "" || to === "" ? body.length : Number(to), body.length - 1);
  if (first > last) return { status: 416, headers: { "content-range": `bytes */${body.length}` }, body: "" };
  return {
    status: 206,
    headers: { ...headers, "content-range": `bytes ${first}-${last}/${body.length}` },
    body: body.slice(first, last + 1),
  };
}
