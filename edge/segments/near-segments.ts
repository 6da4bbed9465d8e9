// The segments of a large object in the data centre's store, for one response. Their names contain the identity of one
// fetch or revalidation of the manifest, and only a manifest that may be released leads to them. So nothing has to
// check or delete them: after a purge or a change the manifest has another identity, even if the origin reuses its
// entity tag. The store cannot list its records, so one more record says which segments it probably has. That is only a
// hint.

import { addMillis, between, type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import { bodyMemory, collecting, type Holder, type Sending, sending } from "../body/memory-pool.ts";
import type { ByteSource } from "../body/source.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";
import type { DataCentreStore } from "../store/data-centre-store.ts";
import type { SegmentSet } from "../tier/wire.ts";
import { rangeOf } from "./segments.ts";

/**
 * The maximum number of segments that one response looks up in the data centre's store. Each may cost two calls of the
 * Cache API.
 */
export const STORE_SEGMENTS = 480;

export interface NearPorts extends Holder {
  readonly store: DataCentreStore;
}

const NO_BYTES = new Uint8Array();

export class NearSegments {
  readonly #ports: NearPorts;
  readonly #name: string;
  readonly #set: SegmentSet;
  readonly #until: EpochMillis;
  #lookups = 0;
  /**
   * Segments from the data centre's store whose memory reservation expired because of a slow client. A retry streams
   * them from their shards instead.
   */
  readonly #stalled = new Set<number>();
  /** Whether the store has a segment, as far as this response has seen. */
  readonly #seen = new Map<number, boolean>();
  readonly #writing = new Set<Promise<unknown>>();
  /** The segments that the data centre's store probably has. Undefined until its index record is read. */
  #listed: ReadonlySet<number> | undefined;

  /**
   * `name` changes whenever the manifest is fetched or revalidated. `freshFor`: how long the manifest remains usable.
   */
  constructor(ports: NearPorts, name: string, set: SegmentSet, freshFor: Millis) {
    this.#ports = ports;
    this.#name = name;
    this.#set = set;
    this.#until = addMillis(ports.now(), millis(Math.min(freshFor, EDGE_LIMITS.copyStoredMillis)));
  }

  /**
   * Returns the `indexes` whose segments the data centre's store probably has. Only the first `STORE_SEGMENTS` are
   * considered.
   */
  async listedAmong(indexes: readonly number[]): Promise<ReadonlySet<number>> {
    const listed = this.#listed ?? (await this.#readList());
    this.#listed = listed;
    return new Set(indexes.slice(0, STORE_SEGMENTS).filter((index) => listed.has(index)));
  }

  /** A segment from the store; undefined if it has to be fetched from its owner. */
  async open(index: number): Promise<ByteSource | undefined> {
    if (this.#stalled.has(index) || this.#lookups >= STORE_SEGMENTS) return undefined;
    const { store, now } = this.#ports;
    const size = { byteLength: this.#lengthOf(index) };
    this.#lookups += 1;
    if (!bodyMemory.hasRoom(size, now())) return undefined;
    const reservation = bodyMemory.reserveFor<Sending>(size, { rest: NO_BYTES }, this.#ports);
    const record = await store.get(this.#nameOf(index));
    const reserved = reservation.use();
    const isFound = record?.body.byteLength === size.byteLength;
    this.#seen.set(index, isFound);
    if (!isFound || reserved === undefined) return void reservation.end();
    reserved.rest = record.body;
    return this.#noticingStalls(index, sending(reservation, size.byteLength));
  }

  #noticingStalls(index: number, { read, cancel }: ByteSource): ByteSource {
    const stalled = (cause: unknown): never => {
      this.#stalled.add(index);
      throw cause;
    };
    return { read: () => read().catch(stalled), cancel };
  }

  /** Wraps a segment from its shard, so that it is written to the data centre's store if it was missing there. */
  storing(index: number, source: ByteSource): ByteSource {
    const { store, now } = this.#ports;
    const byteLength = this.#lengthOf(index);
    if (this.#seen.get(index) !== false || !bodyMemory.hasRoom({ byteLength }, now())) return source;
    const reservation = bodyMemory.reserveFor({ byteLength }, new Uint8Array(byteLength), this.#ports);
    const collected = collecting(source, reservation, (body) => {
      const put = store.put(this.#nameOf(index), { head: "", body }, this.#storedFor);
      this.#inBackground(put.then((isWritten) => this.#seen.set(index, isWritten)));
    });
    // If the client's range ends within the segment, read the rest so that it can be stored. The shard is sending it
    // anyway.
    const finish = async (): Promise<void> => {
      while (reservation.use() !== undefined) await collected.read();
    };
    const cancel = (): void =>
      reservation.use() === undefined ? collected.cancel() : this.#inBackground(finish().finally(collected.cancel));
    return { read: collected.read, cancel };
  }

  /**
   * After `ended`, updates the record that lists which segments the data centre's store has. Does nothing unless
   * `listedAmong` was called.
   */
  closeAfter(ended: Promise<unknown>): void {
    this.#ports.waitUntil(ended.then(() => this.#correctList()));
  }

  async #correctList(): Promise<void> {
    while (this.#writing.size > 0) await Promise.all(this.#writing);
    const before = this.#listed;
    if (before === undefined || [...this.#seen].every(([index, isStored]) => before.has(index) === isStored)) return;
    // Read the list again, because other responses may have added to it.
    const listed = await this.#readList();
    for (const [index, isStored] of this.#seen) listed[isStored ? "add" : "delete"](index);
    this.#listed = listed;
    const head = JSON.stringify([...listed].slice(-SHARD_LIMITS.surveyedSegments));
    await this.#ports.store.put(this.#nameOf("list"), { head, body: NO_BYTES }, this.#storedFor);
  }

  async #readList(): Promise<Set<number>> {
    const record = await this.#ports.store.get(this.#nameOf("list"));
    return new Set(record && (JSON.parse(record.head) as number[]));
  }

  /** Runs the storing of a segment in the background, and ignores a failure. */
  #inBackground(work: Promise<unknown>): void {
    const ended: Promise<unknown> = Promise.allSettled([work]).then(() => this.#writing.delete(ended));
    this.#writing.add(ended);
    this.#ports.waitUntil(ended);
  }

  get #storedFor(): Millis {
    return millis(Math.max(0, between(this.#ports.now(), this.#until)));
  }

  #nameOf(part: number | "list"): string {
    return `segment ${part}\n${this.#name}`;
  }

  #lengthOf(index: number): number {
    const { first, last } = rangeOf(this.#set, index);
    return last - first + 1;
  }
}
