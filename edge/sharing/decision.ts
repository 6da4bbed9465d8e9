// What a request on a cached route may share, and who may share its response. docs/caching.md shows it as a table.
// Two rules pull against each other. A shared response must be made from the key alone, or one client could poison the
// cache. A private response must be made from the whole request, or the site would behave differently. Only a response
// shows which of the two a URL has. So the first request for an unknown URL goes whole, as a *scout*, and its response
// decides what the others may share. A wrong prediction costs a request. It never lets a response reach the wrong
// client.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { equalsWeakly } from "../http/entity-tag.ts";
import { decideStore, isOriginError, permitsOthers, type StoreRefusal, type StoreResponse } from "../http/store.ts";
import { selectDirectives } from "../http/targeted.ts";
import type { Policy, StoredResponse } from "../http/terms.ts";
import { varyOf } from "../http/vary.ts";
import { withoutPlatformCookies } from "../request/cookies.ts";
import { holdsFile } from "../request/static-files.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { cookiesSetBy } from "./guest-cookies.ts";
import { lacksAny, mayAnswer } from "./recipient.ts";
import { leavesSite } from "./redirects.ts";
import type { VisitorFacts } from "./visitor.ts";

/** Why a visitor gets a response of their own; these words appear in `Cache-Status` details. */
export type PrivateReason = StoreRefusal | "bypass-cookie" | "cross-origin" | "parameters" | "fill-fails";

/** What a visitor may share with others. The shard decides that after its lookup. */
export type SharingDecision =
  /** The stored response answers. If it is stale, a shared fill renews it. */
  | { readonly kind: "stored" }
  /** It joins a shared fill, or begins one. */
  | { readonly kind: "fill" }
  /** It goes whole while others wait, or waits for the request that does. */
  | { readonly kind: "scout" }
  /** It goes whole, at once, and from the edge if possible. */
  | { readonly kind: "private"; readonly reason: PrivateReason };

/** What earlier responses have shown about a URL, for visitors like this one. */
export interface Prediction {
  /** Whether a shared fill is expected to be stored. */
  readonly isShareable: boolean;
  /** Why such visitors got private responses. */
  readonly privateBy?: PrivateReason | undefined;
  /** The last cacheable response to such a visitor's whole request. */
  readonly sample?: { readonly outline: ResponseOutline; readonly at: EpochMillis } | undefined;
  /** The request fields that the last response varied by. */
  readonly vary: readonly string[];
}

/** A shared response that could answer a request. */
export interface SharedResponse {
  readonly response: StoredResponse;
  readonly storedAt: EpochMillis;
}

const STORED: SharingDecision = { kind: "stored" };
const FILL: SharingDecision = { kind: "fill" };
const SCOUT: SharingDecision = { kind: "scout" };
const own = (reason: PrivateReason): SharingDecision => ({ kind: "private", reason });

/** What a request may share, by what is stored for its key and variant, and by what is known of its URL. */
export function decideSharing(
  visitor: VisitorFacts,
  stored: SharedResponse | undefined,
  { isShareable, privateBy, sample }: Prediction,
  policy: Policy,
): SharingDecision {
  const { wants, unkeyed, isCrossOrigin, isFill, isTrusted } = visitor;
  if (isOwnPage(visitor)) return own("bypass-cookie");
  const objection = stored && objectionTo(stored.response, visitor, policy);
  // A response that answers no second request counts as absent. Releases up to 0.4.0 have stored such responses.
  if (stored !== undefined && objection !== "vary") {
    if (objection !== undefined) return own(objection);
    const doubt = isFill ? undefined : doubtAbout(stored.response, visitor);
    if (doubt === undefined) return STORED;
    if (sample !== undefined && resembles(stored.response, sample.outline, visitor)) return STORED;
    if (privateBy !== undefined) return own(privateBy);
    // An older sample may differ only because the content has changed.
    return sample === undefined || sample.at < stored.storedAt ? SCOUT : own(doubt);
  }
  if (isFill) return FILL;
  if (privateBy !== undefined) return own(privateBy);
  const needsSample = isLoggedIn(visitor) && !asksForFile(visitor);
  if (isShareable && (sample !== undefined || !needsSample)) return FILL;
  // An event stream never ends, so no request may wait for it.
  if (wants === "events") return own("event-stream");
  const isAnonymousFile = wants === "file" && unkeyed === "usual" && !isCrossOrigin;
  // mutant: no-scouts
  return unkeyed === "nothing" || isAnonymousFile || isTrusted ? FILL : SCOUT;
}

/** Whether a request is private whatever is stored. */
export const isOwnPage = ({ unkeyed, wants }: VisitorFacts): boolean =>
  unkeyed === "session" && (wants === "page" || wants === "events");

/** Whether a shared response answers a visitor whatever is known of its URL. An edge's copies must. */
export const suits = (response: StoredResponse, visitor: VisitorFacts, policy: Policy): boolean =>
  (objectionTo(response, visitor, policy) ?? doubtAbout(response, visitor)) === undefined;

/**
 * Whether the visitor who began a shared fill may have its response, which cannot be shared. Otherwise the request is
 * repeated whole. A file is not fetched again, because its link may work only once.
 */
export const standsForWhole = (response: Pick<StoredResponse, "status" | "fields">, visitor: VisitorFacts): boolean =>
  visitor.unkeyed === "nothing" ||
  visitor.isTrusted ||
  (visitor.unkeyed === "usual" && visitor.wants === "file" && (holdsFile(response) || response.status === 404));

/** Why a cacheable response is certainly not what the origin would send to this visitor. */
function objectionTo(response: StoredResponse, visitor: VisitorFacts, policy: Policy): PrivateReason | undefined {
  const { unkeyed } = visitor;
  const verdict = mayAnswer(response, visitor, "same-variant");
  if (verdict !== "yes" && verdict !== "other-variant") return verdict;
  if (unkeyed === "nothing" || visitor.isTrusted) return undefined;
  if (visitor.parameters.length > 0 && leavesSite(response, visitor.url)) return "parameters";
  if (isFileFor(visitor, response)) return undefined;
  if (unkeyed === "session" && !(visitor.wants === "embedded" && holdsFile(response))) return "bypass-cookie";
  if (unkeyed === "credentials" && !isPublic(response, policy)) return "authorization";
  return isMeantForCaches(response, policy) ? undefined : "no-freshness";
}

/** Why only the origin's response to such a visitor can show whether a shared one is right. */
function doubtAbout(response: StoredResponse, visitor: VisitorFacts): PrivateReason | undefined {
  // mutant: credentials-without-doubt
  if (isLoggedIn(visitor) && !isFileFor(visitor, response)) {
    return visitor.unkeyed === "session" ? "bypass-cookie" : "authorization";
  }
  // Buckets send CORS fields and `Vary: Origin` only if the request has an Origin.
  const isUntried = visitor.isCrossOrigin && !allowsOrigins(response) && !variesBy(response, "origin");
  return isUntried ? "cross-origin" : undefined;
}

/** What a response shows about its URL. */
export type Lesson =
  /** An error of the origin, or an answer to the client's own range or condition. */
  | { readonly kind: "nothing" }
  | { readonly kind: "shareable" }
  /** `unless`: it says nothing about visitors who have these cookies. */
  | { readonly kind: "private"; readonly reason: PrivateReason; readonly unless?: readonly string[] };

/** What the response to a visitor's GET shows about sharing its URL with such visitors. */
export function lessonOf(answer: StoreResponse, visitor: VisitorFacts, policy: Policy): Lesson {
  if (isOriginError(answer.status) || answer.status === 412 || answer.status === 416) return { kind: "nothing" };
  const fields = withoutPlatformCookies(answer.fields);
  const response = { ...answer, fields, status: wholeStatus(answer.status) };
  const decision = decideStore({ method: "GET", fields, personal: false }, response, policy);
  if (decision.kind === "refuse") {
    const { reason } = decision;
    const unless = reason === "set-cookie" ? cookiesSetBy(fields) : [];
    return lacksAny(visitor, unless) ? { kind: "private", reason, unless } : { kind: "private", reason };
  }
  const stored = { ...response, terms: decision.terms };
  // A withheld field is remembered by its name (request/withheld.ts), so that each request which it costs is counted.
  const clientFields = visitor.isForwarded ? visitor.clientFields : [];
  const reason = objectionTo(stored, { ...visitor, parameters: [], clientFields }, policy);
  return reason === undefined ? { kind: "shareable" } : { kind: "private", reason };
}

/** Whether a stored response shows that browsers may share its URL. */
export const isForBrowsers = (response: StoredResponse, visitor: VisitorFacts, policy: Policy): boolean =>
  isFileFor(visitor, response) || isMeantForCaches(response, policy);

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

/** What is remembered of one client's response, to compare it with the shared one. */
export function outlineOf(response: Pick<StoredResponse, "status" | "fields">): ResponseOutline {
  const { status, fields } = response;
  const vary = varyOf(fields);
  return {
    status: wholeStatus(status),
    etag: fields.get("etag"),
    length: status === 200 && !fields.has("content-encoding") ? fields.get("content-length") : undefined,
    allowsOrigins: allowsOrigins(response),
    vary: vary.kind === "fields" ? vary.names : [],
  };
}

/** Whether nothing in their headers tells two responses apart. CORS fields count only if the visitor needs them. */
function resembles(shared: StoredResponse, own: ResponseOutline, { isCrossOrigin }: VisitorFacts): boolean {
  const { status, etag, length, allowsOrigins } = outlineOf(shared);
  return (
    status === own.status &&
    (allowsOrigins || !own.allowsOrigins || !isCrossOrigin) &&
    (etag === undefined || own.etag === undefined || equalsWeakly(etag, own.etag)) &&
    (length === undefined || own.length === undefined || length === own.length)
  );
}

const isLoggedIn = ({ unkeyed, isTrusted }: VisitorFacts): boolean =>
  !isTrusted && (unkeyed === "session" || unkeyed === "credentials");
const asksForFile = ({ wants }: VisitorFacts): boolean => wants === "file" || wants === "download";
const isFileFor = (visitor: VisitorFacts, response: StoredResponse): boolean =>
  asksForFile(visitor) && holdsFile(response);
const wholeStatus = (status: number): number => (status === 206 || status === 304 ? 200 : status);
const allowsOrigins = ({ fields }: Pick<StoredResponse, "fields">): boolean =>
  fields.has("access-control-allow-origin");

function variesBy({ fields }: StoredResponse, name: string): boolean {
  const vary = varyOf(fields);
  return vary.kind === "any" || vary.names.includes(name);
}
