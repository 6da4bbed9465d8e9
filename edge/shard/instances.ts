// Tracks the memory of each shard's Durable Object instance. When the platform resets an instance, no cleanup code
// runs, so the isolate would count the instance's memory for ever. The count is dropped when the shard starts here
// again. If the shard has moved to another isolate, the count is dropped after some minutes without activity.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { type Hold, ObjectMemory } from "../body/flight-memory.ts";

/**
 * A shard that neither takes nor releases memory for this long has probably left the isolate: a real request would have
 * ended sooner.
 */
export const SILENT_INSTANCE_MILLIS = 300_000;

/** The functions with which an instance counts the memory of its flights, and of its encoders and decoders. */
export type Holds = Readonly<Record<"hold" | "holdCoder", Hold>>;

export class Instances {
  readonly #isolate: Holds;
  /** The memory that each shard's latest instance holds, by the shard's name. */
  readonly #latest = new Map<string, readonly ObjectMemory[]>();
  #checkedAt = 0;

  /** `isolate`: the functions that count the memory of the whole isolate. */
  constructor(isolate: Holds) {
    this.#isolate = isolate;
  }

  begin(name: string): Holds {
    for (const memory of this.#latest.get(name) ?? []) memory.reset();
    const [flights, coders] = [new ObjectMemory(this.#isolate.hold), new ObjectMemory(this.#isolate.holdCoder)];
    this.#latest.set(name, [flights, coders]);
    return { hold: flights.hold, holdCoder: coders.hold };
  }

  /** Removes the memory of long-inactive shards from the isolate's total. Call this with each request. */
  check(now: EpochMillis): void {
    if (Math.abs(now - this.#checkedAt) < SILENT_INSTANCE_MILLIS) return;
    this.#checkedAt = now;
    for (const memories of this.#latest.values()) for (const memory of memories) memory.suspendIfSilent();
  }
}
