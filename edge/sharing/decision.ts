// What a request on a cached route may share, and who may share its response. docs/caching-rules.md has the rules.
// Two rules pull against each other. A shared response must be made from the key alone, or one client could poison the
// cache. A private response must be made from the whole request, or the site would behave differently. Only a response
// shows which of the two a URL has. So the first request for an unknown URL goes whole, as a *scout*, and its response
// decides what the others may share. So does a request whose cookies or credentials may change a stored response
// (traits.ts). A wrong prediction never lets one client's response reach another.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { hasRenderedTag } from "../http/freshness.ts";
import { decideStore, isOriginError, permitsOthers, type StoreRefusal, type StoreResponse } from "../http/store.ts";
import { selectDirectives } from "../http/targeted.ts";
import type { Policy, StoredResponse } from "../http/terms.ts";
import { varyOf } from "../http/vary.ts";
import { withoutPlatformCookies } from "../request/cookies.ts";
import { holdsFile } from "../request/static-files.ts";
import type { Clearance, ResponseOutline } from "../tier/wire.ts";
import { cookiesSetBy, isDeletion, missesCookies } from "./guest-cookies.ts";
import { wholeStatus } from "./outline.ts";
import { mayAnswer } from "./recipient.ts";
import { leavesSite } from "./redirects.ts";
import { isCleared, traitsInDoubt } from "./traits.ts";
import type { Trait, VisitorFacts } from "./visitor.ts";

/** Why a visitor gets a response of their own; these words appear in `Cache-Status` details. */
export type PrivateReason =
  | StoreRefusal
  | "bypass-cookie"
  | "cross-origin"
  | "parameters"
  | "fill-differs"
  | "fill-fails";

/** What a visitor may share with others. The shard decides that after its lookup. */
export type SharingDecision =
  /** The stored response answers. If it is stale, a shared fill renews it. */
  | { readonly kind: "stored" }
  /** It joins a shared fill, or begins one. */
  | { readonly kind: "fill" }
  /**
   * It goes whole while others wait, or waits for the request that does. `traits`: those that keep it from a stored
   * response.
   */
  | { readonly kind: "scout"; readonly traits: readonly Trait[] }
  /** It goes whole, at once, and from the edge if possible. */
  | { readonly kind: "private"; readonly reason: PrivateReason };

/** What earlier responses have shown about a URL, for visitors like this one. */
export interface Prediction {
  /** Whether any response for its key has been seen. */
  readonly isKnown: boolean;
  /** What a shared fill should get; absent unless that is expected to be stored. */
  readonly expected?: ResponseOutline | undefined;
  /** The last fill could not be shared. */
  readonly isDoubted?: boolean;
  /** Why such visitors got private responses. */
  readonly privateBy?: PrivateReason | undefined;
  readonly clearance?: Clearance;
  /** The names of traits that count as cleared, because this client has brought too many new ones. */
  readonly waived?: readonly string[] | undefined;
  /** The request fields that the last response varied by. */
  readonly vary: readonly string[];
}

const STORED: SharingDecision = { kind: "stored" };
const FILL: SharingDecision = { kind: "fill" };
const SCOUT: SharingDecision = { kind: "scout", traits: [] };
const own = (reason: PrivateReason): SharingDecision => ({ kind: "private", reason });

/** What a request may share, by what is stored for its key and variant, and by what is known of its URL. */
export function decideSharing(
  visitor: VisitorFacts,
  stored: StoredResponse | undefined,
  { expected, privateBy, clearance, waived }: Prediction,
  { policy, now }: { readonly policy: Policy; readonly now: EpochMillis },
): SharingDecision {
  if (isOwnPage(visitor)) return own("bypass-cookie");
  const objection = stored && objectionTo(stored, visitor, policy);
  // A response that answers no second request counts as absent. Releases up to 0.4.0 have stored such responses.
  if (stored !== undefined && objection !== "vary") {
    if (objection !== undefined) return own(objection);
    const traits = unclearedTraits(stored, visitor, clearance, now).filter(({ name }) => !waived?.includes(name));
    // mutant: traits-without-doubt, with true
    if (traits.length === 0) return STORED;
    return privateBy === undefined ? { kind: "scout", traits } : own(privateBy);
  }
  if (visitor.isFill) return FILL;
  if (privateBy !== undefined) return own(privateBy);
  if (expected !== undefined) return FILL;
  // An event stream never ends, so no request may wait for it.
  if (visitor.wants === "events") return own("event-stream");
  // mutant: no-scouts
  return standsForWhole(visitor) ? FILL : SCOUT;
}

/** Whether a request is private whatever is stored. */
export const isOwnPage = ({ unkeyed, wants }: VisitorFacts): boolean =>
  unkeyed === "session" && (wants === "page" || wants === "events");

/** Whether a shared response answers a visitor, once the visitor's traits are cleared. */
export const suits = (response: StoredResponse, visitor: VisitorFacts, policy: Policy): boolean =>
  objectionTo(response, visitor, policy) === undefined;

type Head = Pick<StoredResponse, "status" | "fields">;

/** The traits of a visitor for which the origin may send another response than this one. */
export function doubtedTraits(response: Head, visitor: VisitorFacts): readonly Trait[] {
  const { fields } = response;
  const vary = varyOf(fields);
  const status = wholeStatus(response.status);
  const allowsOrigins = fields.has("access-control-allow-origin");
  const shared = { status, allowsOrigins, vary: vary.kind === "fields" ? vary.names : [] };
  return traitsInDoubt(visitor, shared, isFileFor(visitor, { status, fields }));
}

/** The traits that keep a visitor from a shared response. */
export const unclearedTraits = (
  response: Head,
  visitor: VisitorFacts,
  clearance: Clearance | undefined,
  now: EpochMillis,
): readonly Trait[] => doubtedTraits(response, visitor).filter((trait) => !isCleared(trait, clearance, now));

/** Why a visitor is private whose own cacheable response is not the shared one. */
export function differsBy({ unkeyed, isCrossOrigin }: VisitorFacts): PrivateReason {
  if (unkeyed === "session") return "bypass-cookie";
  if (unkeyed === "credentials") return "authorization";
  return unkeyed === "cookies" ? "cookie" : isCrossOrigin ? "cross-origin" : "fill-differs";
}

/** Whether a visitor's fill withholds nothing, so that it may have a response which cannot be shared. */
export const standsForWhole = ({ unkeyed, isTrusted, isForwarded }: VisitorFacts): boolean =>
  unkeyed === "nothing" || (isTrusted && isForwarded);

/** Why a cacheable response is certainly not what the origin would send to this visitor. */
function objectionTo(response: StoredResponse, visitor: VisitorFacts, policy: Policy): PrivateReason | undefined {
  const { unkeyed } = visitor;
  const verdict = mayAnswer(response, visitor, "same-variant");
  if (verdict !== "yes" && verdict !== "other-variant") return verdict;
  if (unkeyed === "nothing" || visitor.isTrusted) return undefined;
  if (visitor.parameters.length > 0 && leavesSite(response, visitor.url)) return "parameters";
  if (isFileFor(visitor, response) && isForBrowsers(response, visitor, policy)) return undefined;
  if (unkeyed === "session" && !(visitor.wants === "embedded" && holdsFile(response))) return "bypass-cookie";
  if (unkeyed === "credentials" && !isPublic(response, policy)) return "authorization";
  return isMeantForCaches(response, policy) ? undefined : "no-freshness";
}

/** What a response shows about its URL. */
export type Lesson =
  /** An error of the origin, or an answer to the client's own range or condition. */
  | { readonly kind: "nothing" }
  | { readonly kind: "shareable" }
  /** `unless`: it says nothing about visitors for whom these cookies are as it sets them. */
  | { readonly kind: "private"; readonly reason: PrivateReason; readonly unless?: readonly string[] };

/** What the response to a visitor's GET shows about sharing its URL with such visitors. */
export function lessonOf(answer: StoreResponse, visitor: VisitorFacts, policy: Policy): Lesson {
  if (isOriginError(answer.status) || answer.status === 412 || answer.status === 416) return { kind: "nothing" };
  const given = withoutPlatformCookies(answer.fields);
  const unless = cookiesSetBy(given, answer.receivedAt);
  // Deleting a cookie that the visitor lacks changes nothing.
  const isIdle = unless.length > 0 && unless.every(isDeletion) && !missesCookies(visitor, unless);
  const fields = isIdle ? given.only((name) => name !== "set-cookie") : given;
  const response = { ...answer, fields, status: wholeStatus(answer.status) };
  const decision = decideStore({ method: "GET", fields, personal: false }, response, policy);
  if (decision.kind === "refuse") {
    const { reason } = decision;
    const isOfGuests = reason === "set-cookie" && missesCookies(visitor, unless);
    return isOfGuests ? { kind: "private", reason, unless } : { kind: "private", reason };
  }
  const stored = { ...response, terms: decision.terms };
  // A withheld field is remembered by its name (request/withheld.ts), so that each request which it costs is counted.
  const clientFields = visitor.isForwarded ? visitor.clientFields : [];
  const reason = objectionTo(stored, { ...visitor, parameters: [], clientFields }, policy);
  return reason === undefined ? { kind: "shareable" } : { kind: "private", reason };
}

/** Whether a stored response shows that browsers may share its URL. */
export const isForBrowsers = (response: StoredResponse, visitor: VisitorFacts, policy: Policy): boolean =>
  (isFileFor(visitor, response) && !hasRenderedTag(response.fields)) || isMeantForCaches(response, policy);

/**
 * RFC 9111 lets a cache store a page that has only a validator. But servers add an entity tag to every personal page,
 * so a page is shared only if it has a lifetime or a stale window, or is a public file on the origin's disk.
 */
function isMeantForCaches({ fields, terms }: StoredResponse, policy: Policy): boolean {
  if (!terms.alwaysRevalidate && terms.freshFor + terms.staleWhileRevalidateFor > 0) return true;
  const { directives } = selectDirectives(fields, policy.targets);
  return directives.staleIfError !== undefined || (directives.public && fields.has("last-modified"));
}

/** RFC 9111 section 3.5, or the route overrides the origin. */
const isPublic = ({ fields }: StoredResponse, policy: Policy): boolean =>
  policy.edgeSeconds !== undefined || permitsOthers(selectDirectives(fields, policy.targets));

const isFileFor = ({ wants }: VisitorFacts, response: Head): boolean =>
  (wants === "asset" || wants === "download") && holdsFile(response);
