// The shard that owns a segment. It answers the shard that joins the object, from its store or by fetching these bytes
// from the next tier, once for all requests that wait. It accepts only bytes of the requested version (`If-Range`, and
// the response is checked). Any other version means that the object has changed, and the shield's region then
// invalidates it. A segment takes its age and its known purges from its own fetch, and its tags from its head.

import type { Config, Route } from "../../../config/schema/schema.ts";
import type { After } from "../../../config/timers.ts";
import { between, type EpochMillis, millis, seconds, toMillis } from "../../../config/units.ts";
import { type PurgeTarget, purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { Hold } from "../../body/flight-memory.ts";
import { pump } from "../../body/pump.ts";
import { received } from "../../body/received.ts";
import { discard } from "../../body/source.ts";
import { bodyFrom, Spool } from "../../body/spool.ts";
import { Fields } from "../../http/fields.ts";
import { isOriginError } from "../../http/store.ts";
import { selectDirectives } from "../../http/targeted.ts";
import { policyOf, targetsOf } from "../../http/terms.ts";
import { type CacheKey, keyOf } from "../../request/cache-key.ts";
import { routeNamed } from "../../route/match-route.ts";
import { isSegment, mismatchOf, rangeOf, segmentKey } from "../../segments/segments.ts";
import type { TierRequest, Upstream, UpstreamAnswer, UpstreamResult } from "../../tier/tier.ts";
import type { Change, ResponseFacts, SegmentAsked } from "../../tier/wire.ts";
import { FAILURES, segmentOriginFailed } from "../answer/failures.ts";
import { bornAtOfAnswer } from "../fill/origin-answer.ts";
import { bodyOf } from "../fill/part-wanted.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { Knowledge } from "../purges/purge-knowledge.ts";
import { InFlight, waitFor } from "../request/in-flight.ts";
import { changeTo } from "../request/invalidation.ts";
import { forwarded } from "../request/lookup-result.ts";
import type { Shelf } from "../shelf/shelf.ts";
import type { EntryStore } from "../store/entries.ts";
import type { Entry } from "../store/entry.ts";
import type { SegmentAnswer } from "./segment-answer.ts";
import { setKey, type UnrangedObjects } from "./unranged.ts";

export interface SegmentPorts {
  readonly name: string;
  readonly config: Config;
  readonly entries: EntryStore;
  readonly shelf?: Shelf | undefined;
  readonly knowledge: Knowledge;
  readonly upstream: Upstream;
  readonly now: () => EpochMillis;
  readonly after: After;
  readonly hold: Hold;
  /** See `FillPorts`. */
  readonly mayStore?: (url: string) => boolean;
  readonly invalidate: (change: Change) => Promise<unknown>;
  readonly unranged: UnrangedObjects;
}

/** A request for a segment, with everything derived from it. */
interface WantedSegment extends CacheKey {
  readonly request: TierRequest;
  readonly route: Route;
  readonly segment: SegmentAsked;
  readonly id: string;
  /** Identifies the segment's object: see `UnrangedObjects`. */
  readonly setId: string;
  readonly target: PurgeTarget;
  /** Names of the route's targeted fields (RFC 9213). */
  readonly targets: readonly string[];
}

type SegmentStart =
  | { readonly kind: "coming"; readonly entry: Entry; readonly spool: Spool; readonly answer: UpstreamAnswer }
  | Exclude<SegmentAnswer, { kind: "segment" }>;

interface SegmentFlight {
  readonly head: Promise<SegmentStart>;
  readonly target: PurgeTarget;
  readonly vector: Vector;
  spool: Spool | undefined;
}

export class SegmentOwner {
  readonly #ports: SegmentPorts;
  readonly #inFlight: InFlight<string, SegmentFlight>;

  constructor(ports: SegmentPorts) {
    this.#ports = ports;
    this.#inFlight = new InFlight(SHARD_LIMITS.flights, ({ spool, target, vector }) => {
      const isJoinable = spool === undefined || spool.joinable;
      return isJoinable && ports.knowledge.purges.verdict(target, vector) === "alive";
    });
  }

  /** Number of segment fetches in progress. */
  get flights(): number {
    return this.#inFlight.size;
  }

  async answer(request: TierRequest, route: Route, segment: SegmentAsked): Promise<SegmentAnswer> {
    const wanted = wantedOf(request, route, segment);
    for (let attempt = 0; attempt < SHARD_LIMITS.fillAttempts; attempt += 1) {
      const stored = this.#lookUp(wanted);
      // Freshness is decided by the head alone.
      const hit = { kind: "hit", ttl: millis(Number.POSITIVE_INFINITY) } as const;
      if (stored !== undefined) return { kind: "segment", entry: stored, body: bodyOf(stored), outcome: hit };
      const known = this.#inFlight.find(wanted.id);
      if (known === undefined && (segment.onlyStored || this.#ports.unranged.has(wanted.setId)))
        return { kind: "unranged" };
      const flight = known ?? this.#begin(wanted);
      if (flight === undefined) return { kind: "failed", failure: FAILURES.overloaded };
      const result = await waitFor(flight.head, request.context.budgetMillis, this.#ports.after);
      if (result === undefined) return { kind: "failed", failure: FAILURES.tooLate };
      if (result.kind !== "coming") return result;
      const { entry, spool, answer } = result;
      // The spool has dropped its first bytes, as happens when memory is short. Try again.
      if (!spool.joinable) continue;
      const outcome = forwarded(known === undefined ? "partial" : "collapsed", answer);
      return { kind: "segment", entry, body: bodyFrom(spool, answer), outcome, answer };
    }
    return { kind: "failed", failure: FAILURES.overloaded };
  }

  /** Stores a segment that was split from the whole object, unless a purge has invalidated it in the meantime. */
  store(request: TierRequest, facts: Pick<ResponseFacts, "seen" | "bornAt">, bytes: Uint8Array): void {
    const { segment } = request.context;
    const { seen, bornAt } = facts;
    const route = routeNamed(this.#ports.config, request.context.route);
    if (route === undefined || segment === undefined || seen === undefined || bornAt === undefined) return;
    const { first, last } = rangeOf(segment, segment.index);
    if (bytes.byteLength !== last - first + 1) return;
    const wanted = wantedOf(request, route, segment);
    this.#put(wanted, this.#entry(wanted, seen, bornAt), bytes);
  }

  /** Which of these segments of an object are stored here; `request` is a request for any of them. */
  storedAmong(request: TierRequest, indexes: readonly number[]): readonly number[] {
    const { segment } = request.context;
    const route = routeNamed(this.#ports.config, request.context.route);
    if (route === undefined || segment === undefined) return [];
    const { shelf, knowledge } = this.#ports;
    const any = wantedOf(request, route, segment);
    return indexes.filter((index) => {
      const wanted = { ...any, id: segmentKey(any.key, { ...segment, index }) };
      return this.#lookInMemory(wanted) !== undefined || shelf?.has(this.#soughtOf(wanted), knowledge) === true;
    });
  }

  /** The segment from memory, or else from the shelf, from which it is put into memory. */
  #lookUp(wanted: WantedSegment): Entry | undefined {
    const { name, entries, knowledge, shelf } = this.#ports;
    const sought = this.#soughtOf(wanted);
    const inMemory = this.#lookInMemory(wanted);
    if (inMemory !== undefined) shelf?.used(placeOf(wanted), inMemory, sought.policy);
    const found = inMemory === undefined ? shelf?.find(sought, knowledge) : undefined;
    if (found === undefined || this.#isTooOld(found.entry)) return inMemory;
    entries.put({ shard: name, ...found.place }, found.entry);
    return found.entry;
  }

  #soughtOf({ id: key, url, target, request, route }: WantedSegment) {
    const policy = policyOf(route, this.#ports.config.maxRetentionSeconds);
    return { key, url, target, fields: request.fields, policy };
  }

  #lookInMemory({ id, target }: WantedSegment): Entry | undefined {
    const { name, entries, knowledge } = this.#ports;
    const item = entries.get(name, id, "");
    if (item?.kind !== "entry") return undefined;
    // After a soft purge the head was revalidated with this entity tag, so only hard purges count.
    const isPurged = knowledge.purges.verdict(target, item.seen) === "hard";
    if (!isPurged && !this.#isTooOld(item)) return item;
    entries.delete(name, id, "");
    return undefined;
  }

  #isTooOld({ response }: Entry): boolean {
    const { now, config } = this.#ports;
    return between(response.terms.bornAt, now()) >= toMillis(seconds(config.maxRetentionSeconds));
  }

  /** Starts a fetch; undefined if too many are in progress. */
  #begin(wanted: WantedSegment): SegmentFlight | undefined {
    if (this.#inFlight.isFull) return undefined;
    const vector = this.#ports.knowledge.joined(wanted.request.context.vector);
    const finished = (): void => this.#inFlight.end(flight);
    const flight: SegmentFlight = Object.assign(
      { vector, target: wanted.target, spool: undefined },
      { head: this.#fetch(wanted, vector, (spool) => this.#attach(flight, spool), finished) },
    );
    this.#inFlight.list(flight, wanted.id);
    return flight;
  }

  #attach(flight: SegmentFlight, spool: Spool): void {
    flight.spool = spool;
  }

  async #fetch(
    wanted: WantedSegment,
    vector: Vector,
    attach: (spool: Spool) => void,
    finished: () => void,
  ): Promise<SegmentStart> {
    const { request, segment, route } = wanted;
    const { first, last } = rangeOf(segment, segment.index);
    const fields = Fields.from(request.fields);
    fields.set("range", `bytes=${first}-${last}`);
    fields.set("if-range", segment.etag);
    const { selecting = [] } = segment;
    const answer = await this.#ports.upstream({ ...request, keyed: wanted, fields, vector, selecting });
    const refused = await this.#refusal(wanted, answer);
    if (refused !== undefined || answer.kind === "failure" || answer.body.kind !== "stream") {
      finished();
      return refused ?? { kind: "changed" };
    }
    const entry = this.#entry(wanted, answer.facts?.seen ?? vector, bornAtOfAnswer(answer));
    const spool = new Spool("whole", this.#ports.hold);
    attach(spool);
    const source = received(answer.body, route.origin, this.#ports);
    const length = last - first + 1;
    void pump(this.#ports.after, source, spool, length).then(() => {
      if (spool.whole) this.#put(wanted, entry, spool.bytes());
      finished();
      spool.release();
    });
    return { kind: "coming", entry, spool, answer: { ...answer, body: { ...answer.body, length } } };
  }

  /**
   * Why a response is not the requested segment; undefined if it is. An origin error says nothing about the version.
   */
  async #refusal(
    { request, segment, setId, url, targets }: WantedSegment,
    answer: UpstreamResult,
  ): Promise<Exclude<SegmentAnswer, { kind: "segment" }> | undefined> {
    if (answer.kind === "failure") return { kind: "failed", failure: answer };
    const { invalidate, unranged } = this.#ports;
    const { directives } = selectDirectives(answer.fields, targets);
    const mayBeStored = !directives.noStore && !directives.private;
    if (isSegment(answer, segment) && mayBeStored && answer.body.kind === "stream") return undefined;
    discard(answer.body);
    if (isOriginError(answer.status)) return { kind: "failed", failure: segmentOriginFailed(answer.status) };
    if (mayBeStored && mismatchOf(answer, segment) === "unranged") {
      unranged.add(setId);
      return { kind: "unranged" };
    }
    // The tier below invalidates its own region's entries. Only this shard can invalidate those in the shield's region.
    if (request.context.tier === "shield") await invalidate(changeTo(url));
    return { kind: "changed" };
  }

  #entry({ segment, target }: WantedSegment, seen: Vector, bornAt: EpochMillis): Entry {
    const { first, last } = rangeOf(segment, segment.index);
    const fields = Fields.from([
      ["content-range", `bytes ${first}-${last}/${segment.total}`],
      ["content-length", `${last - first + 1}`],
      ["etag", segment.etag],
    ]);
    const none = millis(0);
    const windows = { freshFor: none, staleWhileRevalidateFor: none, staleIfErrorFor: none };
    // A segment is released only with its head, whose terms decide.
    const terms = { bornAt, ...windows, mustRevalidate: true, alwaysRevalidate: true };
    const response = { status: 206, fields, terms };
    const storedAt = this.#ports.now();
    const common = { kind: "entry", checkedVersion: -1, uses: 0 } as const;
    return { ...common, response, body: undefined, objectBytes: segment.total, seen, target, storedAt };
  }

  #put(wanted: WantedSegment, entry: Entry, body: Uint8Array): void {
    const { name, entries, knowledge, shelf, mayStore } = this.#ports;
    if (
      mayStore?.(wanted.request.context.url) === false ||
      knowledge.purges.verdict(wanted.target, entry.seen) === "hard"
    )
      return;
    const stored = { ...entry, body };
    const { policy } = this.#soughtOf(wanted);
    shelf?.stored(placeOf(wanted), stored, { policy, tier: wanted.request.context.tier });
    entries.put({ shard: name, ...placeOf(wanted) }, stored);
  }
}

const placeOf = ({ id, url }: WantedSegment) => ({ key: id, url, vary: [], variant: "" });

function wantedOf(request: TierRequest, route: Route, segment: SegmentAsked): WantedSegment {
  const keyed = keyOf(request, route);
  return {
    ...keyed,
    request,
    route,
    segment,
    id: segmentKey(keyed.key, segment),
    setId: setKey(keyed.key, segment),
    target: purgeTarget(keyed.url, segment.tags),
    targets: targetsOf(route),
  };
}
