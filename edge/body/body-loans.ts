// The memory of bodies that an edge holds: those that it sends from a copy or a record or collects for one, contents
// that it reads for cache keys, and records on their way. Clients choose how slowly they read and send, so each sum is
// limited. The platform ends a request whose client has gone without running its code. So a loan that is not used
// expires, and the value that it keeps is reachable only through the loan.

import { type EpochMillis, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { ByteSource } from "./source.ts";

/** Large bodies that an edge holds for its clients, within the flights' share. Others stream from their shards. */
export const BODY_LOANS_BYTES = 12 * MiB;
/** A client that reads nothing for this long loses its part of that, as it would lose a web server's connection. */
export const BODY_LOAN_MILLIS = 60_000;

/** Memory for `Value`. */
export interface Loan<Value> {
  /** Renews the loan. Undefined once it has ended or expired. */
  use(): Value | undefined;
  end(): void;
}

/** A loan that keeps no value and cannot be renewed. */
export interface Reservation {
  /** Returns what is not needed. */
  shrink(size: number): void;
  end(): void;
}

/** The request that borrows. */
export interface Borrower {
  readonly now: () => EpochMillis;
  /** Keeps the request running after its client has gone, so that it usually does return the memory. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface Lent {
  /** What takes the memory. Loans for the same bytes count them once. */
  readonly bytes: { readonly byteLength: number };
  readonly value: unknown;
  usedAt: EpochMillis;
}

export class BodyLoans {
  readonly #most: number;
  readonly #lasts: Millis;
  readonly #hold: Hold;
  /** By the time of their last use. */
  readonly #lent = new Map<number, Lent>();
  readonly #borrowers = new Map<Lent["bytes"], number>();
  #size = 0;
  #lastId = 0;

  /** At most `most` bytes; a loan expires `lasts` after its last use. `hold` counts them in the isolate's budget. */
  constructor(most: number, lasts: Millis, hold: Hold) {
    this.#most = most;
    this.#lasts = lasts;
    this.#hold = hold;
  }

  /** Whether there is memory for these bytes. */
  hasRoom(bytes: Lent["bytes"], now: EpochMillis): boolean {
    for (const [id, { usedAt }] of this.#lent) {
      if (Math.abs(now - usedAt) < this.#lasts) break;
      this.#end(id);
    }
    return this.#borrowers.has(bytes) || this.#size + bytes.byteLength <= this.#most;
  }

  /** Keeps `value`, which refers to `bytes`. Call `hasRoom` first. */
  lend<Value>(bytes: Lent["bytes"], value: Value, borrower: Borrower): Loan<Value> {
    return this.#loanOf(this.#begin({ bytes, value, usedAt: borrower.now() }), borrower);
  }

  /** Memory for `size` bytes that the caller holds; undefined if there is not enough. */
  reserve(size: number, now: EpochMillis): Reservation | undefined {
    const bytes = { byteLength: size };
    if (!this.hasRoom(bytes, now)) return undefined;
    const id = this.#begin({ bytes, value: undefined, usedAt: now });
    const shrink = (to: number): void => {
      if (!this.#lent.has(id)) return;
      this.#count(bytes, -1);
      bytes.byteLength = to;
      this.#count(bytes, 1);
    };
    return { shrink, end: () => this.#end(id) };
  }

  #begin(lent: Lent): number {
    this.#lastId += 1;
    this.#lent.set(this.#lastId, lent);
    this.#count(lent.bytes, 1);
    return this.#lastId;
  }

  /** Its functions must not be made where they could refer to the value. */
  #loanOf<Value>(id: number, { now, waitUntil }: Borrower): Loan<Value> {
    const ended = Promise.withResolvers<void>();
    waitUntil(ended.promise);
    const use = (): Value | undefined => {
      const lent = this.#lent.get(id);
      if (lent === undefined) return undefined;
      lent.usedAt = now();
      this.#lent.delete(id);
      this.#lent.set(id, lent);
      return lent.value as Value;
    };
    return { use, end: () => ended.resolve(this.#end(id)) };
  }

  #end(id: number): void {
    const lent = this.#lent.get(id);
    this.#lent.delete(id);
    if (lent !== undefined) this.#count(lent.bytes, -1);
  }

  #count(bytes: Lent["bytes"], change: 1 | -1): void {
    const before = this.#borrowers.get(bytes) ?? 0;
    if (before + change === 0) this.#borrowers.delete(bytes);
    else this.#borrowers.set(bytes, before + change);
    if (before > 0 && before + change > 0) return;
    this.#size += change * bytes.byteLength;
    this.#hold(change * bytes.byteLength);
  }
}

/** This isolate's loans for large responses. Without one, a body streams from its shard instead. */
export const bodyLoans = new BodyLoans(BODY_LOANS_BYTES, millis(BODY_LOAN_MILLIS), flightMemory.hold);

/** Bytes on their way to a client: the `rest` of a chunk, and then those of `source`. */
export interface Sending {
  rest: Uint8Array;
  readonly source?: ByteSource;
}

/**
 * The `length` bytes of a loan, which ends with them. It fails if the loan has expired. Each piece is a copy, because a
 * piece that a client does not take would keep the whole.
 */
export function sending(loan: Loan<Sending>, length: number): ByteSource {
  let left = length;
  return {
    async read() {
      if (left === 0) return undefined;
      const lent = loan.use();
      if (lent === undefined) {
        loan.end();
        throw new Error("the client has read nothing for too long");
      }
      if (lent.rest.byteLength === 0) lent.rest = (await lent.source?.read()) ?? lent.rest;
      const piece = lent.rest.slice(0, EDGE_LIMITS.bodyReadBytes);
      lent.rest = lent.rest.subarray(piece.byteLength);
      left = piece.byteLength === 0 ? 0 : left - piece.byteLength;
      if (left === 0) loan.end();
      return piece;
    },
    cancel: loan.end,
  };
}

/** `source`, whose bytes also fill the loan's. `keep` gets these if all arrive before the loan expires. */
export function collecting(source: ByteSource, loan: Loan<Uint8Array>, keep: (bytes: Uint8Array) => void): ByteSource {
  let filled = 0;
  return {
    async read(most) {
      const piece = await source.read(most).catch((cause) => {
        loan.end();
        throw cause;
      });
      const bytes = loan.use();
      if (piece === undefined || bytes === undefined || filled + piece.byteLength > bytes.byteLength) {
        loan.end();
        return piece;
      }
      bytes.set(piece, filled);
      filled += piece.byteLength;
      // A reader that knows the length may not ask for the end.
      if (filled === bytes.byteLength) {
        loan.end();
        keep(bytes);
      }
      return piece;
    },
    cancel() {
      loan.end();
      source.cancel();
    },
  };
}
