// Classifies a shard's response. On the wire, optional members of its metadata say what kind it is (wire.ts). They are
// read here, once, so that the edge handles a closed set of replies.

import type { Detail } from "../http/cache-status.ts";
import type { UpstreamResponse } from "./tier.ts";
import type { CopyGrant, ManifestMeta, ResponseMeta, ShareGrant } from "./wire.ts";

/** A response that consists of a large object's manifest. */
export type ManifestResponse = UpstreamResponse & { readonly meta: ResponseMeta & { readonly head: ManifestMeta } };

/** What the receiver may do with a reply besides sending it to its client. */
interface Grants {
  /** The origin made the response for one client. It needs no lease, and no other request may get it. */
  readonly isOwn: boolean;
  readonly copy: CopyGrant | undefined;
  readonly share: ShareGrant | undefined;
}

/** A reply from which a client can be served. The edge joins the segments of a `manifest`. */
export type Content = Grants &
  (
    | { readonly kind: "response"; readonly response: UpstreamResponse }
    | { readonly kind: "manifest"; readonly response: ManifestResponse }
  );

/** The request is private for `reason`, and the edge should send it to the origin. */
export type Referral = Grants & {
  readonly kind: "referral";
  readonly response: UpstreamResponse;
  readonly reason: Detail;
};

/** The copy that the edge has is the right response. */
type Confirmation = Grants & { readonly kind: "confirmation"; readonly response: UpstreamResponse };

export type Reply = Content | Referral | Confirmation;

export function replyOf(response: UpstreamResponse): Reply {
  const content = contentOf(response);
  const { referred: reason, confirmed } = response.meta ?? {};
  if (reason !== undefined) return { ...content, kind: "referral", reason };
  return confirmed ? { ...content, kind: "confirmation" } : content;
}

/** Decodes a response that is known to have content, such as one that was made from a copy. */
export function contentOf(response: UpstreamResponse): Content {
  const { personal, copyable: copy, share, head } = response.meta ?? {};
  const isOwn = personal === true;
  return head === undefined
    ? { kind: "response", response, isOwn, copy, share }
    : { kind: "manifest", response: response as ManifestResponse, isOwn, copy, share };
}
