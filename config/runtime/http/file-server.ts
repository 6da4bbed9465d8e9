// Recognizes responses from a file server by their headers. `ETag` and `Last-Modified` are not enough, because Rails
// and Django add both to pages that they render. The cache and `init` guess TTLs from this evidence. A server without
// it counts as an application, which costs hits but never serves an outdated page.

import { unmarked } from "./marked-tag.ts";
import type { ReadableHeaders } from "./sign-of-cache.ts";

/** Whether a response with these headers is a file from a disk or a bucket. */
export function isFromFileServer(headers: ReadableHeaders): boolean {
  const modifiedAt = Date.parse(headers.get("last-modified") ?? "");
  if (Number.isNaN(modifiedAt)) return false;
  // `Accept-Ranges` alone would miss files: servers omit it when they compress, and a bucket's website endpoint never
  // sends it.
  return (
    headers.get("accept-ranges") === "bytes" ||
    hasTime(headers.get("etag") ?? "", modifiedAt) ||
    headers.get("x-amz-request-id") !== undefined
  );
}

/** The entity tags of nginx, Apache, Express and others: a file's size and time in hexadecimal, and maybe an encoding. */
const SIZE_AND_TIME = /^(?:W\/)?"([0-9a-f]+(?:-[0-9a-f]+){1,2})(?:-[a-z]+)?"$/;
/** The units in which servers write a file's time into its entity tag: seconds, milliseconds or microseconds. */
const UNITS_OF_A_SECOND: readonly number[] = [1, 1e3, 1e6];

function hasTime(tag: string, modifiedAt: number): boolean {
  const numbers = SIZE_AND_TIME.exec(unmarked(tag))?.[1]?.split("-") ?? [];
  return numbers.some((number) =>
    UNITS_OF_A_SECOND.some((units) => Math.floor(Number.parseInt(number, 16) / units) * 1000 === modifiedAt),
  );
}
