// A large file is cached in *segments*: byte ranges of equal size, each with a cache key of its own. `WantedSegment`
// describes one segment that a shard must serve: its key, the purges that concern it, and the request that fetches it.
// All clients share a segment. So that request keeps the headers that select the file's variant, and drops those of one
// client, such as credentials, conditions and its range.

import type { After } from "../../../config/runtime/time/timers.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { type PurgeTarget, purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { targetsOf } from "../../http/stored-response.ts";
import { selectDirectives } from "../../http/targeted.ts";
import { withoutConditionsAndRange } from "../../http/validate.ts";
import { segmentKey } from "../../segments/segments.ts";
import { mayServeOthers } from "../../sharing/recipient.ts";
import type { CacheKey, Upstream, UpstreamResponse } from "../../tier/tier.ts";
import type { SegmentRequest } from "../../tier/wire.ts";
import type { PurgeState } from "../purges/purge-state.ts";
import { impersonal, type ShardRequest } from "../request/shard-request.ts";
import type { ShardStore } from "../store/shard-store.ts";

export interface SegmentPorts {
  readonly config: Config;
  readonly store: ShardStore;
  readonly purgeState: PurgeState;
  readonly upstream: Upstream;
  readonly now: () => EpochMillis;
  readonly after: After;
  readonly hold: Hold;
  /** False if this version of the configuration must not store the URL (shard-versions.ts). */
  readonly mayStore?: (url: string) => boolean;
}

/** Any request that concerns a large object: for the whole, for a segment, or a fill. */
export type ObjectRequest = Pick<ShardRequest, keyof CacheKey | "request" | "route" | "personal" | "visitor">;

export interface WantedSegment extends CacheKey, Pick<ShardRequest, "request" | "route" | "visitor"> {
  readonly segment: SegmentRequest;
  /** The segment's cache key. `key` is the whole file's. */
  readonly id: string;
  /** The key that all segments of one file with one ETag share. */
  readonly setId: string;
  readonly target: PurgeTarget;
}

/** No segment has this index, so a key with it stands for all segments of a file. */
const ALL_SEGMENTS = -1;

/** Describes one `segment` of the file that a client has requested. */
export function wantedSegment(object: ObjectRequest, segment: SegmentRequest): WantedSegment {
  const { key, url, forwardPath, route } = object;
  // Drop the client's credentials, its cache directives, and cookies outside the cache key.
  const { request, visitor } = impersonal(object);
  const { headers, context } = request;
  return {
    key,
    url,
    forwardPath,
    request: { method: "GET", headers: withoutConditionsAndRange(headers), context: { ...context, segment } },
    route,
    visitor,
    segment,
    id: segmentKey(key, segment),
    setId: segmentKey(key, { ...segment, index: ALL_SEGMENTS }),
    target: { ...purgeTarget(url, segment.tags), isImmutable: segment.isImmutable },
  };
}

/** Another segment of the same object, as the store needs it. */
export function withIndex(wanted: WantedSegment, index: number): WantedSegment {
  const segment = { ...wanted.segment, index };
  return { ...wanted, segment, id: segmentKey(wanted.key, segment) };
}

/** Whether a response's bytes may be stored as a segment. The variant needs no check: it is in the segment's key. */
export function mayBeStored({ route, visitor }: WantedSegment, response: UpstreamResponse): boolean {
  const { directives } = selectDirectives(response.headers, targetsOf(route));
  return !directives.noStore && !directives.private && mayServeOthers(response, visitor);
}
