// Recognizes that an S3 bucket got a request at the wrong address or for the wrong region. Amazon returns 301 without a
// `Location` at another region's address, 307 at the global address of a new bucket, and 400 to a signature for another
// region. None of these is meant for a visitor, who cannot sign a request. The Worker and `doctor` share this rule.

import type { ReadableHeaders } from "./sign-of-cache.ts";

/** A bucket's response which says that the request went to the wrong address or region. */
export interface BucketRedirect {
  /** The bucket's region, if the response names it. */
  readonly region: string | undefined;
}

export const BUCKET_REGION = /^[a-z0-9-]{1,64}$/;

const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
const REGION_IN_HOST = /^https?:\/\/[^/]*\bs3[.-]([a-z]{2}(?:-[a-z]+){1,2}-\d)\./;

/**
 * Detects an S3 response which says that the request went to the wrong address or region. `configured` is the region in
 * the origin's settings.
 */
export function bucketRedirect(
  status: number,
  headers: ReadableHeaders,
  configured: string,
): BucketRedirect | undefined {
  const location = headers.get("location") ?? "";
  // The request to the bucket had no query, so a `Location` with one is a presigned URL, which is meant for the
  // visitor.
  if (location.includes("?")) return undefined;
  const named = headers.get("x-amz-bucket-region") ?? REGION_IN_HOST.exec(location)?.[1] ?? "";
  const region = BUCKET_REGION.test(named) ? named : undefined;
  const isForOtherRegion = status === 400 && region !== undefined && region !== configured;
  return REDIRECTS.has(status) || isForOtherRegion ? { region } : undefined;
}
