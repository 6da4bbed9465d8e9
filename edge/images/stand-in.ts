// The one way in which an image fails: the original stands in for its rendition. The edge takes a reply only if it says
// that it is a rendition. So notes, errors, and the responses of shards without `images` all lead to the visitor's
// whole request, under the ordinary rules of sharing.

import { IMAGE_REASONS, type ImageReason } from "../../config/runtime/explain/image-reasons.ts";
import { discard } from "../body/source.ts";
import { parseCacheControl } from "../http/cache-control.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { membersOf } from "../http/list.ts";
import { varyOf } from "../http/vary.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import type { AdmittedRequest, ImageChoice } from "../request/admit.ts";
import { IMAGE_HEADER } from "../request/image-url.ts";
import { mayServe } from "../sharing/recipient.ts";
import { visitorOf } from "../sharing/visitor.ts";
import { FAILURES } from "../tier/failures.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import { IMAGE_LIMITS } from "./limits.ts";
import type { Original } from "./original.ts";
import { afterScout, scoutFor, whyNoRendition } from "./scout.ts";

/**
 * The temporary reasons for serving an original instead of a rendition. Only these shorten the browser's TTL: after a
 * permanent reason, a new request would get the original again.
 */
export const PASSING_REASONS: readonly ImageReason[] = ["settling", "per-day", "failed", "slow", "unavailable"];

/**
 * The follow-up request for an image after `reply`: a scout, the rendition again, or the original. Undefined if none is
 * needed.
 */
export const nextForImage = (serving: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined =>
  scoutFor(serving, reply) ?? afterScout(serving, reply) ?? standInFor(serving, reply);

/** Returns a request for the original image if `reply` lacks the requested rendition, and discards the reply's body. */
export function standInFor({ image, headers }: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined {
  if (image?.kind !== "rendition") return undefined;
  const reason = reply.kind === "response" ? whyUnusable(reply.response, headers, image.original) : "unavailable";
  if (reason === undefined) return undefined;
  if (reply.kind !== "refused") discard(reply.response.body);
  return { ...image.original, image: { kind: "stand-in", reason } };
}

/**
 * Why the original is served, according to a response's headers; undefined if they name no reason that this release
 * knows.
 */
export function reasonIn(headers: HeadersList): ImageReason | undefined {
  const word = headers.get(IMAGE_HEADER) ?? "";
  return Object.hasOwn(IMAGE_REASONS, word) ? (word as ImageReason) : undefined;
}

/**
 * The headers in `Vary` that do not make a rendition unusable. Meridian itself negotiates format and encoding, and
 * handles CORS. `mayServe` checks cookies.
 */
const HANDLED_HERE = ["accept", "accept-encoding", "origin", "cookie"];

function whyUnusable(response: UpstreamResponse, sent: HeadersList, whole: AdmittedRequest): ImageReason | undefined {
  const { status, headers, meta } = response;
  if (meta?.failure === FAILURES.tooLate.code) return "slow";
  if (!headers.has(IMAGE_HEADER) || (status !== 200 && status !== 304)) return reasonIn(headers) ?? "unavailable";
  const vary = varyOf(headers);
  const differs = (name: string) => !HANDLED_HERE.includes(name) && whole.headers.get(name) !== sent.get(name);
  if (vary.kind === "any" || vary.names.some(differs)) return "private";
  const visitor = visitorOf(whole.headers, whole.admitted, whole.admitted.route);
  return mayServe(response, visitor, "same-variant") === "yes" ? undefined : "private";
}

export function varyByAccept(headers: HeadersList): void {
  const vary = varyOf(headers);
  if (vary.kind === "headers" && !vary.names.includes("accept")) headers.append("vary", "Accept");
}

/** Completes the client's `headers` for an image, after the route's rules. `given` is the response as it was stored. */
export function markImage(headers: HeadersList, image: ImageChoice, given: Original): void {
  varyByAccept(headers);
  const reason = whyOriginal(image, given);
  if (reason === undefined || reason === "not-asked") return;
  headers.append("cache-status", `meridian-image;detail=${reason}`);
  if (PASSING_REASONS.includes(reason) && (given.status < 300 || given.status === 304)) shortenLifetime(headers);
}

function whyOriginal(image: ImageChoice, given: Original): ImageReason | undefined {
  if (image.kind === "rendition") return reasonIn(given.headers);
  return image.kind === "scout" ? (whyNoRendition(image, given, "visitor") ?? "unavailable") : image.reason;
}

const PROLONGING = /^(?:max-age|s-maxage|stale-while-revalidate|immutable)\b/i;

/**
 * Caps the TTL of a stand-in at `noteSeconds`. It never lets a cache store the response longer, or share it more
 * widely.
 */
function shortenLifetime(headers: HeadersList): void {
  const given = headers.get("cache-control") ?? "";
  const { maxAge = 0, sMaxAge, noStore, noCache } = parseCacheControl(given);
  if (noStore || noCache) return;
  const shortened = (name: string, seconds: number): string => `${name}=${Math.min(seconds, IMAGE_LIMITS.noteSeconds)}`;
  const directives = membersOf(given).filter((directive) => !PROLONGING.test(directive));
  directives.push(shortened("max-age", maxAge));
  if (sMaxAge !== undefined) directives.push(shortened("s-maxage", sMaxAge));
  headers.set("cache-control", directives.join(", "));
}
