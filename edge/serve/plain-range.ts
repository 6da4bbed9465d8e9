// Meridian's compression takes no range away. What it has compressed supports none (http/compression.ts), so the edge
// asks once more, without `Accept-Encoding`. The client then gets the bytes that the origin would have sent.
// **Decided: the first request keeps that header.** Only a response shows whether the origin compresses by itself, and
// its ranges must stay as they are.

import { discard } from "../body/source.ts";
import { decodedFields, plainMeta } from "../http/compression.ts";
import { selectRange } from "../http/range.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import type { AdmittedRequest } from "../request/admit.ts";

/** The request for a range of the plain bytes, if `reply` is a whole compressed body instead. That is then discarded. */
export function forPlainRange(serving: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined {
  const { method, fields } = serving;
  if (method !== "GET" || !fields.has("range") || !fields.has("accept-encoding")) return undefined;
  if (reply.kind !== "response" || plainMeta(reply.response.fields)?.encoding === undefined) return undefined;
  const plain = { status: reply.response.status, fields: decodedFields(reply.response.fields) };
  // Any length shows whether the range applies.
  if (selectRange(fields.get("range"), fields.get("if-range"), plain, 1).kind === "whole") return undefined;
  discard(reply.response.body);
  return { ...serving, fields: fields.only((name) => name !== "accept-encoding") };
}
