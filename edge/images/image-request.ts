// Decides at the edge which rendition of an image a visitor asks for. The route's guards have run before.
// A rendition is requested like a fill, so nothing of its visitor shapes it, and that request never goes from an edge to
// the origin. If it brings no rendition, the visitor's whole request for the original follows (stand-in.ts).

import type { ImageReason } from "../../config/runtime/image-reasons.ts";
import { hasOwnCredential } from "../http/credentials.ts";
import { membersOf } from "../http/list.ts";
import { ownNames } from "../http/vary.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { IMAGE_FIELD, isImage, widthIn, withoutSize } from "../request/image-url.ts";
import { withoutCredentials } from "../request/keyed-fields.ts";
import { isCookie } from "../sharing/traits.ts";
import { visitorOf } from "../sharing/visitor.ts";

/** No scout precedes this fill. So it stores only a 200, and not the refusal of an origin that demands a `Referer`. */
export const IMAGE_FILL = { cookies: [], like: { status: 200, allowsOrigins: false, vary: [] } } as const;

/**
 * The fields that a request for a rendition keeps, besides those that its route names. A date or a range may refer to
 * the original, which the client may have got under the same URL.
 */
const KEPT = ["cookie", "user-agent", "sec-ch-ua-mobile", "if-none-match", "cache-control", "pragma", "cdn-loop"];

/** The request to send first for a visitor: that for a rendition, for an original, or `serving` if it is for no image. */
export function forImage(serving: AdmittedRequest): AdmittedRequest {
  const { admitted, fields } = serving;
  const { url, written, route } = admitted;
  if (!route.images || !isImage(url, route) || admitted.handling !== "lookup" || admitted.content) return serving;
  const original = {
    ...serving,
    admitted: { ...admitted, url: withoutSize(url), written: written && withoutSize(written) },
  };
  const width = widthIn(url, route);
  const types = acceptedTypes(fields.get("accept") ?? "");
  const format = route.images.formats.find((each) => types.includes(`image/${each}`));
  // A browser that opens or saves the file itself begins with text/html.
  const isAsked = width !== undefined || (format !== undefined && types[0]?.startsWith("image/"));
  const reason = isAsked ? objectionTo(original) : "not-asked";
  if (reason !== undefined) return { ...original, image: { kind: "original", reason } };
  const kept = [...KEPT, ...ownNames(route), ...route.key.headers.map((name) => name.toLowerCase())];
  const sent = withoutCredentials(fields, route, url).only((name) => kept.includes(name));
  sent.set(IMAGE_FIELD, [width, format, route.images.quality].join("."));
  const sharing = { ...serving.sharing, logins: undefined, fill: IMAGE_FILL };
  return { ...original, fields: sent, sharing, image: { kind: "rendition", width, format, original } };
}

const acceptedTypes = (accept: string): string[] =>
  membersOf(accept.toLowerCase())
    .map((member) => membersOf(member, ";"))
    .filter((parts) => !parts.some((part) => /^q=0(?:\.0*)?$/.test(part)))
    .map(([type = ""]) => type);

/** Why only the origin can say what this visitor gets. As for any asset, cookies count only if it is opened by itself. */
function objectionTo({ admitted, fields, sharing }: AdmittedRequest): ImageReason | undefined {
  const { route } = admitted;
  if (fields.has("origin") && route.actions?.cors === undefined) return "cors";
  const { traits, wants, isVouchedFor } = visitorOf(fields, { ...admitted, logins: sharing?.logins }, route);
  const isInDoubt = traits.some((trait) => trait.proof !== "none" && (wants !== "asset" || !isCookie(trait)));
  const hasToken = fields.has("authorization") || hasOwnCredential(fields, route);
  return isInDoubt || (hasToken && !isVouchedFor) ? "credentials" : undefined;
}
