// What the instances of an isolate's shards hold of its memory. An instance that the platform has reset runs no more
// code, so it returns nothing, while its isolate may live on. Its counts end when its successor starts here. If the
// shard has moved to another isolate instead, they end once the instance has been silent for some minutes.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { type Hold, ObjectMemory } from "../body/flight-memory.ts";

/**
 * If a shard neither takes nor returns memory for this long, it has probably left the isolate, which then stops
 * counting what it holds. Longer than a request waits for an origin.
 */
export const SILENT_INSTANCE_MILLIS = 300_000;

/** What an instance counts: the memory of its flights, and that of its encoders and decoders. */
export type Holds = Readonly<Record<"hold" | "holdCoder", Hold>>;

export class Instances {
  readonly #isolate: Holds;
  /** By the name of the shard: what its latest instance holds. */
  readonly #latest = new Map<string, readonly ObjectMemory[]>();
  #checkedAt = 0;

  /** `isolate`: the counts of the whole isolate. */
  constructor(isolate: Holds) {
    this.#isolate = isolate;
  }

  /** A shard has a new instance. */
  begin(name: string): Holds {
    for (const memory of this.#latest.get(name) ?? []) memory.reset();
    const [flights, coders] = [new ObjectMemory(this.#isolate.hold), new ObjectMemory(this.#isolate.holdCoder)];
    this.#latest.set(name, [flights, coders]);
    return { hold: flights.hold, holdCoder: coders.hold };
  }

  /** Stops counting what silent instances hold. Call it with each request. */
  check(now: EpochMillis): void {
    if (Math.abs(now - this.#checkedAt) < SILENT_INSTANCE_MILLIS) return;
    this.#checkedAt = now;
    for (const memories of this.#latest.values()) for (const memory of memories) memory.suspendIfSilent();
  }
}
