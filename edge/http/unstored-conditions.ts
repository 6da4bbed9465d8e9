// A client's conditions on a response that a shard fetches, but does not store (RFC 9110 section 13.2). Each is
// evaluated once, by the origin or on release.
// **Decided: the origin gets no `If-None-Match`.** A bare 304 would not show that a file is public, so its returning
// visitors would never get it cached.

import { Fields } from "./fields.ts";
import { parseHttpDate } from "./http-date.ts";
import { evaluateConditions } from "./validate.ts";

/**
 * The conditions that a client's whole request keeps. Only the origin knows whether a page with an old date is still
 * the same: the browser's copy may be from before a login.
 */
export function conditionsForOrigin(request: Fields): Fields {
  const isDatedPage = !request.has("if-none-match") && /text\/html/i.test(request.get("accept") ?? "");
  const names = ["if-match", "if-unmodified-since", ...(isDatedPage ? ["if-modified-since"] : [])];
  return request.only((name) => names.includes(name));
}

/** The result of the conditions that the origin has not seen. `sent`: the client's whole request, or a fill. */
export function evaluateUnstored(
  request: Fields,
  response: { readonly status: number; readonly fields: Fields },
  sent: "whole" | "fill",
): ReturnType<typeof evaluateConditions> {
  const seen = sent === "whole" ? conditionsForOrigin(request) : new Fields();
  const applies = (name: string): boolean => name !== "if-modified-since" || isDated(response.fields);
  return evaluateConditions(
    request.only((name) => !seen.has(name) && applies(name)),
    response,
  );
}

/** Whether a response says since when it is unchanged. A date of its own second does not (RFC 9110 section 8.8.2.2). */
function isDated(fields: Fields): boolean {
  const modifiedAt = parseHttpDate(fields.get("last-modified"));
  return modifiedAt !== undefined && modifiedAt !== parseHttpDate(fields.get("date"));
}
