// One visitor's cookies for one site (RFC 6265 section 5.3), simplified for a short visit. Time passes only when `age`
// is called. Domains are not enforced: `meridian doctor` reports a wrong one once, instead of all its consequences.

import type { EpochMillis, Millis } from "../../config/runtime/units.ts";

/** The maximum number of cookies in a jar. Browsers keep at least as many for a site (RFC 6265 section 6.1). */
const COMPARED_COOKIES = 50;

export interface ParsedCookie {
  readonly name: string;
  readonly value: string;
  /** The cookie's attributes, by lower-case name. */
  readonly attributes: ReadonlyMap<string, string>;
}

export function parseSetCookie(line: string): ParsedCookie {
  const [[name, value] = ["", ""], ...rest] = line.split(";").map((part): [string, string] => {
    const [left = "", ...right] = part.split("=");
    return [left.trim(), right.join("=").trim()];
  });
  return { name, value, attributes: new Map(rest.map(([attribute, text]) => [attribute.toLowerCase(), text])) };
}

/** Keeps at most `COMPARED_COOKIES` cookies, and ignores further ones. */
export class CookieJar {
  readonly #cookies = new Map<string, { readonly value: string; readonly path: string; leftMillis: number }>();

  /** Applies the `Set-Cookie` headers of a response to a request for `requestPath`. */
  receive(lines: readonly string[], requestPath: string, now: EpochMillis): void {
    for (const { name, value, attributes } of lines.map(parseSetCookie)) {
      const maxAge = attributes.get("max-age");
      // NaN for a session cookie, which therefore never expires.
      const leftMillis =
        maxAge === undefined ? Date.parse(attributes.get("expires") ?? "") - now : 1_000 * Number(maxAge);
      const isExpired = leftMillis <= 0;
      const path = attributes.get("path") ?? requestPath.slice(0, requestPath.lastIndexOf("/"));
      this.#cookies.delete(name);
      if (!isExpired && this.#cookies.size < COMPARED_COOKIES) this.#cookies.set(name, { value, path, leftMillis });
    }
  }

  /** Lets time pass, and deletes the cookies that expire in it. */
  age(by: Millis): void {
    for (const [name, cookie] of this.#cookies) {
      cookie.leftMillis -= by;
      if (cookie.leftMillis <= 0) this.#cookies.delete(name);
    }
  }

  /** The `name=value` pairs for a request. */
  pairsFor(requestPath: string): string[] {
    return [...this.#cookies]
      .filter(([, { path }]) => `${requestPath}/`.startsWith(path.endsWith("/") ? path : `${path}/`))
      .map(([name, { value }]) => `${name}=${value}`);
  }

  /** A copy of all values, by name. */
  values(): ReadonlyMap<string, string> {
    return new Map([...this.#cookies].map(([name, { value }]) => [name, value]));
  }
}
