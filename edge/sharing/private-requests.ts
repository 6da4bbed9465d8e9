// Predicts at an edge which requests are private, such as those for /login or /cart. A shard would only refer them to
// the origin, so they need not fail while it is overloaded. A request with credentials counts as private, and any other
// as shared, unless the last reply for its URL and visitor group has shown the opposite. A wrong prediction costs an
// origin request or a 503, and never shares a response.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { visitorGroupOf } from "./hit-for-pass.ts";
import type { VisitorInfo } from "./visitor.ts";

/**
 * How many wrong predictions an isolate remembers, such as a private response to an anonymous visitor. Each is for one
 * cache key and visitor group.
 */
const MAX_EXCEPTIONS = 4_096;

type Sharing = "private" | "shared";

const usualFor = ({ unkeyed, wants }: VisitorInfo): Sharing =>
  wants === "events" || (wants !== "asset" && (unkeyed === "session" || unkeyed === "credentials"))
    ? "private"
    : "shared";

/** With `Vary: Cookie`, a page is private for guests with `_ga`, and shared for the others. */
const nameOf = (key: string, visitor: VisitorInfo): number =>
  hash32(`${key}\n${visitorGroupOf(visitor)} ${visitor.hasPresumedCookie}`);

export class PrivateRequests {
  readonly #exceptions = new Map<number, Sharing>();

  /** Records whether a shard's reply for this key and visitor was private or shared. */
  learn(key: string, visitor: VisitorInfo, sharing: Sharing): void {
    if (sharing !== usualFor(visitor)) setLatest(this.#exceptions, nameOf(key, visitor), sharing, MAX_EXCEPTIONS);
    else if (this.#exceptions.size > 0) this.#exceptions.delete(nameOf(key, visitor));
  }

  has(key: string, visitor: VisitorInfo): boolean {
    return (this.#exceptions.get(nameOf(key, visitor)) ?? usualFor(visitor)) === "private";
  }
}
