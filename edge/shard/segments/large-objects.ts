// A shard's part in large objects, which are stored as a *manifest* without a body, and as segments spread over the
// shards (edge/segments/manifest.ts). The shard serves manifests and its own segments, and holds a body while the
// segments' owners read it.

import type { Millis } from "../../../config/runtime/units.ts";
import { lengthOf } from "../../body/body-parts.ts";
import { received } from "../../body/received.ts";
import { type Body, discard } from "../../body/source.ts";
import type { ByteRange } from "../../http/range.ts";
import { WHOLE_BYTES } from "../../segments/segments.ts";
import { type Entry, type Manifest, segmentsOfManifest } from "../../store/entry.ts";
import { FAILURES } from "../../tier/failures.ts";
import type { UpstreamResponse } from "../../tier/tier.ts";
import type { ManifestMeta, SegmentRequest } from "../../tier/wire.ts";
import { detailsOf } from "../request/lookup-result.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { ReuseCheck } from "../reuse-check.ts";
import { type OwnerPorts, SegmentOwner } from "./segment-owner.ts";
import type { SegmentResult } from "./segment-response.ts";
import { SegmentStore } from "./segment-store.ts";
import { StreamingBodies } from "./streaming-bodies.ts";
import { UnsteadyObjects } from "./unsteady-objects.ts";
import { type ObjectRequest, type SegmentPorts, wantedSegment, withIndex } from "./wanted-segment.ts";

export interface LargePorts extends OwnerPorts {
  /** Fetches from the next tier without first trying the key's earlier owner, which has no whole bodies. */
  readonly above: SegmentPorts["upstream"];
}

export class LargeObjects {
  readonly unsteady: UnsteadyObjects;
  readonly #ports: LargePorts;
  readonly #reuseCheck: ReuseCheck;
  readonly #store: SegmentStore;
  readonly #owner: SegmentOwner;
  readonly #bodies: StreamingBodies;

  constructor(ports: LargePorts, reuseCheck: ReuseCheck) {
    this.#ports = ports;
    this.#reuseCheck = reuseCheck;
    this.unsteady = new UnsteadyObjects(ports);
    this.#store = new SegmentStore(ports);
    this.#owner = new SegmentOwner(ports, this.#store);
    this.#bodies = new StreamingBodies({ ...ports, upstream: ports.above }, this.#store);
  }

  get flights(): number {
    return this.#owner.flights;
  }

  /**
   * Takes over the body that came with a manifest. `covered`: the bytes in that body. `isUnranged`: the origin ignored
   * a range.
   */
  take(
    object: ObjectRequest,
    manifest: Manifest,
    { response, covered, isUnranged }: { response: UpstreamResponse; covered: ByteRange; isUnranged: boolean },
  ): void {
    const wanted = wantedSegment(object, { ...segmentsOfManifest(manifest), index: 0 });
    const above = response.meta?.head;
    if (above?.arrivingUpTo !== undefined) this.#bodies.markAbove(wanted, above.arrivingUpTo);
    // If the next tier sent a manifest, the segments' owners fetch from that tier, so the body stays unopened.
    if (above !== undefined || response.body.kind !== "stream") return;
    if (isUnranged) this.#bodies.markUnranged(wanted);
    const source = received(response.body, object.route.origin, this.#ports, "segmentReadBytes");
    this.#bodies.take(wanted, {
      source,
      covered,
      seen: manifest.seen,
    });
  }

  /** What an edge or shard needs to fetch a manifest's segments. `ttl`: the manifest's remaining freshness. */
  metaOf(shardRequest: ShardRequest, manifest: Manifest, ttl: Millis): ManifestMeta {
    const segments = segmentsOfManifest(manifest);
    this.unsteady.noteReleased(shardRequest.url, segments);
    const arrivingUpTo = this.#bodies.arrivingUpTo(wantedSegment(shardRequest, { ...segments, index: 0 }));
    return { segments, arrivingUpTo, details: { ttl, ...detailsOf(shardRequest) } };
  }

  /**
   * Whether a shield sends a large unsegmented object whole, despite `Range`. After a 206, the requesting shard would
   * try to fetch segments.
   */
  sendsWholeObject({ request }: ShardRequest, entry: Entry, body: Body): boolean {
    return request.context.tier === "shield" && (lengthOf(body) ?? 0) > WHOLE_BYTES && entry.part === undefined;
  }

  async serve(shardRequest: ShardRequest, { headSeen, ...segment }: SegmentRequest): Promise<SegmentResult> {
    const wanted = wantedSegment(shardRequest, segment);
    const result = await (segment.fromWhole === undefined ? this.#owner : this.#bodies).serve(wanted);
    if (headSeen === undefined || result.kind !== "segment") return result;
    // 1. The manifest is released under a lease, and its first segment is requested.
    // 2. The lease expires, or a purge of this object arrives.
    // 3. The bytes arrive, but the response may no longer begin.
    const isRefused = this.#reuseCheck.trust(await this.#reuseCheck.withLease(shardRequest)) === "refuse";
    if (!isRefused && this.#ports.purgeState.purges.verdict(wanted.target, headSeen) !== "hard") return result;
    discard(result.body);
    return isRefused ? { kind: "failed", failure: FAILURES.cutOff } : { kind: "replaced" };
  }

  /** Returns the `indexes` whose segments this shard stores. `segment` only identifies the object. */
  storedAmong(request: ObjectRequest, segment: SegmentRequest, indexes: readonly number[]): readonly number[] {
    const any = wantedSegment(request, segment);
    return indexes.filter((index) => this.#store.has(withIndex(any, index)));
  }
}
