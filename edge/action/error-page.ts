// A route's own pages, which replace the bodies of errors from the origin and from Meridian. The status and all headers
// that explain the error stay; headers that describe the old body are removed. Programs that request JSON get the
// problem document (RFC 9457), which is made for them. The page is selected when the response is sent, so a changed
// page applies at once, even to stored errors.

import type { Actions } from "../../config/schema/action-schema.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { membersOf } from "../http/list.ts";
import { addVary } from "./cors.ts";

export interface ErrorPage {
  readonly contentType: string;
  readonly body: string;
}
export type ErrorPages = ReadonlyMap<number | "4xx" | "5xx", ErrorPage>;

export const errorPages = (pages: NonNullable<Actions["errorPages"]>): ErrorPages =>
  new Map(
    pages.flatMap(({ statuses, contentType, body }) => statuses.map((status) => [status, { contentType, body }])),
  );

/** Headers that describe one body and would be wrong for another (RFC 9110 section 8, RFC 9530). */
const OF_THE_BODY = [
  "accept-ranges",
  "content-digest",
  "content-disposition",
  "content-encoding",
  "content-language",
  "content-length",
  "content-location",
  "content-md5",
  "content-range",
  "content-type",
  "digest",
  "etag",
  "last-modified",
  "repr-digest",
];

/**
 * Returns the route's error page for a response, and adapts the response's headers; undefined if the original body is
 * sent. A page for the exact status takes precedence over one for its class. Clients that want JSON get no page, so
 * `Vary: Accept` is added whenever a page exists.
 */
export function pageFor(
  pages: ErrorPages,
  request: HeadersList,
  response: { readonly status: number; readonly headers: HeadersList; readonly requestId: string },
): string | undefined {
  const { status, headers, requestId } = response;
  if (status < 400) return undefined;
  const page = pages.get(status) ?? pages.get(status < 500 ? "4xx" : "5xx");
  if (page === undefined) return undefined;
  addVary(headers, "Accept");
  if (wantsJson(request.get("accept"))) return undefined;
  for (const name of OF_THE_BODY) headers.delete(name);
  headers.set("content-type", page.contentType);
  return page.body.replaceAll("{{status}}", `${status}`).replaceAll("{{request-id}}", requestId);
}

/** Whether `Accept` names a JSON type, and not `text/html`. */
function wantsJson(accept: string | undefined): boolean {
  const types = membersOf(accept ?? "").map((member) => (member.split(";")[0] ?? "").trim().toLowerCase());
  return types.some((type) => type === "application/json" || type.endsWith("+json")) && !types.includes("text/html");
}
