// The cookies with which `doctor` visits a site as a logged-in user. Their values are secrets: no error repeats them,
// and they are removed from responses before anything is quoted from those.

import { bareValue } from "../../input/bare-value.ts";
import type { SeenResponse } from "../../site/response.ts";

/** Matches a cookie's `name=value` (RFC 6265 section 4.1.1), but not a bare base64 token that ends in `=`. */
const PAIR = /^[\w!#$%&'*+.^`|~:@[\]-]+=(?!=*$)[ -~]+$/;

/** The `name=value` pairs of a `Cookie` header as a browser shows it; undefined if it is not one. */
export function loginCookiesIn(text: string): readonly string[] | undefined {
  const pieces = bareValue(text)
    .replace(/^cookie:\s/i, "")
    .split(";")
    .map((piece) => piece.trim());
  const pairs = pieces.filter((piece) => !/^(?:[^=]+=)?$/.test(piece));
  return pairs.length > 0 && pairs.every((pair) => PAIR.test(pair)) ? pairs : undefined;
}

/** Shorter cookie values, such as `1` or `en`, are not hidden, because they occur in any page. */
const SECRET_LENGTH = 8;

/** Masks the secret values of the `name=value` `pairs` in a response's body and `Location`. */
export function withoutSecrets(
  response: SeenResponse,
  pairs: readonly string[],
  minLength = SECRET_LENGTH,
): SeenResponse {
  const secrets = pairs
    .map((pair) => bareValue(pair.slice(pair.indexOf("=") + 1)))
    .filter(({ length }) => length >= minLength)
    .flatMap((value) => [value, encodeURIComponent(value), new URLSearchParams(`v=${value}`).get("v") ?? value]);
  const hidden = (text: string): string => secrets.reduce((rest, secret) => rest.replaceAll(secret, "HIDDEN"), text);
  const { location } = response.headers;
  const headers = { ...response.headers, ...(location !== undefined && { location: hidden(location) }) };
  return { ...response, headers, body: hidden(response.body) };
}
