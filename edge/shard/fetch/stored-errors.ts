// Decides when an origin's error counts as the response for its URL. With `ttl.byStatus: { 500: 60 }`, a 500 is
// scouted, filled and compared like a 404. Invariants: an error never replaces a response that can still be served,
// fresh or stale. And one client's error is neither stored for other clients nor held against their page, because that
// client's own headers may be the cause.

import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../../config/runtime/units.ts";
import { isHtml } from "../../http/freshness.ts";
import type { HeadersList } from "../../http/headers-list.ts";
import { isListedError, isOriginError } from "../../http/store.ts";
import { ttlOf } from "../../http/stored-response.ts";
import { headersOfVariant, variantKey } from "../../http/vary.ts";
import { expectedOf, type Known } from "../../sharing/known.ts";
import type { Entry } from "../../store/entry.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { ReusePorts } from "../reuse-check.ts";
import type { HeldVariant } from "../store/shard-store.ts";

/**
 * With `forward: "all"`, one client's headers may cause an error. The error is cached only if two clients get errors
 * within this time.
 */
const CONFIRMED_WITHIN_MILLIS = 60_000;
/** How many failing cache keys a shard remembers. A forgotten key costs one request. */
const FAILING_KEYS = 1_024;

type Ports = Pick<ReusePorts, "store" | "purgeState" | "now">;
type StoreQuery = Pick<ShardRequest, "key" | "url" | "policy"> & { readonly confirm?: Entry | undefined };

/**
 * Whether storing an error would evict a good response. Any variant counts, because another `Vary` evicts them all.
 * Only a status in `ttl.byStatus` may evict a good response, and only once that response is too stale to be served.
 */
export function wouldReplaceByError(ports: Ports, query: StoreQuery, status: number): boolean {
  if (!isOriginError(status)) return false;
  return goodEntries(ports, query, ports.store.variantsOf(query)).some(
    (entry) => !isListedError(status, query.policy) || canServe(entry, ports.now()),
  );
}

/**
 * Whether a stored page could replace an origin error, and expired less than `staleFor` ago. Only the request's own
 * variant counts, in any encoding, because other variants may be quite different documents.
 */
export function hasUsablePage(
  ports: Ports,
  query: StoreQuery & Pick<ShardRequest, "request">,
  staleFor = millis(Infinity),
): boolean {
  const variants = ports.store.variantsOf(query).filter((held) => hasSameContent(held, query.request.headers));
  return goodEntries(ports, query, variants).some(
    (entry) =>
      entry.response.status === 200 &&
      isHtml(entry.response.headers.get("content-type")) &&
      ttlOf(entry.response.freshness, ports.now()) + staleFor > 0 &&
      canServe(entry, ports.now()),
  );
}

/** Whether a stored variant is the one that a request selects, apart from its encoding. */
function hasSameContent({ vary, variant }: HeldVariant, request: HeadersList): boolean {
  const names = vary.filter((name) => name !== "accept-encoding");
  return variantKey(names, headersOfVariant(variant)) === variantKey(names, request);
}

/** The entries of `variants` and the entry being revalidated, unless they are errors or purged. */
const goodEntries = ({ purgeState }: Ports, query: StoreQuery, variants: readonly HeldVariant[]): Entry[] =>
  [query.confirm ?? [], variants.map(({ entry }) => entry)]
    .flat()
    .filter(
      ({ response, target, seen }) =>
        !isOriginError(response.status) && purgeState.purges.verdict(target, seen) !== "hard",
    );

/** Whether a status shows only that the origin is in trouble, and nothing about the URL. */
export const isTransientError = (ports: Ports, query: StoreQuery, status: number): boolean =>
  isOriginError(status) && (!isListedError(status, query.policy) || wouldReplaceByError(ports, query, status));

/**
 * Whether `status` is an error although other requests for the URL have got a page. The error is then probably specific
 * to one visitor.
 */
export function isUnlikeOthers(known: Known, status: number): boolean {
  const expected = expectedOf(known);
  const hasPage = known.fills.kind === "doubted" || (expected !== undefined && !isOriginError(expected.status));
  return hasPage && isOriginError(status);
}

/** The client that last got an error for a key, on routes whose fills forward all of one client's headers. */
export class FailedClients {
  readonly #last = new Map<number, { readonly client: number; readonly at: EpochMillis }>();

  /**
   * Records that the origin sent a client an error for `key`. Returns "confirmed" if another client has just got one
   * too.
   */
  add(key: string, address: string, now: EpochMillis): "confirmed" | "only-client" {
    const [id, client] = [hash32(key), hash32(address)];
    const before = this.#last.get(id);
    setLatest(this.#last, id, { client, at: now }, FAILING_KEYS);
    const isConfirmed = before !== undefined && before.client !== client && now - before.at < CONFIRMED_WITHIN_MILLIS;
    return isConfirmed ? "confirmed" : "only-client";
  }
}

/** Whether an entry may still be served, fresh or stale. An immutable file may, even if the origin has deleted it. */
const canServe = ({ response: { freshness }, target }: Entry, now: EpochMillis): boolean =>
  target.isImmutable === true ||
  ttlOf(freshness, now) + Math.max(freshness.staleWhileRevalidateFor, freshness.staleIfErrorFor) > 0;
