// Limits the memory of the bodies that an edge holds for clients, who may read or send as slowly as they like. A
// request reserves bytes from a pool, and returns them when it is done. But the platform may end a request without
// running its cleanup. So an unused reservation expires, and only the pool refers to its body, which can then be
// collected.

import { type EpochMillis, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { ByteSource } from "./source.ts";

/** The memory for large bodies that an edge holds for clients. Further bodies stream from their shards. */
export const BODY_MEMORY_BYTES = 12 * MiB;
/** A client that reads nothing for this long loses its reservation, as it would lose a web server's connection. */
export const RESERVATION_MILLIS = 60_000;

export interface Reservation<Value> {
  /** Renews the reservation and returns its value; undefined once it has ended or expired. */
  use(): Value | undefined;
  end(): void;
}

/** A reservation that keeps no value and cannot be renewed. */
export interface FixedReservation {
  shrink(size: number): void;
  end(): void;
}

/** The request that holds a reservation. */
export interface Holder {
  readonly now: () => EpochMillis;
  /** Keeps the request running after its client has gone, so that it can end its reservation. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface Reserved {
  /** The body that memory is reserved for. Reservations of the same object count only once. */
  readonly bytes: { readonly byteLength: number };
  readonly value: unknown;
  usedAt: EpochMillis;
}

export class MemoryPool {
  readonly #max: number;
  readonly #lasts: Millis;
  readonly #hold: Hold;
  /** The reservations by id, the least recently used first. */
  readonly #reserved = new Map<number, Reserved>();
  readonly #holders = new Map<Reserved["bytes"], number>();
  #size = 0;
  #lastId = 0;

  /**
   * `max`: the pool's size in bytes. `lasts`: how long an unused reservation lives. `hold` counts reserved bytes in the
   * isolate's budget.
   */
  constructor(max: number, lasts: Millis, hold: Hold) {
    this.#max = max;
    this.#lasts = lasts;
    this.#hold = hold;
  }

  hasRoom(bytes: Reserved["bytes"], now: EpochMillis): boolean {
    for (const [id, { usedAt }] of this.#reserved) {
      if (Math.abs(now - usedAt) < this.#lasts) break;
      this.#end(id);
    }
    return this.#holders.has(bytes) || this.#size + bytes.byteLength <= this.#max;
  }

  /** Reserves memory for `bytes`, and holds `value` until the reservation ends. Call `hasRoom` first. */
  reserveFor<Value>(bytes: Reserved["bytes"], value: Value, holder: Holder): Reservation<Value> {
    return this.#reservationOf(this.#begin({ bytes, value, usedAt: holder.now() }), holder);
  }

  /** Memory for `size` bytes that the caller holds; undefined if there is not enough. */
  reserve(size: number, now: EpochMillis): FixedReservation | undefined {
    const bytes = { byteLength: size };
    if (!this.hasRoom(bytes, now)) return undefined;
    const id = this.#begin({ bytes, value: undefined, usedAt: now });
    const shrink = (to: number): void => {
      if (!this.#reserved.has(id)) return;
      this.#count(bytes, -1);
      bytes.byteLength = to;
      this.#count(bytes, 1);
    };
    return { shrink, end: () => this.#end(id) };
  }

  #begin(reserved: Reserved): number {
    this.#lastId += 1;
    this.#reserved.set(this.#lastId, reserved);
    this.#count(reserved.bytes, 1);
    return this.#lastId;
  }

  /** A separate method, so that no closure captures the body and keeps it alive after the reservation has expired. */
  #reservationOf<Value>(id: number, { now, waitUntil }: Holder): Reservation<Value> {
    const ended = Promise.withResolvers<void>();
    waitUntil(ended.promise);
    const use = (): Value | undefined => {
      const reserved = this.#reserved.get(id);
      if (reserved === undefined) return undefined;
      reserved.usedAt = now();
      this.#reserved.delete(id);
      this.#reserved.set(id, reserved);
      return reserved.value as Value;
    };
    return { use, end: () => ended.resolve(this.#end(id)) };
  }

  #end(id: number): void {
    const reserved = this.#reserved.get(id);
    this.#reserved.delete(id);
    if (reserved !== undefined) this.#count(reserved.bytes, -1);
  }

  #count(bytes: Reserved["bytes"], change: 1 | -1): void {
    const before = this.#holders.get(bytes) ?? 0;
    if (before + change === 0) this.#holders.delete(bytes);
    else this.#holders.set(bytes, before + change);
    if (before > 0 && before + change > 0) return;
    this.#size += change * bytes.byteLength;
    this.#hold(change * bytes.byteLength);
  }
}

/** This isolate's reservations for large responses. Without one, a body streams from its shard instead. */
export const bodyMemory = new MemoryPool(BODY_MEMORY_BYTES, millis(RESERVATION_MILLIS), flightMemory.hold);

/** Bytes on their way to a client: the `rest` of a chunk, and then those of `source`. */
export interface Sending {
  rest: Uint8Array;
  readonly source?: ByteSource;
}

/**
 * Streams a reserved body, and then ends the reservation. It fails if that has expired. Each piece is copied, because a
 * view that a stalled client holds would keep the whole body in memory.
 */
export function sending(reservation: Reservation<Sending>, length: number): ByteSource {
  let left = length;
  return {
    async read() {
      if (left === 0) return undefined;
      const reserved = reservation.use();
      if (reserved === undefined) {
        reservation.end();
        throw new Error("the client has read nothing for too long");
      }
      if (reserved.rest.byteLength === 0) reserved.rest = (await reserved.source?.read()) ?? reserved.rest;
      const piece = reserved.rest.slice(0, EDGE_LIMITS.bodyReadBytes);
      reserved.rest = reserved.rest.subarray(piece.byteLength);
      left = piece.byteLength === 0 ? 0 : left - piece.byteLength;
      if (left === 0) reservation.end();
      return piece;
    },
    cancel: reservation.end,
  };
}

/** Copies `source` into reserved memory while it is read. Calls `keep` if it ends before the reservation expires. */
export function collecting(
  source: ByteSource,
  reservation: Reservation<Uint8Array>,
  keep: (bytes: Uint8Array) => void,
): ByteSource {
  let filled = 0;
  return {
    async read(max) {
      const piece = await source.read(max).catch((cause) => {
        reservation.end();
        throw cause;
      });
      const bytes = reservation.use();
      if (piece === undefined || bytes === undefined || filled + piece.byteLength > bytes.byteLength) {
        reservation.end();
        return piece;
      }
      bytes.set(piece, filled);
      filled += piece.byteLength;
      // Finish at the last byte, because a reader that knows the length may not read again.
      if (filled === bytes.byteLength) {
        reservation.end();
        keep(bytes);
      }
      return piece;
    },
    cancel() {
      reservation.end();
      source.cancel();
    },
  };
}
