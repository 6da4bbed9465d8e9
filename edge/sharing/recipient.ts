// The one check before a response reaches a request for which it was not fetched (RFC 9111 section 4.1). Entries and
// copies ask it through suitability.ts; flights, shared errors, fetches in other codings, segments and the followers at an
// edge ask it themselves. Keys under which requests wait for each other only save requests: they are chosen before the
// response's `Vary` is known, and prove nothing. Freshness and purges are decided elsewhere.

import type { Route } from "../../config/schema/schema.ts";
import type { Fields } from "../http/fields.ts";
import { isOutage } from "../http/store.ts";
import type { StoredResponse } from "../http/terms.ts";
import { variantKey, varyOf } from "../http/vary.ts";
import type { ResponseFacts } from "../tier/wire.ts";
import { guestCookiesOf, missesCookies } from "./guest-cookies.ts";
import type { VisitorFacts } from "./visitor.ts";

/** The request for which a response was fetched: the fields that selected it, sorted, and their values as one text. */
export interface MadeFor {
  readonly vary: readonly string[];
  readonly variant: string;
}

/** A response that another request may get. */
export interface OfferedResponse extends Pick<StoredResponse, "status" | "fields"> {
  /** The names of its guest cookies, if its fields may lack them, as those of a 304 do. */
  readonly guestCookies?: readonly string[] | undefined;
}

/** The request that would get it, as a shared fill would have its fields, and the one for which it was fetched. */
export interface Pairing {
  readonly asked: Fields;
  readonly madeFor: MadeFor;
}

/** Why a response does not answer a request. All but the first are details in `Cache-Status`. */
export type Mismatch =
  /** The request needs the shared response for its own values of the fields that select. */
  | "other-variant"
  /** It varies by anything, or by what Meridian tells the origin about each client: it answers no second request. */
  | "vary"
  /** It was made without the visitor's cookie or credential, and varies by that. */
  | "cookie"
  | "authorization"
  /** The visitor lacks a cookie that the origin would set, or has one that it would delete. */
  | "set-cookie";

/**
 * Whether a response may answer a visitor's request, or why not. `pairing` is "same-variant" if the response was looked
 * up under the request's own variant, which compares the same texts.
 */
export function mayAnswer(
  response: OfferedResponse,
  visitor: VisitorFacts,
  pairing: Pairing | "same-variant",
): "yes" | Mismatch {
  const { fields, guestCookies = guestCookiesOf(fields) } = response;
  const vary = varyOf(fields);
  if (vary.kind === "any") return "vary";
  const { names } = vary;
  // mutant: vary-on-client-fields-ignored
  if (names.some((name) => visitor.clientFields.includes(name))) return "vary";
  // mutant: any-variant-answers
  if (pairing !== "same-variant" && !isSameVariant(pairing)) return "other-variant";
  // mutant: guest-without-a-cookie
  if (missesCookies(visitor, guestCookies)) return "set-cookie";
  // An origin that is down must not get a request from each visitor who has a cookie or a credential.
  const isDown = pairing !== "same-variant" && isOutage(response.status);
  if (visitor.isTrusted || isDown) return "yes";
  // A fill is anonymous, and an API may limit anonymous callers long before those with a key.
  // mutant: anonymous-errors-for-key-holders
  if (response.status === 429 && visitor.unkeyed === "credentials") return "authorization";
  // mutant: vary-cookie-ignored
  if (visitor.hasOwnCookie && names.includes("cookie")) return "cookie";
  // mutant: vary-on-credentials-ignored
  if (names.some((name) => isCredentialOf(visitor, name))) return "authorization";
  return "yes";
}

/** Whether a response may answer any request but the one for which it was fetched. */
export const mayAnswerOthers = (response: OfferedResponse, visitor: VisitorFacts): boolean =>
  mayAnswer(response, visitor, "same-variant") !== "vary";

/**
 * Whether a response comes from a node of an earlier release that may have given it without this check. Only nodes add
 * members to `Cache-Status`.
 */
export const isUnvetted = ({ forward }: Route, facts: ResponseFacts): boolean =>
  forward === "all" && facts.cacheStatus.length > 0 && facts.vetted === undefined;

const isSameVariant = ({ asked, madeFor }: Pairing): boolean => variantKey(madeFor.vary, asked) === madeFor.variant;

/** `Vary: Authorization` is taken to cover the other ways to log in, too. */
const isCredentialOf = ({ credentials, unkeyed }: VisitorFacts, name: string): boolean =>
  credentials.includes(name) || (name === "authorization" && unkeyed === "credentials");
