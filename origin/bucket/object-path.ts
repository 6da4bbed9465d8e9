// Which object of a bucket a request means. **Decided: a bucket never gets a client's query.** On a signed request, S3
// reads the query as an operation: `?list-type=2` lists a private bucket, `?versionId=` returns deleted objects, and
// `?response-content-type=text/html` turns an uploaded picture into a page. `GET /` also lists the bucket, so a folder
// always means its index page.

import { UNESCAPE_ROUNDS, unescapedOnce } from "../../config/runtime/url/unescaping.ts";

/** The path of an object, from a request's path and query: `/docs/?a=1` means `/docs/index.html`. */
export function objectPath(target: string): string {
  const [path = ""] = target.split("?", 1);
  return path.endsWith("/") ? `${path}index.html` : path;
}

/**
 * Like `objectPath`, but escapes `+`, which S3 reads as a space. Also appends `index.html` to encoded folders, such as
 * `/docs%2F` or `/%5C`, which a server might list.
 */
export function s3Path(target: string): string {
  const path = objectPath(target).replaceAll("+", "%2B");
  return /%2f$|^(?:\/|%2f|%5c)+$/i.test(path) ? `${path}index.html` : path;
}

/** Matches `.` or `..` as a path segment, also in disguises such as `\..;` or with control characters. */
const DOT_SEGMENT = /[/\\]\p{Cc}*\.\p{Cc}*\.? *(?:$|[/\\;?#\p{Cc}])/u;

/**
 * Whether a server may find `.` or `..` among a path's segments. A server that stores objects as files resolves such
 * segments after it has verified the signature, so `/..%2Fother/a` reads another bucket.
 */
export function hasDotSegment(path: string): boolean {
  let text = path;
  for (let round = 0; round <= UNESCAPE_ROUNDS; round++) {
    if (DOT_SEGMENT.test(text)) return true;
    text = unescapedOnce(text);
  }
  return false;
}
