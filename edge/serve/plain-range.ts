// Keeps range requests working despite Meridian's compression. A body that Meridian has compressed supports no ranges
// (http/compression.ts), so the edge sends the request once more, without `Accept-Encoding`. The client then gets the
// bytes that the origin would have sent.
// **Decided: the first request still has `Accept-Encoding`.** Only a response shows whether the origin compresses by
// itself, and such an origin's ranges must stay as they are.

import { discard } from "../body/source.ts";
import { decodedHeaders, plainMeta } from "../http/compression.ts";
import { selectRange } from "../http/range.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import type { AdmittedRequest } from "../request/admit.ts";

/**
 * The request for a range of the uncompressed bytes, if `reply` has a whole compressed body instead of the range. That
 * body is then discarded.
 */
export function forPlainRange(serving: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined {
  const { method, headers } = serving;
  if (method !== "GET" || !headers.has("range") || !headers.has("accept-encoding")) return undefined;
  if (reply.kind !== "response" || plainMeta(reply.response.headers)?.encoding === undefined) return undefined;
  const plain = { status: reply.response.status, headers: decodedHeaders(reply.response.headers) };
  // The length of 1 is a dummy: whether the range applies does not depend on the length.
  if (selectRange(headers.get("range"), headers.get("if-range"), plain, 1).kind === "whole") return undefined;
  discard(reply.response.body);
  return { ...serving, headers: headers.only((name) => name !== "accept-encoding") };
}
