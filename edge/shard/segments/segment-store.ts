// The segments in a shard's store. A segment takes its age and its known purges from its own fetch,
// and its tags from its manifest. A segment has no freshness of its own: the manifest alone decides that.

import { between, millis, seconds, toMillis } from "../../../config/runtime/units.ts";
import { namesScriptOrStyle } from "../../../config/runtime/url/script-names.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { isDueForRenewal } from "../../http/build-file.ts";
import { policyOf } from "../../http/stored-response.ts";
import { bodyOf, type Entry } from "../../store/entry.ts";
import { rowKeyOfSegment, type SegmentLookup } from "../store/shard-store.ts";
import { type SegmentResult, segmentEntry } from "./segment-response.ts";
import type { SegmentPorts, WantedSegment } from "./wanted-segment.ts";

/** Whether a prefetch wants a segment of a build file. A segment has no headers, so its URL shows the type. */
const isForBuild = ({ request, target, url }: WantedSegment): boolean =>
  request.context.isPrefetch === true && target.isImmutable === true && namesScriptOrStyle(url);

export class SegmentStore {
  readonly #ports: SegmentPorts;

  constructor(ports: SegmentPorts) {
    this.#ports = ports;
  }

  hit(wanted: WantedSegment): SegmentResult | undefined {
    const entry = this.#ports.store.lookUpSegment(this.#lookupOf(wanted));
    if (entry !== undefined && isForBuild(wanted)) this.#keepForBuild(wanted, entry);
    const outcome = { kind: "hit", ttl: millis(Number.POSITIVE_INFINITY) } as const;
    return entry && { kind: "segment", entry, body: bodyOf(entry), outcome };
  }

  /** Whether the segment is stored. Does not read its body from the disk. */
  has(wanted: WantedSegment): boolean {
    return this.#ports.store.hasSegment(this.#lookupOf(wanted));
  }

  /** Stores a segment, unless a purge has invalidated it since its fetch began. */
  put(wanted: WantedSegment, seen: Vector, body: Uint8Array): void {
    const { store, purgeState, mayStore, now } = this.#ports;
    const { url, tier } = wanted.request.context;
    if (mayStore?.(url) === false || purgeState.purges.verdict(wanted.target, seen) === "hard") return;
    const lookup = this.#lookupOf(wanted);
    store.put(rowKeyOfSegment(lookup), { ...segmentEntry(wanted, seen, now()), body }, { policy: lookup.policy, tier });
  }

  /**
   * Renews a segment, which would otherwise expire before its renewed manifest. The origin is not asked: the manifest
   * alone decides whether the segment is served, and a 404 for a range would invalidate the kept file.
   */
  #keepForBuild(wanted: WantedSegment, { response, seen, body }: Entry): void {
    const { store, now } = this.#ports;
    const lookup = this.#lookupOf(wanted);
    const isDue = isDueForRenewal(response, lookup.policy, now());
    if (isDue && body !== undefined) this.put(wanted, seen, body);
    // An earlier write of this segment may have failed.
    store.persist({ ...lookup, request: wanted.request });
  }

  #lookupOf({ id: key, url, target, request, route }: WantedSegment): SegmentLookup {
    const policy = policyOf(route, this.#ports.config.maxRetentionSeconds);
    return { key, url, target, headers: request.headers, policy, isTooOld: (entry) => this.#isTooOld(entry) };
  }

  #isTooOld({ response }: Entry): boolean {
    const { now, config } = this.#ports;
    return between(response.freshness.bornAt, now()) >= toMillis(seconds(config.maxRetentionSeconds));
  }
}
