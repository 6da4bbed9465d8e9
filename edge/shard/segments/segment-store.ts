// The segments in a shard's memory and on its disk. A segment takes its age and its known purges from its own fetch,
// and its tags from its head. It has no freshness: the head alone decides that.

import { between, millis, seconds, toMillis } from "../../../config/units.ts";
import { policyOf } from "../../http/terms.ts";
import { bodyOf } from "../fill/part-wanted.ts";
import type { Entry } from "../store/entry.ts";
import { type SegmentAnswer, type Stamp, segmentEntry } from "./segment-answer.ts";
import type { SegmentPorts, WantedSegment } from "./wanted-segment.ts";

export class SegmentStore {
  readonly #ports: SegmentPorts;

  constructor(ports: SegmentPorts) {
    this.#ports = ports;
  }

  /** The answer from the stored segment; undefined if there is none. */
  hit(wanted: WantedSegment): SegmentAnswer | undefined {
    const entry = this.#lookUp(wanted);
    const outcome = { kind: "hit", ttl: millis(Number.POSITIVE_INFINITY) } as const;
    return entry && { kind: "segment", entry, body: bodyOf(entry), outcome };
  }

  /** Whether the segment is stored. It is not read from the disk. */
  has(wanted: WantedSegment): boolean {
    const { shelf, knowledge } = this.#ports;
    return this.#lookInMemory(wanted) !== undefined || shelf?.has(this.#soughtOf(wanted), knowledge) === true;
  }

  /** Stores a segment, unless a purge has invalidated it since its fetch began. */
  put(wanted: WantedSegment, stamp: Stamp, body: Uint8Array): void {
    const { name, entries, knowledge, shelf, mayStore, now } = this.#ports;
    const { url, tier } = wanted.request.context;
    if (mayStore?.(url) === false || knowledge.purges.verdict(wanted.target, stamp.seen) === "hard") return;
    const stored = { ...segmentEntry(wanted, stamp, now()), body };
    shelf?.stored(placeOf(wanted), stored, { policy: this.#soughtOf(wanted).policy, tier });
    entries.put({ shard: name, ...placeOf(wanted) }, stored);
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
}

const placeOf = ({ id, url }: WantedSegment) => ({ key: id, url, vary: [], variant: "" });
