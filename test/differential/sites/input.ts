// An input is the part of a request that a site's response depends on. It has two sides: what the site's visitors send,
// and what the origin reads from a request.

import type { HeaderRecord, Request } from "../messages.ts";

/**
 * How an origin tells caches about its input. `vary`: by `Vary`, with a lifetime. `private`: no response may be stored.
 * `members`: guests get a lifetime and members `private`, without `Vary`. `silent`: all get a lifetime, without `Vary`.
 */
export type Declaration = "vary" | "private" | "members" | "silent";

/** What an origin has read from a request. */
export interface Reading {
  /** A `stranger` is refused or gets a teaser, like a request without a login. */
  readonly role: "guest" | "member" | "stranger";
  /** Appears in the body, and in the target of a redirect. */
  readonly text: string;
  /** The response headers that follow from the input. */
  readonly headers?: HeaderRecord;
}

/** What one visitor sends. */
export interface Trait {
  readonly headers: HeaderRecord;
  /** The request by which the visitor got its cookie, before its first visit. */
  readonly login?: Pick<Request, "method" | "target">;
}

export interface Input {
  readonly name: string;
  /** The header that `Vary` would name. */
  readonly header?: string;
  /** A site picks one of these. */
  readonly declarations: readonly Declaration[];
  /** Each visitor picks one of these, and passes its number. The first is that of an ordinary guest. */
  readonly traits: readonly ((visitor: number) => Trait)[];
  read(request: Request): Reading;
}

/** The trait of a visitor who sends nothing special. */
export const nothing = (): Trait => ({ headers: {} });

/** The input of a site that is the same for everybody. */
export const NO_INPUT: Input = {
  name: "none",
  declarations: ["silent", "silent", "silent", "private"],
  traits: [nothing],
  read: () => ({ role: "guest", text: "everybody" }),
};
