// What an edge isolate answers by itself: copies of small responses that shards have stored. A copy may be used while
// this isolate has a lease from the copy's region (edge-lease.ts), no purge or change since has invalidated it, and it
// is fresh. The shard decides what may be copied (shard/answer/copy-grant.ts); the HTTP code of all tiers decides
// whether a copy answers a request. Each copy is requested from its shard again after a minute, so that shards know
// what edges have. Nothing is stored for routes with `residency`, because an edge may be anywhere.

import { hash32 } from "../../config/runtime/hash.ts";
import { addMillis, bytes, type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import { purgeTarget } from "../../control-plane/purge/purge-target.ts";
import { coversAll, type Vector } from "../../control-plane/purge/vector.ts";
import { cacheStatusMember } from "../http/cache-status.ts";
import type { Fields } from "../http/fields.ts";
import { decideReuse } from "../http/reuse.ts";
import { tagsOf } from "../http/tags.ts";
import { policyOf } from "../http/terms.ts";
import { variantKey } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Admitted, AdmittedRequest } from "../request/admit.ts";
import { canonicalUrls } from "../request/cache-key.ts";
import { withoutCredentials } from "../request/keyed-fields.ts";
import { suits } from "../sharing/decision.ts";
import { visitorOf } from "../sharing/visitor.ts";
import { EntryStore } from "../store/entries.ts";
import type { Entry } from "../store/entry.ts";
import { answerFrom } from "../store/release.ts";
import type { CacheKey, UpstreamAnswer } from "../tier/tier.ts";
import type { Change, CopyGrant, EdgeLeaseRequest, EdgeLeaseResponse, ResponseFacts } from "../tier/wire.ts";
import { matchesGroup } from "../upstream/invalidation.ts";
import { EdgeLease } from "./edge-lease.ts";

/** An entry that is requested from its shard again after `renewAt`. */
interface Copy extends Entry {
  /** From then on one request a second goes to the shard; the others are still answered. */
  renewAt: EpochMillis;
}

/** Whether a copy could answer a request. Only such requests make a lease worth its cost. */
export const mayUseCopies = ({ passage, route }: Admitted): boolean =>
  passage === "cached" && route.edgeCache === "auto" && route.residency === undefined;

export class EdgeCache {
  readonly #now: () => EpochMillis;
  readonly #busyRequests: number | undefined;
  readonly #copies = new EntryStore<Copy>(bytes(EDGE_LIMITS.copiesBytes));
  readonly #leases = new Map<RegionId, EdgeLease>();
  /** Hashes of URLs that have changed, and until when responses from before may still arrive. */
  readonly #changed = new Map<number, EpochMillis>();

  /** `busyRequests`: from how many requests a second to a region on it is worth a lease. */
  constructor(now: () => EpochMillis, busyRequests?: number) {
    this.#now = now;
    this.#busyRequests = busyRequests;
  }

  /** Whether this isolate can store responses of `region` now. */
  canCopy({ admitted }: AdmittedRequest, region: RegionId): boolean {
    return mayUseCopies(admitted) && this.#leases.get(region)?.purges !== undefined;
  }

  /** The response from a copy of what `region` sent. Undefined if no copy may answer, or if it is time to renew it. */
  find({ admitted, method, fields, requestId }: AdmittedRequest, region: RegionId, { key }: CacheKey) {
    const { config, route, demanded } = admitted;
    if (!mayUseCopies(admitted)) return undefined;
    const purges = this.#leases.get(region)?.purges;
    const names = purges && this.#copies.varyOf(region, key);
    if (purges === undefined || names === undefined || !coversAll(purges.vector, demanded)) return undefined;
    const variant = variantOf(names, fields, admitted);
    const copy = this.#copies.get(region, key, variant);
    const policy = policyOf(route, config.maxRetentionSeconds);
    if (copy?.body === undefined || !suits(copy.response, visitorOf(fields, admitted, route), policy)) return undefined;
    const now = this.#now();
    if (copy.checkedVersion !== purges.version) {
      // mutant: edges-ignore-purges
      if (purges.verdict(copy.target, copy.seen) !== "alive") {
        this.#copies.delete(region, key, variant);
        return undefined;
      }
      copy.checkedVersion = purges.version;
    }
    if (now >= copy.renewAt) {
      if (now - copy.storedAt >= EDGE_LIMITS.copyMostMillis) this.#copies.delete(region, key, variant);
      copy.renewAt = addMillis(now, millis(1_000));
      return undefined;
    }
    const circumstances = { verdict: "alive", mayServeStale: false, policy } as const;
    const reuse = decideReuse(copy.response, { method, fields }, now, circumstances);
    if (reuse.kind !== "fresh") {
      // After a reload, the client would otherwise get the older response again.
      this.#copies.delete(region, key, variant);
      return undefined;
    }
    const answer = answerFrom({ method, fields, requestId }, copy.response, { kind: "bytes", bytes: copy.body });
    return answered(answer, copy, { ttl: reuse.ttl, vector: purges.vector, now });
  }

  /**
   * Copies a response of `region` if the shard permits it, and reads its body whole for that; returns other responses
   * unchanged. Undefined if the body failed.
   */
  async take(
    answer: UpstreamAnswer,
    { admitted, fields }: AdmittedRequest,
    region: RegionId,
    { key, url }: CacheKey,
  ): Promise<UpstreamAnswer | undefined> {
    const { facts, body } = answer;
    const grant = facts?.copy;
    if (grant === undefined || facts?.seen === undefined || body.kind !== "stream") return answer;
    if (body.length === undefined || body.length > EDGE_LIMITS.copyBytes) return answer;
    const whole = await readWhole(body.open(), body.length);
    if (whole === undefined) return undefined;
    // 1. A response is sent.
    // 2. Its URL changes.
    // 3. The response arrives once that change has been dropped from `#changed`.
    const isLate = this.#now() - answer.requestAt > (facts.validFor ?? 0);
    if (!isLate && this.#leases.get(region)?.mayCopy(facts.seen) === true && !this.#hasChanged(url)) {
      const copy = this.#copyOf(answer, { url, body: whole }, facts.seen, grant);
      this.#copies.put(
        { shard: region, key, url, vary: grant.vary, variant: variantOf(grant.vary, fields, admitted) },
        copy,
      );
    }
    return { ...answer, body: { kind: "bytes", bytes: whole } };
  }

  /**
   * Counts a request to `region`. If this isolate should renew its lease, returns what to send to one of the region's
   * shards, and what to call with the response.
   */
  renewal(
    config: Config,
    region: RegionId,
  ): { readonly message: EdgeLeaseRequest; readonly take: (response: EdgeLeaseResponse) => void } | undefined {
    let lease = this.#leases.get(region);
    if (lease === undefined) {
      lease = new EdgeLease(this.#now, canonicalUrls(config.routes), this.#busyRequests);
      this.#leases.set(region, lease);
    }
    if (!lease.isDue()) return undefined;
    const { message, requestedAt } = lease.request();
    return {
      message: { ...message, handledUnder: config.handledUnder },
      take: (response) => this.#apply(region, lease.take(response, requestedAt)),
    };
  }

  /** After an unsafe request, deletes the copies of a URL, so that the sender sees its change. */
  changed(region: RegionId, url: string): void {
    this.#forget(region, { urls: [url], site: "", groups: [] });
  }

  #apply(region: RegionId, changes: readonly Change[] | "all"): void {
    if (changes === "all") this.#copies.deleteWhere(region, () => true);
    else for (const change of changes) this.#forget(region, change);
  }

  #forget(region: RegionId, change: Change): void {
    const until = addMillis(this.#now(), millis(EDGE_LIMITS.changeSettlesMillis));
    for (const url of change.urls) {
      this.#copies.deleteUrl(region, url);
      this.#changed.delete(hash32(url));
      this.#changed.set(hash32(url), until);
    }
    if (change.groups.length > 0) {
      this.#copies.deleteWhere(region, (copy) => matchesGroup(change, copy));
      this.#leases.get(region)?.copyNothingFor(EDGE_LIMITS.changeSettlesMillis);
    }
    for (const [oldest, ends] of this.#changed) {
      if (ends > this.#now()) break;
      this.#changed.delete(oldest);
    }
    if (this.#changed.size <= EDGE_LIMITS.changedUrls) return;
    this.#changed.clear();
    this.#leases.get(region)?.copyNothingFor(EDGE_LIMITS.changeSettlesMillis);
  }

  /** Whether a response of this URL may have been sent before a change that is already known here. */
  #hasChanged(url: string): boolean {
    return (this.#changed.get(hash32(url)) ?? 0) > this.#now();
  }

  #copyOf(
    { status, fields }: UpstreamAnswer,
    { url, body }: { readonly url: string; readonly body: Uint8Array },
    seen: Vector,
    { terms }: CopyGrant,
  ): Copy {
    const now = this.#now();
    const renewAt = addMillis(now, millis(EDGE_LIMITS.copyRenewedMillis));
    const own = { target: purgeTarget(url, tagsOf(fields)), storedAt: now, checkedVersion: -1, uses: 0 };
    return { kind: "entry", response: { status, fields, terms }, body, seen, ...own, renewAt };
  }
}

/** A request's variant as its shard selects it: without credentials, unless the route trusts them. */
function variantOf(names: readonly string[], fields: Fields, admitted: Admitted): string {
  const { route, url } = admitted;
  const variesByClient = names.includes("cookie") || names.includes("authorization");
  const isReduced = variesByClient && !visitorOf(fields, admitted, route).isTrusted;
  return variantKey(names, isReduced ? withoutCredentials(fields, route, url) : fields);
}

function answered(
  answer: ReturnType<typeof answerFrom>,
  copy: Copy,
  { ttl, vector, now }: { readonly ttl: Millis; readonly vector: Vector; readonly now: EpochMillis },
): UpstreamAnswer & { readonly facts: ResponseFacts } {
  const facts: ResponseFacts = {
    v: 1,
    answered: { outcome: "hit", by: "edge" },
    cacheStatus: [cacheStatusMember("meridian-edge", { kind: "hit", ttl })],
    seen: copy.seen,
    bornAt: copy.response.terms.bornAt,
    vector,
    timings: {},
  };
  return { kind: "answer", ...answer, facts, requestAt: now, responseAt: now, timings: {} };
}

/** A body of `length` bytes; undefined if it fails or has another length. */
async function readWhole(
  source: { read(): Promise<Uint8Array | undefined> },
  length: number,
): Promise<Uint8Array | undefined> {
  const bytes = new Uint8Array(length);
  let filled = 0;
  try {
    for (let piece = await source.read(); piece !== undefined; piece = await source.read()) {
      if (filled + piece.byteLength > length) return undefined;
      bytes.set(piece, filled);
      filled += piece.byteLength;
    }
  } catch {
    // The region was lost during the transfer. The caller tries again, or asks the next region.
    return undefined;
  }
  return filled === length ? bytes : undefined;
}
