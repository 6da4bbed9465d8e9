// Builds a response in one encoding from its stored *sibling* in another, such as gzip from br, without contacting the
// origin. The cache must be able to serve the sibling itself at this moment: the lease is live, and the sibling is
// fresh and not purged. The new response has the sibling's stamp, age and retention, and must be sent within that
// lease.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { once } from "../../body/body-parts.ts";
import type { Body, ByteSource } from "../../body/source.ts";
import { ACCEPTED_FORMS, type AcceptedForm, type Encoding } from "../../http/accept-encoding.ts";
import { needsRenewal } from "../../http/build-file.ts";
import { decodedHeaders, headersInEncoding, plainMeta } from "../../http/compression.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { decideReuse } from "../../http/reuse.ts";
import { knownRetention, type Policy } from "../../http/stored-response.ts";
import { evaluateConditions, notModifiedHeaders } from "../../http/validate.ts";
import { variantKey } from "../../http/vary.ts";
import { mayServe } from "../../sharing/recipient.ts";
import type { VisitorInfo } from "../../sharing/visitor.ts";
import { type Entry, isManifest } from "../../store/entry.ts";
import type { CacheKey, UpstreamRequest, UpstreamResponse } from "../../tier/tier.ts";
import type { PurgeState } from "../purges/purge-state.ts";
import type { ShardStore } from "../store/shard-store.ts";

export interface SiblingPorts {
  readonly store: ShardStore;
  readonly purgeState: Pick<PurgeState, "purges" | "leaseLeftFor" | "isPending" | "ensure">;
  readonly now: () => EpochMillis;
  /** Encodes a body; a short, complete body is returned as bytes. Returns undefined while all encoders are busy. */
  readonly encode: (plain: Body, encoding: Encoding) => Body | undefined;
  /** Decodes a body. Returns undefined while all coders are busy: decoders and encoders share one limit. */
  readonly decode: (encoded: ByteSource, encoding: Encoding) => ByteSource | undefined;
}

/** An upstream request, with its cache key, route and wanted encoding. */
export interface EncodingRequest extends CacheKey {
  readonly request: UpstreamRequest;
  readonly route: Route;
  readonly policy: Policy;
  /** The encoding in which this request should get text; undefined for none. */
  readonly encoding: Encoding | undefined;
  readonly personal: boolean;
  readonly visitor: VisitorInfo;
}

/** Builds a response from a stored response of the same key in any encoding. Undefined if no such sibling is usable. */
export function responseFromSibling(ports: SiblingPorts, wanted: EncodingRequest): UpstreamResponse | undefined {
  // Without a lease this tier must not trust its store, so it fetches from the origin.
  const validFor = ports.purgeState.leaseLeftFor(wanted.route);
  // mutant: the-store-as-an-origin
  const sibling = validFor > 0 ? siblingOf(ports, wanted) : undefined;
  if (sibling === undefined) return undefined;
  // Only the origin can renew a build file.
  if (wanted.request.context.isPrefetch && needsRenewal(sibling.response, wanted.policy, ports.now())) return undefined;
  // The stored response is unusable if this fill sends a selecting header that the stored fill lacked.
  const { selecting = [], headers: sent } = wanted.request;
  const names = ports.store.varyOf(wanted.key) ?? [];
  if (selecting.some((name) => sent.has(name) && !names.includes(name))) return undefined;
  const { response, seen, body } = sibling;
  const { headers, freshness } = response;
  const now = ports.now();
  const answered = { outcome: "hit", by: wanted.request.context.tier } as const;
  const { bornAt } = freshness;
  const retainedFor = knownRetention(freshness);
  const meta = { v: 1, answered, cacheStatus: [], seen, bornAt, retainedFor, validFor, timings: {} } as const;
  const synthetic = { kind: "response", madeOf: "stored", requestAt: now, responseAt: now, timings: {}, meta } as const;
  if (evaluateConditions(wanted.request.headers, response) === "not-modified") {
    const confirming = notModifiedHeaders(headers);
    // Omit `Accept-Ranges`: the stored encoding may support ranges while the requested one does not.
    confirming.delete("accept-ranges");
    return { ...synthetic, status: 304, headers: confirming, body: { kind: "none" } };
  }
  const bytes = body ?? new Uint8Array();
  const from = plainMeta(headers)?.encoding;
  if (from === wanted.encoding) return { ...synthetic, status: 200, headers, body: { kind: "bytes", bytes } };
  if (from === undefined) {
    return {
      ...synthetic,
      status: 200,
      ...inEncoding(ports, { headers, body: { kind: "bytes", bytes } }, wanted.encoding),
    };
  }
  const plain = ports.decode(once(bytes), from);
  if (plain === undefined) return undefined;
  const identity = decodedHeaders(headers);
  // Preserve the decoded length, without which the body could not serve a range request.
  const length = identity.has("content-length") ? Number(identity.get("content-length")) : undefined;
  const decoded: Body = { kind: "stream", length, open: () => plain };
  return { ...synthetic, status: 200, ...inEncoding(ports, { headers: identity, body: decoded }, wanted.encoding) };
}

interface PlainBody {
  readonly headers: HeadersList;
  readonly body: Body;
}

/**
 * Encodes a plain body and adjusts its headers. Both are unchanged if no encoding is wanted or all encoders are busy.
 */
export function inEncoding(
  { encode }: Pick<SiblingPorts, "encode">,
  { headers, body }: PlainBody,
  encoding: Encoding | undefined,
): PlainBody {
  const encoded = encoding === undefined ? undefined : encode(body, encoding);
  return encoded === undefined ? { headers, body } : { headers: headersInEncoding(headers, encoding), body: encoded };
}

/** A copy of the request with `form` as its Accept-Encoding. */
export function inForm<Sent extends Pick<UpstreamRequest, "headers">>(request: Sent, form: AcceptedForm): Sent {
  const headers = HeadersList.from(request.headers);
  headers.set("accept-encoding", form);
  return { ...request, headers };
}

/**
 * Finds the stored response that is cheapest to serve in the wanted encoding: a response in that encoding, else a plain
 * response, else a response that must be decoded.
 */
export function siblingOf(
  { store, purgeState, now }: Pick<SiblingPorts, "store" | "purgeState" | "now">,
  wanted: Pick<EncodingRequest, "policy" | "key" | "encoding" | "visitor"> & {
    readonly request: Pick<UpstreamRequest, "method" | "headers">;
  },
): Entry | undefined {
  const { request, policy, key, encoding, visitor } = wanted;
  const names = store.varyOf(key);
  if (names === undefined || !names.includes("accept-encoding")) return undefined;
  const usable: Entry[] = [];
  for (const form of ACCEPTED_FORMS) {
    const item = store.inMemory(key, variantKey(names, inForm(request, form).headers));
    if (item?.kind !== "entry" || isManifest(item) || item.part !== undefined) continue;
    if (!plainMeta(item.response.headers)?.shared) continue;
    if (mayServe(item.response, visitor, "same-variant") !== "yes") continue;
    const verdict = purgeState.purges.verdict(item.target, item.seen);
    const reuse = decideReuse(item.response, request, now(), { verdict, mayServeStale: false, policy });
    if (reuse.kind === "fresh") usable.push(item);
  }
  const inEncodingOf = (wantedEncoding: Encoding | undefined) =>
    usable.find((entry) => plainMeta(entry.response.headers)?.encoding === wantedEncoding);
  return inEncodingOf(encoding) ?? inEncodingOf(undefined) ?? usable[0];
}
