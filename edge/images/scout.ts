// Handles the first request for a *rendition*, a resized or converted copy, of an unknown image. The image may be
// private, so a *scout* goes first: the visitor's request with all of its headers (sharing/decide.ts).
//
// 1. A shield that does not know the original responds that it needs a scout (original-status.ts).
// 2. The edge sends the scout. The visitor gets the response as it is if that is private, cannot be resized, or may be
//    made anew for each request, like a captcha.
// 3. Otherwise the edge discards the body, and requests the rendition again. The shield now fetches the original.
//
// **Decided: the scout's body is not held.** It would occupy the connection and origin slot that the fill needs.

import type { ImageReason } from "../../config/runtime/explain/image-reasons.ts";
import { discard } from "../body/source.ts";
import { policyOf } from "../http/stored-response.ts";
import type { RegionsReply } from "../regions/region-failures.ts";
import type { AdmittedRequest, ImageChoice } from "../request/admit.ts";
import { IMAGE_HEADER, renditionIn } from "../request/image-url.ts";
import { mayBeOneOff } from "../sharing/one-off.ts";
import { findingOf } from "../sharing/referral.ts";
import { type Original, whyUnsuitable } from "./original.ts";
import { NEEDS_SCOUT } from "./original-status.ts";

type Scout = ImageChoice & { readonly kind: "scout" };

/** Returns a scout for the original image if the shield has replied `needs-scout`. A request gets at most one scout. */
export function scoutFor(serving: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined {
  const { image, sharing } = serving;
  if (image?.kind !== "rendition" || sharing?.original !== undefined) return undefined;
  if (reply.kind !== "response" || reply.response.headers.get(IMAGE_HEADER) !== NEEDS_SCOUT) return undefined;
  discard(reply.response.body);
  // The scout is always a GET, because the response to a HEAD would not lead to a fill.
  const whole = { ...image.original, method: "GET" };
  const scout = { kind: "scout", whole, rendition: serving } as const;
  return { ...whole, sharing: { ...whole.sharing, original: "scouting" }, image: scout };
}

/**
 * Returns the request for the rendition, to be repeated after its scout. Undefined if the visitor gets the scout's
 * `reply` instead.
 */
export function afterScout({ image, admitted }: AdmittedRequest, reply: RegionsReply): AdmittedRequest | undefined {
  if (image?.kind !== "scout" || admitted.handling !== "lookup") return undefined;
  if (reply.kind === "refused" || reply.kind === "referral") return undefined;
  const { response, isOwn: isForVisitor } = reply;
  if (whyNoRendition(image, response, isForVisitor ? "visitor" : "everybody") !== undefined) return undefined;
  discard(response.body);
  const { rendition } = image;
  return { ...rendition, sharing: { ...rendition.sharing, original: isForVisitor ? "scouted" : "shared" } };
}

/**
 * Why the visitor gets the scout's response instead of a rendition. Undefined if that response is a suitable public
 * image. `madeFor`: whether the origin got the visitor's headers, or a cache has sent its shared response.
 */
export function whyNoRendition(
  { whole, rendition }: Scout,
  given: Original,
  madeFor: "visitor" | "everybody",
): ImageReason | undefined {
  const { url, route, config } = whole.admitted;
  // Judge a 206 or a 304 for the visitor's range or condition like a 200.
  const response = given.status === 206 || given.status === 304 ? { ...given, status: 200 } : given;
  const policy = policyOf(route, config.maxRetentionSeconds);
  const wanted = { url, route, policy, rendition: renditionIn(rendition.headers, route) ?? "" };
  const reason = whyUnsuitable(response, wanted);
  if (reason !== undefined || madeFor === "everybody") return reason;
  // The response was made for one visitor, so it must show that a cache may store it and give it to others.
  const isCacheable = findingOf(whole, response, response.responseAt) !== undefined;
  const mayBeMadeAnew = mayBeOneOff(response, { policy, url });
  return isCacheable && !mayBeMadeAnew ? undefined : "private";
}
