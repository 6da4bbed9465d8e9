// Evaluates a client's conditional headers against a response that a shard fetches, but does not store (RFC 9110
// section 13.2). Each is evaluated once: by the origin, or when the shard sends the response.
// **Decided: the origin gets no `If-None-Match`.** A bare 304 would not show that a file is public, so its returning
// visitors would never get it cached.
// **Decided: `If-Modified-Since` is ignored.** Forwarding it would cause bare 304s too. Evaluating it would let a
// browser's next user keep the previous user's picture, because a date does not say whose response the browser has.

import { HeadersList } from "./headers-list.ts";
import { evaluateConditions } from "./validate.ts";

/** The conditional headers that are forwarded to the origin with a client's whole request. */
export const conditionsForOrigin = (request: HeadersList): HeadersList =>
  request.only((name) => name === "if-match" || name === "if-unmodified-since");

/**
 * Evaluates the client's conditional headers that the origin has not seen. `sent` says whether the origin got the whole
 * request or a fill.
 */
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
