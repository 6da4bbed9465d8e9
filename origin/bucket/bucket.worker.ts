// An R2 bucket as an origin: a path is an object's key (object-path.ts). GET and HEAD with ranges and conditions are
// served as by an HTTP server (RFC 9110); every other method gets 405, because a site's clients must not write to its
// bucket. Invariant: no request can make the bucket look broken. R2 rejects odd keys and conditions with exceptions,
// which would open the origin's breaker for all clients.

import { objectPath } from "./object-path.ts";

/** R2's maximum key length (its documentation, "Limits"). R2 refuses to look up a longer key. */
const KEY_BYTES = 1_024;

/** What an origin's binding can be besides an R2 bucket: a service, or a client certificate. */
export interface OriginBinding {
  fetch(url: string, init: RequestInit): Promise<Response>;
}

/** Wraps a binding so that requests can be sent to it, even if it is an R2 bucket. */
export const bindingOf = (binding: OriginBinding | R2Bucket | undefined): OriginBinding | undefined =>
  binding === undefined || "fetch" in binding ? binding : { fetch: (url, init) => serveFrom(binding, url, init) };

async function serveFrom(bucket: R2Bucket, url: string, init: RequestInit): Promise<Response> {
  const key = keyOf(url);
  if (new TextEncoder().encode(key).byteLength > KEY_BYTES) return notFound();
  const requestHeaders = new Headers(init.headers);
  if (init.method === "HEAD") {
    const found = await bucket.head(key);
    return found === null ? notFound() : new Response(null, { headers: headersOf(found) });
  }
  if (init.method !== "GET") return new Response(null, { status: 405, headers: { allow: "GET, HEAD" } });
  const ifRange = requestHeaders.get("if-range");
  if (requestHeaders.has("range") && ifRange !== null) {
    // If `If-Range` does not match, the whole object is sent (RFC 9110 section 13.1.5). R2 compares tags without their
    // quotes.
    const onlyIf = { etagMatches: ifRange.replaceAll('"', "") };
    const part = await bucket.get(key, { range: requestHeaders, onlyIf }).catch(() => null);
    if (part !== null && hasBody(part)) return responseOf(part);
    requestHeaders.delete("range");
  }
  // R2 may refuse a range beyond the object's end and a malformed entity tag. HTTP allows ignoring both (RFC 9110
  // sections 13.1 and 14.2).
  const found = await bucket
    .get(key, { onlyIf: requestHeaders, ...(requestHeaders.has("range") && { range: requestHeaders }) })
    .catch(() => bucket.get(key));
  if (found === null) return notFound();
  if (hasBody(found)) return responseOf(found);
  const isUnchanged = requestHeaders.has("if-none-match") || requestHeaders.has("if-modified-since");
  return new Response(null, { status: isUnchanged ? 304 : 412, headers: headersOf(found) });
}

/** R2 returns an object without a body if a condition was not met. */
const hasBody = (found: R2Object | R2ObjectBody): found is R2ObjectBody => "body" in found;

const notFound = (): Response => new Response(null, { status: 404 });

/** The key for a URL's path, percent-decoded. If an escape is malformed or not UTF-8, the whole key stays undecoded. */
function keyOf(url: string): string {
  const key = objectPath(new URL(url).pathname).slice(1);
  try {
    return decodeURIComponent(key);
  } catch {
    return key;
  }
}

function headersOf(object: R2Object): Headers {
  const headers = new Headers({
    etag: object.httpEtag,
    "last-modified": object.uploaded.toUTCString(),
    "accept-ranges": "bytes",
  });
  object.writeHttpMetadata(headers);
  headers.set("content-length", `${object.size}`);
  // R2 has no metadata for cache tags, so an upload may set them as custom metadata.
  const tags = object.customMetadata?.["cache-tag"];
  if (tags !== undefined) headers.set("cache-tag", tags);
  return headers;
}

function responseOf(object: R2ObjectBody): Response {
  const headers = headersOf(object);
  const { size } = object;
  // The platform sets all properties, the unused ones to undefined.
  const range: { readonly offset?: number; readonly length?: number; readonly suffix?: number } = object.range ?? {};
  const length =
    range.suffix === undefined ? (range.length ?? size - (range.offset ?? 0)) : Math.min(range.suffix, size);
  const offset = range.suffix === undefined ? (range.offset ?? 0) : size - length;
  if (length === size) return new Response(object.body, { headers });
  headers.set("content-length", `${length}`);
  headers.set("content-range", `bytes ${offset}-${offset + length - 1}/${size}`);
  return new Response(object.body, { status: 206, headers });
}
