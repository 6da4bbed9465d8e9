// Which requests are cached by their content (body): a QUERY (RFC 10008), and a POST that its route declares safe. The
// edge reads the content within limits (request-content.worker.ts). If it is too large, too slow or may change
// something, the request is forwarded like any other upload.
// **Decided: a request that qualifies becomes a GET with content.** Coalescing, retries, stale responses and purges
// then need no rules of their own. Only the origin gets the client's method again.
// **Decided: ranges are ignored**, as RFC 9110 section 14.2 allows. So are the conditions of a POST, for which an
// origin would have to respond with 412 instead of 304 (section 13.1.2).

import { parseJson } from "../../config/runtime/parse-json.ts";
import type { Route } from "../../config/schema/schema.ts";
import { concat } from "../body/body-parts.ts";
import { HeadersList } from "../http/headers-list.ts";
import { withoutUnkeyedToken } from "./jwt.ts";

/** Whether responses to this method may be cached by the request's content. */
export const isCachedByContent = (method: string, { safePost }: Pick<Route, "safePost">): boolean =>
  method === "QUERY" || (method === "POST" && safePost !== "never");

/**
 * Whether a QUERY, or a POST on a route with `safePost`, changes nothing at the origin, and so may be cached by its
 * body.
 */
export const onlyReads = (
  method: string,
  { safePost }: Pick<Route, "safePost">,
  headers: HeadersList,
  content: Uint8Array,
) => method === "QUERY" || safePost === "always" || isGraphqlQuery(headers, content);

/**
 * Prepares the headers of a request that is cached by its body. Removes ranges, a POST's conditions, and a JWT that is
 * not in the key.
 */
export function headersWithContent(method: string, route: Route, sent: HeadersList): HeadersList {
  const headers = HeadersList.from(withoutUnkeyedToken(route, sent));
  for (const name of method === "POST" ? [...RANGES, ...CONDITIONS] : RANGES) headers.delete(name);
  return headers;
}

const RANGES = ["range", "if-range"];
const CONDITIONS = ["if-none-match", "if-modified-since", "if-match", "if-unmodified-since"];

/** The headers that say how to interpret a request's body. The origin gets them together with it. */
export const CONTENT_HEADERS = ["content-type", "content-encoding"] as const;

/** The input of the digest in a cache key: the request's `CONTENT_HEADERS` and its body (RFC 10008 section 2.7). */
export const keyedBytes = (headers: HeadersList, content: Uint8Array): Uint8Array => {
  const meaning = JSON.stringify(CONTENT_HEADERS.map((name) => headers.get(name) ?? null));
  return concat(new TextEncoder().encode(`${meaning}\n`), content);
};

// Whether a POST is a GraphQL query, which only reads, or may be a mutation (GraphQL over HTTP, "Request parameters").
// The document is not parsed. A document without the words `mutation` and `subscription` has no such operation, because
// keywords cannot be written in another way. A query that has one of these words elsewhere, as in a text, is forwarded
// without the cache. So is everything that cannot be read here: a compressed request, or a persisted operation whose
// document is missing or empty.

/** Whether the content of a POST consists of GraphQL queries alone: one request, or a batch. */
function isGraphqlQuery(headers: HeadersList, content: Uint8Array): boolean {
  const type = headers.get("content-type")?.split(";")[0]?.trim().toLowerCase();
  if (type !== "application/json" || headers.has("content-encoding")) return false;
  const parsed = parseJson(new TextDecoder().decode(content));
  const requests = Array.isArray(parsed) ? parsed : [parsed];
  return requests.length > 0 && requests.every(isQuery);
}

const isQuery = (request: unknown): boolean =>
  typeof request === "object" &&
  request !== null &&
  "query" in request &&
  typeof request.query === "string" &&
  request.query.includes("{") &&
  !/\b(?:mutation|subscription)\b/.test(request.query);
