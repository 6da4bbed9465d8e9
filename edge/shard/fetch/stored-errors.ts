// When an origin's error counts as the response for its URL. With `ttl.byStatus: { 500: 60 }`, a 500 is scouted, filled
// and compared like a 404. Invariant: an error never replaces a response that can still answer, fresh or stale.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import { isListedError, isOriginError } from "../../http/store.ts";
import { ttlOf } from "../../http/terms.ts";
import type { Entry } from "../../store/entry.ts";
import type { JudgePorts } from "../judge.ts";
import type { ShardRequest } from "../request/shard-request.ts";

type Ports = Pick<JudgePorts, "store" | "knowledge" | "now">;
type Asked = Pick<ShardRequest, "key" | "url" | "policy"> & { readonly confirm?: Entry | undefined };

/**
 * Whether storing an error would evict a good response. Any variant counts, because another `Vary` evicts them all.
 * Only a status in `ttl.byStatus` may do that, and only once the response is too stale to be served.
 */
export function wouldReplaceByError({ store, knowledge, now }: Ports, asked: Asked, status: number): boolean {
  if (!isOriginError(status)) return false;
  const stored = [asked.confirm ?? [], store.variantsOf(asked).map(({ entry }) => entry)].flat();
  return stored.some(
    (entry) =>
      !isOriginError(entry.response.status) &&
      knowledge.purges.verdict(entry.target, entry.seen) !== "hard" &&
      (!isListedError(status, asked.policy) || canAnswer(entry, now())),
  );
}

/** Whether a status shows only that the origin is in trouble, and nothing about the URL. */
export const isTransientError = (ports: Ports, asked: Asked, status: number): boolean =>
  isOriginError(status) && (!isListedError(status, asked.policy) || wouldReplaceByError(ports, asked, status));

/** An immutable file answers even after the origin has deleted it. */
const canAnswer = ({ response: { terms }, target }: Entry, now: EpochMillis): boolean =>
  target.isImmutable === true || ttlOf(terms, now) + Math.max(terms.staleWhileRevalidateFor, terms.staleIfErrorFor) > 0;
