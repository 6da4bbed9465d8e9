// The memory of bodies that an edge holds: those that it sends from a copy or a record or collects for one, contents
// that it reads for cache keys, and records on their way. Clients choose how slowly they read and send, so each sum is
// limited. The platform ends a request whose client has gone without running its code. So a reservation that is not used
// expires, and the value that it keeps is reachable only through the reservation.

import { type EpochMillis, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { ByteSource } from "./source.ts";

/** Large bodies that an edge holds for its clients, within the flights' share. Others stream from their shards. */
export const BODY_MEMORY_BYTES = 12 * MiB;
/** A client that reads nothing for this long loses its part of that, as it would lose a web server's connection. */
export const RESERVATION_MILLIS = 60_000;

/** Memory for `Value`. */
export interface Reservation<Value> {
  /** Renews the reservation. Undefined once it has ended or expired. */
  use(): Value | undefined;
  end(): void;
}

/** A reservation that keeps no value and cannot be renewed. */
export interface FixedReservation {
  /** Returns what is not needed. */
  shrink(size: number): void;
  end(): void;
}

/** The request that borrows. */
export interface Holder {
  readonly now: () => EpochMillis;
  /** Keeps the request running after its client has gone, so that it usually does return the memory. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface Reserved {
  /** What takes the memory. Reservations for the same bytes count them once. */
  readonly bytes: { readonly byteLength: number };
  readonly value: unknown;
  usedAt: EpochMillis;
}

export class MemoryPool {
  readonly #most: number;
  readonly #lasts: Millis;
  readonly #hold: Hold;
  /** By the time of their last use. */
  readonly #reserved = new Map<number, Reserved>();
  readonly #holders = new Map<Reserved["bytes"], number>();
  #size = 0;
  #lastId = 0;

  /** At most `most` bytes; a reservation expires `lasts` after its last use. `hold` counts them in the isolate's budget. */
  constructor(most: number, lasts: Millis, hold: Hold) {
    this.#most = most;
    this.#lasts = lasts;
    this.#hold = hold;
  }

  /** Whether there is memory for these bytes. */
  hasRoom(bytes: Reserved["bytes"], now: EpochMillis): boolean {
    for (const [id, { usedAt }] of this.#reserved) {
      if (Math.abs(now - usedAt) < this.#lasts) break;
      this.#end(id);
    }
    return this.#holders.has(bytes) || this.#size + bytes.byteLength <= this.#most;
  }

  /** Keeps `value`, which refers to `bytes`. Call `hasRoom` first. */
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

  /** Its functions must not be made where they could refer to the value. */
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
 * The `length` bytes of a reservation, which ends with them. It fails if the reservation has expired. Each piece is a copy, because a
 * piece that a client does not take would keep the whole.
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

/** `source`, whose bytes also fill the reservation's. `keep` gets these if all arrive before the reservation expires. */
export function collecting(
  source: ByteSource,
  reservation: Reservation<Uint8Array>,
  keep: (bytes: Uint8Array) => void,
): ByteSource {
  let filled = 0;
  return {
    async read(most) {
      const piece = await source.read(most).catch((cause) => {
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
      // A reader that knows the length may not ask for the end.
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
