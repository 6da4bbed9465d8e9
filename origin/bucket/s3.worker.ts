// A private bucket of Amazon S3, or of a compatible service, as an origin (AWS Signature Version 4). **Decided: a
// bucket's request is built from scratch.** The signature lends the owner's rights to the request, and buckets act on
// headers that a web server ignores: SeaweedFS verifies `X-Forwarded-Host` as the host, and Amazon refuses an unsigned
// `x-amz-*`. Only the host and `x-amz-*` headers are signed, because the platform may change others on the way.
// Invariants: only GET and HEAD of one object are signed (object-path.ts), and no signed secret returns to a client.

import { AwsV4Signer } from "aws4fetch";
import { type Environment, secretNamed } from "../../config/rpc/environment.worker.ts";
import { USER_AGENT } from "../../config/runtime/http/user-agent.ts";
import type { Origin } from "../../config/schema/schema.ts";
import type { OriginRequest } from "../ports.ts";
import { hasDotSegment } from "./object-path.ts";

type Lines = OriginRequest<never>["headers"];
type Bucket = NonNullable<Origin["s3"]>;

/**
 * The headers that a bucket gets: those that select an object's bytes, the conditions, and those that the bucket's CORS
 * rules use.
 */
const FORWARDED_HEADERS: ReadonlySet<string> = new Set([
  "range",
  "accept-encoding",
  "if-range",
  "if-match",
  "if-none-match",
  "if-modified-since",
  "if-unmodified-since",
  "origin",
  "access-control-request-method",
  "access-control-request-headers",
]);

/**
 * The headers for a bucket, before the signature is added. Configured headers replace any others with the same names.
 */
export function bucketHeaders({ headers, configured = [] }: OriginRequest<unknown>): Lines {
  const own = [...configured];
  const replaced = new Set(own.map(([name]) => name.toLowerCase()));
  const forwarded = [...headers].filter(([name]) => FORWARDED_HEADERS.has(name.toLowerCase()));
  const usual: (readonly [string, string])[] = [["user-agent", USER_AGENT], ...forwarded];
  return [...usual.filter(([name]) => !replaced.has(name.toLowerCase())), ...own];
}

/** A request to a bucket. `path` is its URL's path before any parser has read it. */
export interface BucketRequest {
  readonly method: string;
  readonly path: string;
  readonly url: string;
  /** The signature's headers are added to this object. */
  readonly headers: Record<string, string>;
}

/**
 * Signs the request, calls `send`, and returns the bucket's response. Writes get 405, and a path that cannot name an
 * object gets 404, without a request to the bucket. A CORS preflight needs no signature. If the environment lacks a
 * secret, the request is unsigned too, and the bucket responds with 403, as to any stranger.
 */
export async function fetchFromBucket(
  environment: Environment,
  bucket: Bucket,
  { method, path, url, headers }: BucketRequest,
  send: () => Promise<Response>,
): Promise<Response> {
  const isRead = method === "GET" || method === "HEAD";
  if (!isRead && method !== "OPTIONS") return new Response(null, { status: 405, headers: { allow: "GET, HEAD" } });
  if (hasDotSegment(path)) return new Response(null, { status: 404 });
  const keys = keysOf(environment, bucket);
  if (!isRead || keys === undefined) return send();
  const signed = Object.entries(headers).filter(([name]) => name.toLowerCase().startsWith("x-amz-"));
  for (const [name] of signed) delete headers[name];
  const signer = new AwsV4Signer({ ...keys, url, method, headers: signed, region: bucket.region, service: "s3" });
  Object.assign(headers, Object.fromEntries((await signer.sign()).headers));
  const response = await send();
  const mayQuoteSecret = response.status === 400 || response.status === 403;
  return mayQuoteSecret && (keys.sessionToken !== undefined || signed.length > 0) ? withCodeOnly(response) : response;
}

/** The values of a bucket's secrets; undefined if one is missing. */
function keysOf(environment: Environment, bucket: Bucket) {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    bucket.accessKeyId,
    bucket.secretAccessKey,
    bucket.sessionToken,
  ].map((name) => name && secretNamed(environment, name)?.trim());
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined;
  if (bucket.sessionToken !== undefined && sessionToken === undefined) return undefined;
  return { accessKeyId, secretAccessKey, sessionToken };
}

/**
 * Reduces a bucket's error response to its error code. Amazon's errors can quote the session token or signed headers,
 * which clients must not see.
 */
async function withCodeOnly({ status, headers, body }: Response): Promise<Response> {
  const reader = body?.getReader();
  const first = await reader?.read();
  await reader?.cancel();
  const code = /<Code>\w{1,64}<\/Code>/.exec(new TextDecoder().decode(first?.value))?.[0] ?? "";
  const newHeaders = new Headers(headers);
  for (const name of ["content-length", "content-encoding", "transfer-encoding"]) newHeaders.delete(name);
  return new Response(body === null ? null : `<Error>${code}</Error>`, { status, headers: newHeaders });
}
