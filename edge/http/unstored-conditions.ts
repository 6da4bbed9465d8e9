// A client's conditions on a response that a shard fetches, but does not store (RFC 9110 section 13.2). Each is
// evaluated once, by the origin or on release.
// **Decided: the origin gets no `If-None-Match`.** A bare 304 would not show that a file is public, so its returning
// visitors would never get it cached.
// **Decided: `If-Modified-Since` is ignored.** Sending it would do the same harm. Evaluating it would let the next
// member who uses a browser keep the previous member's picture, because a date does not say whose response the browser
// has.

import { HeadersList } from "./headers-list.ts";
import { evaluateConditions } from "./validate.ts";

/** The conditions that a client's whole request keeps. */
export const conditionsForOrigin = (request: HeadersList): HeadersList =>
  request.only((name) => name === "if-match" || name === "if-unmodified-since");

/** The result of the conditions that the origin has not seen. `sent`: the client's whole request, or a fill. */
export function evaluateUnstored(
  request: HeadersList,
  response: { readonly status: number; readonly headers: HeadersList },
  sent: "whole" | "fill",
): ReturnType<typeof evaluateConditions> {
  const seen = sent === "whole" ? conditionsForOrigin(request) : new HeadersList();
  return evaluateConditions(
    request.only((name) => !seen.has(name) && name !== "if-modified-since"),
    response,
  );
}
