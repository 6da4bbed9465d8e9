// Classifies a shard's response. On the wire, optional members of its metadata say what kind it is (wire.ts). They are
// read here, once, so that the edge handles a closed set of replies.

import type { UpstreamAnswer } from "./tier.ts";
import type { CopyGrant, ManifestMeta, ResponseMeta, ShareGrant } from "./wire.ts";

/** A response that consists of a large object's manifest. */
export type ManifestAnswer = UpstreamAnswer & { readonly meta: ResponseMeta & { readonly head: ManifestMeta } };

/** What the receiver may do with a reply besides sending it to its client. */
interface Grants {
  /** The origin made it for one client. It needs no lease, and no other request may get it. */
  readonly isOwn: boolean;
  readonly copy: CopyGrant | undefined;
  readonly share: ShareGrant | undefined;
}

/** A reply from which a client can be served. The edge joins the segments of a `manifest`. */
export type Content = Grants &
  (
    | { readonly kind: "response"; readonly answer: UpstreamAnswer }
    | { readonly kind: "manifest"; readonly answer: ManifestAnswer }
  );

/** The request is private for `reason`, and the edge should send it to the origin. */
export type Referral = Grants & { readonly kind: "referral"; readonly answer: UpstreamAnswer; readonly reason: string };

/** The copy that the edge has is the right response. */
type Confirmation = Grants & { readonly kind: "confirmation"; readonly answer: UpstreamAnswer };

export type Reply = Content | Referral | Confirmation;

/** Decodes a shard's response. */
export function replyOf(answer: UpstreamAnswer): Reply {
  const content = contentOf(answer);
  const { referred: reason, confirmed } = answer.meta ?? {};
  if (reason !== undefined) return { ...content, kind: "referral", reason };
  return confirmed ? { ...content, kind: "confirmation" } : content;
}

/** Decodes a response that is known to have content, such as one that was made from a copy. */
export function contentOf(answer: UpstreamAnswer): Content {
  const { personal, copyable: copy, share, head } = answer.meta ?? {};
  const isOwn = personal === true;
  return head === undefined
    ? { kind: "response", answer, isOwn, copy, share }
    : { kind: "manifest", answer: answer as ManifestAnswer, isOwn, copy, share };
}
