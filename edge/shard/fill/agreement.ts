// A fill is a request that no client made, and some origins answer it in another way: they refuse a client without
// Accept-Language, or choose a type by Accept and do not say so. So its response is shared only if it agrees with what
// visitors got. A response that has set guest cookies must also have the same body, which may belong to those cookies.

import { isOriginError } from "../../http/store.ts";
import { setsGuestCookies } from "../../sharing/guest-cookies.ts";
import { agrees, compareBodies, outlineOf } from "../../sharing/outline.ts";
import type { Entry } from "../../store/entry.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import type { ResponseOutline } from "../../tier/wire.ts";
import type { Expectation } from "../store/predictor.ts";

export type Disagreement = "fill-differs" | "fill-fails";

export const isDisagreement = (reason: string): reason is Disagreement =>
  reason === "fill-differs" || reason === "fill-fails";

/** Why the response to a fill is not what visitors would get; undefined if nothing shows that. */
export function disagreementOf(answer: UpstreamAnswer, { outlines, isRecent }: Expectation): Disagreement | undefined {
  const { status, facts } = answer;
  if (facts?.answered.by === "none" || status === 412 || status === 416) return undefined;
  // Origins fail now and then. But one that has just answered a visitor probably needs something that fills withhold.
  if (isOriginError(status)) return isRecent || facts?.differs ? "fill-fails" : undefined;
  if (facts?.differs) return "fill-differs";
  const isFromCache = answer.madeOf === "stored" || ((facts?.cacheStatus.length ?? 0) > 0 && facts?.personal !== true);
  if (isFromCache) return undefined;
  const hasCookies = setsGuestCookies(answer);
  if (outlines.length === 0 && !hasCookies) return undefined;
  const own = outlineOf(hasCookies ? answer : { ...answer, body: undefined });
  // Origins reuse an entity tag for forms with different tokens, so a tag counts only if the body is not at hand.
  const hasSameBody = (other: ResponseOutline) =>
    (own.digest === undefined || other.digest !== undefined) && compareBodies(own, other) === "same";
  const isLike = (other: ResponseOutline) => agrees(own, other) && (!hasCookies || hasSameBody(other));
  return outlines.some(isLike) ? undefined : "fill-differs";
}

/** What the next fill must agree with, after this response was shared. */
export function expectedAfter({ response, body }: Pick<Entry, "response" | "body">): ResponseOutline {
  // A fill waits for its body if there is a digest to compare with.
  return setsGuestCookies(response) ? outlineOf({ ...response, body }) : { ...outlineOf(response), digest: undefined };
}
