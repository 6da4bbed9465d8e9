// Whole bodies of large objects that stream through a shard, each split into segments on the way (passing-body.ts). One
// starts with the fill that fetches the object, or because the origin ignores ranges: a missing segment is then
// available only together with everything before it. The origin is first asked for the rest of the object from that
// segment on, then for all of it. Any number of readers share one body, at the pace of the fastest.

import { LIMITS } from "../../../config/limits.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { After } from "../../../config/timers.ts";
import { type EpochMillis, millis } from "../../../config/units.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { received } from "../../body/received.ts";
import { type Body, type ByteSource, discard } from "../../body/source.ts";
import type { ByteRange } from "../../http/range.ts";
import { isOriginError } from "../../http/store.ts";
import { selectDirectives } from "../../http/targeted.ts";
import { targetsOf } from "../../http/terms.ts";
import type { CacheKey } from "../../request/cache-key.ts";
import { SegmentError } from "../../segments/assemble.ts";
import { coveredBy, mismatchOf, rangeOf } from "../../segments/segments.ts";
import type { ServedBytes } from "../../segments/stored-share.ts";
import type { KeyedRequest, TierRequest, Upstream, UpstreamAnswer, UpstreamResult } from "../../tier/tier.ts";
import type { Change, ResponseFacts, SegmentAsked } from "../../tier/wire.ts";
import { SEGMENT_FAILURES, segmentOriginFailed } from "../answer/failures.ts";
import { bornAtOfAnswer } from "../fill/origin-answer.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { Knowledge } from "../purges/purge-knowledge.ts";
import { changeTo } from "../request/invalidation.ts";
import { impersonal, type ShardRequest, withoutOwnFields } from "../request/shard-request.ts";
import type { Head } from "../store/entry.ts";
import { PassingBody } from "./passing-body.ts";
import { setKey, type UnrangedObjects } from "./unranged.ts";

export interface LargePorts {
  readonly config: Config;
  readonly knowledge: Knowledge;
  readonly upstream: Upstream;
  readonly unranged: UnrangedObjects;
  readonly after: After;
  readonly hold: Hold;
  readonly now: () => EpochMillis;
  readonly invalidate: (change: Change) => Promise<unknown>;
  /** Requests a segment from its owner in this region, for the same tier. Never rejects. */
  readonly segment: (request: KeyedRequest) => Promise<UpstreamResult>;
  /** Which of these segments their owners have stored; `request` is a request for any of them. Never rejects. */
  readonly stored: (request: KeyedRequest, indexes: readonly number[]) => Promise<ReadonlySet<number>>;
  /** Called at the end of a response with the bytes of a large object that the client got. */
  readonly onServed?: (route: string, share: ServedBytes) => void;
  /** Sends a segment to its owner to store. Never rejects. */
  readonly storeSegment: (request: KeyedRequest, facts: Stamp, bytes: Uint8Array) => Promise<void>;
}

/** A request for the object, or the fill that fetches it. */
export type ObjectRequest = Pick<ShardRequest, keyof CacheKey | "request" | "route" | "personal" | "visitor">;
/** The purges known when a fetch began, and when its response was born. */
export type Stamp = Pick<ResponseFacts, "seen" | "bornAt">;

/** A body being received, and the bytes of the object that it covers. */
interface ArrivingBody {
  readonly source: ByteSource;
  readonly covered: ByteRange;
  readonly stamp: Stamp;
}

interface PassInFlight {
  readonly passing: PassingBody;
  readonly stamp: Stamp;
}

export class PassingBodies {
  readonly #ports: LargePorts;
  readonly #inFlight = new Map<string, PassInFlight>();
  /** Bodies requested but not yet started, so that readers of one object share one request. */
  readonly #requested = new Map<string, Promise<PassingBody>>();

  constructor(ports: LargePorts) {
    this.#ports = ports;
  }

  /**
   * Takes a streaming body that has the bytes `covered` of the head's object, and splits it into segments while a
   * reader is attached.
   */
  take(object: ObjectRequest, head: Head, { source, covered, stamp }: ArrivingBody): PassingBody {
    const { after, hold, storeSegment } = this.#ports;
    const id = setKey(object.key, head.segments);
    const passing = new PassingBody(source, head.segments, covered, {
      after,
      hold,
      idleFor: () => (this.#isWorthWaiting(id) ? millis(SHARD_LIMITS.passLingersMillis) : undefined),
      store: (index, bytes) =>
        storeSegment(segmentRequest(this.#ports, object, { ...head.segments, index }), stamp, bytes),
      onEnd: () => {
        if (this.#inFlight.get(id)?.passing === passing) this.#inFlight.delete(id);
      },
    });
    this.#inFlight.set(id, { passing, stamp });
    void passing.run();
    return passing;
  }

  /** Whether to keep an unread body open: starting again would make the origin send everything before it again. */
  #isWorthWaiting(id: string): boolean {
    return this.#ports.unranged.has(id) && this.#inFlight.size <= SHARD_LIMITS.lingeringPasses;
  }

  /**
   * The object's streaming body. Undefined if a purge has invalidated it, because later responses must not contain
   * older bytes.
   */
  current({ key }: ObjectRequest, { segments, target }: Head): PassingBody | undefined {
    const known = this.#inFlight.get(setKey(key, segments));
    const seen = known?.stamp.seen;
    const isPurged = seen !== undefined && this.#ports.knowledge.purges.verdict(target, seen) === "hard";
    return isPurged ? undefined : known?.passing;
  }

  /**
   * A streaming body that still includes this segment; requests one if there is none. Rejects with a `SegmentError`.
   */
  async bodyWith(object: ObjectRequest, head: Head, index: number): Promise<PassingBody> {
    const id = setKey(object.key, head.segments);
    for (;;) {
      const known = this.current(object, head);
      if (known?.includes(index)) return known;
      const asked = this.#requested.get(id);
      if (asked === undefined) break;
      // The body that another reader requested may include this segment too.
      await asked.catch(() => undefined);
    }
    const asking = this.#request(object, head, index).finally(() => this.#requested.delete(id));
    this.#requested.set(id, asking);
    return asking;
  }

  /** Requests the object from this segment on, or all of it if the response does not include the segment. */
  async #request(object: ObjectRequest, head: Head, index: number): Promise<PassingBody> {
    const { segments: set } = head;
    const { first, last } = rangeOf(set, index);
    for (const from of ["there", "start"] as const) {
      const vector = this.#ports.knowledge.joined(object.request.context.vector);
      const request = wholeRequest(object, head, from === "there" ? first : undefined);
      const answer = await this.#ports.upstream({ ...request, keyed: object, vector });
      if (answer.kind === "failure") throw new SegmentError(answer);
      const covered = this.#mayBeStored(object, answer) ? coveredBy(answer, set) : undefined;
      if (answer.body.kind === "stream" && covered !== undefined && covered.first <= first && covered.last >= last) {
        const stamp = { seen: answer.facts?.seen ?? vector, bornAt: bornAtOfAnswer(answer) };
        return this.take(object, head, { source: this.#sourceOf(object, answer.body), covered, stamp });
      }
      discard(answer.body);
      if (isOriginError(answer.status)) throw new SegmentError(segmentOriginFailed(answer.status));
      if (!this.#mayBeStored(object, answer) || mismatchOf(answer, set) === "changed") {
        await this.#ports.invalidate(changeTo(object.url));
        throw new SegmentError("changed");
      }
    }
    throw new SegmentError(SEGMENT_FAILURES.refused);
  }

  #mayBeStored({ route }: ObjectRequest, { fields }: UpstreamAnswer): boolean {
    const { directives } = selectDirectives(fields, targetsOf(route));
    return !directives.noStore && !directives.private;
  }

  #sourceOf({ route }: ObjectRequest, body: Body & { readonly kind: "stream" }): ByteSource {
    return received(body, route.origin, this.#ports);
  }
}

/**
 * The request for a segment. It keeps the fields that select the representation and drops those that belong to one
 * client.
 */
export function segmentRequest(
  { knowledge }: Pick<LargePorts, "knowledge">,
  object: ObjectRequest,
  segment: SegmentAsked,
): KeyedRequest {
  const { fields, context } = impersonalRequest(object);
  const vector = knowledge.joined(context.vector);
  return { method: "GET", fields, keyed: object, context: { ...context, vector, segment } };
}

/**
 * The request for a large object from byte `from` on, or for all of it. Its bytes are stored unchanged, so no other
 * coding is accepted.
 */
function wholeRequest(object: ObjectRequest, { response, segments }: Head, from: number | undefined): TierRequest {
  const { fields, context } = impersonalRequest(object);
  if (from !== undefined) {
    fields.set("range", `bytes=${from}-`);
    fields.set("if-range", segments.etag);
  } else if (!response.fields.has("content-encoding")) fields.delete("accept-encoding");
  return { method: "GET", fields, context };
}

function impersonalRequest(object: ObjectRequest): Pick<TierRequest, "fields" | "context"> {
  const { askedAs: _own, ...context } = object.request.context;
  const fields = withoutOwnFields(impersonal(object).request.fields);
  return { fields, context: { ...context, budgetMillis: millis(LIMITS.requestBudgetMillis), passes: false } };
}
