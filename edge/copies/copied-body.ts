// Reads a response's body into a copy, and sends a copy's body to a client. A short body is read whole before it is
// forwarded. A longer one is collected while its client reads it, so that its first byte does not wait for its last.
// Both collecting and sending a longer body reserve memory (body/memory-pool.ts): a slow client can keep a copy in
// memory long after its eviction.

import { KiB } from "../../config/runtime/units.ts";
import { readAhead } from "../../origin/body/read-ahead.ts";
import { lengthOf, sourceOf } from "../body/body-parts.ts";
import { bodyMemory, collecting, type Holder, type Reservation, type Sending, sending } from "../body/memory-pool.ts";
import type { Body } from "../body/source.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** Up to this size, a body that is copied is read whole before it is forwarded. Most pages are smaller. */
export const COPY_READ_BYTES = 128 * KiB;

type Keep = (bytes: Uint8Array) => void;

const NO_BYTES = new Uint8Array();

const isShort = (byteLength: number): boolean => byteLength <= COPY_READ_BYTES;

/**
 * Returns the body for the client, and passes its bytes to `keep` for a copy. `keep` is skipped if the length is
 * unknown or memory is low. Undefined if a small body, which is read first, breaks off.
 */
export async function copiedBody(body: Body, holder: Holder, keep: Keep): Promise<Body | undefined> {
  if (body.kind === "bytes") keep(body.bytes);
  if (body.kind !== "stream" || body.length === undefined || body.length > EDGE_LIMITS.copyBytes) return body;
  const { length } = body;
  if (isShort(length)) {
    const source = body.open();
    const { stoppedBy, bytes } = await readAhead(() => source.read(), length);
    if (stoppedBy === "end" && bytes.byteLength === length) {
      keep(bytes);
      return { kind: "bytes", bytes };
    }
    // The region was lost during the transfer. The caller retries, or tries the next region.
    source.cancel();
    return undefined;
  }
  const size = { byteLength: length };
  if (!bodyMemory.hasRoom(size, holder.now())) return body;
  const reservation = bodyMemory.reserveFor(size, new Uint8Array(length), holder);
  return { kind: "stream", length, open: () => collecting(body.open(), reservation, keep) };
}

/** Whether there is enough memory to send a copy with this body. */
export const hasRoomFor = (bytes: Uint8Array, now: Holder["now"]): boolean =>
  isShort(bytes.byteLength) || bodyMemory.hasRoom(bytes, now());

/** Reserves memory for a copy's large body while the edge revalidates the copy with a shard. */
export const whileConfirming = (bytes: Uint8Array, holder: Holder): Reservation<unknown> | undefined =>
  isShort(bytes.byteLength) ? undefined : bodyMemory.reserveFor(bytes, undefined, holder);

/**
 * Prepares `content`, which is all or part of a copy's `bytes`, for a client. A long body reserves memory while it is
 * sent.
 */
export function sentBody(content: Body, bytes: Uint8Array, holder: Holder): Body {
  if (content.kind === "none" || isShort(bytes.byteLength)) return content;
  if (content.kind === "bytes" && isShort(content.bytes.byteLength))
    return { kind: "bytes", bytes: content.bytes.slice() };
  const length = lengthOf(content) as number;
  const reservation = bodyMemory.reserveFor<Sending>(bytes, { rest: NO_BYTES, source: sourceOf(content) }, holder);
  return { kind: "stream", length, open: () => sending(reservation, length) };
}
