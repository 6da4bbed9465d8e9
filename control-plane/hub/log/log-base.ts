// Reads and replaces the base of a hub's log, the snapshot that stands for dropped events, and caches its small parts
// in memory. compaction.ts decides when and how much is dropped.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { type MembershipState, NO_MEMBERSHIP_STATE } from "../../membership/membership-state.ts";
import { joinSettles } from "../../purge/settle.ts";
import { covers, EMPTY_VECTOR, type Vector } from "../../purge/vector.ts";
import type { Base, PurgeRecord, Settles } from "../../purge/wire.ts";
import type { Checkpoint, EventLog, KnownBase } from "./log.ts";

export class BaseCache {
  readonly #log: EventLog;
  readonly #now: () => EpochMillis;
  #known: KnownBase | undefined;

  constructor(log: EventLog, now: () => EpochMillis) {
    this.#log = log;
    this.#now = now;
  }

  get known(): KnownBase | undefined {
    return this.#known;
  }

  /** The vector of the events that were dropped from the log. */
  get vector(): Vector {
    return this.#known?.vector ?? EMPTY_VECTOR;
  }

  /** Reads the state from which a hub starts: the log's checkpoint, or else its base. */
  read(): Omit<Checkpoint, "base"> {
    const checkpoint = this.#log.checkpoint();
    this.#known = checkpoint?.base;
    if (checkpoint !== undefined) return checkpoint;
    const base = this.#log.base();
    if (base === undefined) return { vector: EMPTY_VECTOR, standing: NO_MEMBERSHIP_STATE, records: [] };
    const { v: _version, standing: membership, records, ...head } = base;
    this.#cache(head, records);
    // Earlier releases wrote purge records without a time. The base's own time is a safe upper bound.
    const dated = records.map((record) => ({ ...record, at: record.at ?? head.at }));
    return { vector: head.vector, standing: membership, records: dated };
  }

  /**
   * Replaces the events that `vector` covers by a new base. `membership` and `records` are the hub's whole state. If
   * this hub never received some dropped events, `by` names the region that reported them.
   */
  replace(vector: Vector, membership: MembershipState, records: readonly PurgeRecord[], by?: RegionId): void {
    const at = this.#now();
    const emptied = by === undefined ? this.#known?.emptied : { at, by };
    const head = { vector, at, emptied };
    // mutant: compaction-forgets, with this.#log.compact({ v: 1, ...head, standing: within(membership, vector), records: [] });
    this.#log.compact({ v: 1, ...head, standing: within(membership, vector), records });
    this.#cache(head, records);
  }

  /** The base to send to a hub that lacks dropped events. */
  toSend(membership: MembershipState): Base | undefined {
    if (this.#known === undefined) return undefined;
    const { vector, settles } = this.#known;
    return { vector, ...within(membership, vector), settles };
  }

  forget(): void {
    this.#known = undefined;
  }

  #cache(head: Omit<KnownBase, "settles">, records: readonly PurgeRecord[]): void {
    const settles = records.reduce<Settles | undefined>((all, record) => joinSettles(all, record.settles), undefined);
    this.#known = settles === undefined ? head : { ...head, settles };
  }
}

/** The part of the membership state that results from the events that `dropped` covers. */
const within = ({ events, replaced }: MembershipState, dropped: Vector): MembershipState => ({
  events: events.filter(({ dot }) => covers(dropped, dot)),
  replaced,
});
