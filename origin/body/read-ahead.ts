// Reads the beginning of a body, to learn whether it is short or to have it at hand. No byte is lost, and the way in
// which the body ends or fails is preserved for its reader. Small chunks are gathered in one buffer, because thousands
// of them would cost many times their bytes.

import type { After } from "../../config/runtime/time/timers.ts";
import type { Millis } from "../../config/runtime/units.ts";

/** The next chunk of a body, or undefined at its end. It rejects if the body fails. */
type Read = Promise<Uint8Array | undefined>;

/** How long to wait for all reads together. */
export interface ReadTimeout {
  readonly waitFor: Millis;
  readonly after: After;
}

export interface ReadAhead {
  /** `end`: `bytes` is the whole body. `size`: the body has more than `max` bytes. */
  readonly stoppedBy: "end" | "size" | "time" | "failure";
  readonly bytes: Uint8Array;
  /**
   * The reads to replay before the body is read further: `bytes`, and then the read that ended, failed or is still
   * pending.
   */
  readonly taken: Read[];
}

/**
 * Reads until the body ends, fails, exceeds `max` bytes or outlasts `timeout`. Holds at most `max` bytes and one chunk.
 * `read` is passed the number of bytes that have arrived. Never rejects.
 */
export async function readAhead(read: (size: number) => Read, max: number, timeout?: ReadTimeout): Promise<ReadAhead> {
  let buffer: Uint8Array = new Uint8Array();
  let size = 0;
  let last: Read | undefined;
  let isLate = false;
  const gather = async (): Promise<ReadAhead["stoppedBy"]> => {
    while (size <= max) {
      last = read(size);
      const chunk = await last;
      if (isLate) return "time";
      if (chunk === undefined) return "end";
      last = undefined;
      buffer = size === 0 ? chunk : appended(buffer, size, chunk, max);
      size += chunk.byteLength;
    }
    return "size";
  };
  const stopped = Promise.withResolvers<ReadAhead["stoppedBy"]>();
  const stopTimer = timeout?.after(timeout.waitFor, () => {
    isLate = true;
    stopped.resolve("time");
  });
  gather().then(stopped.resolve, () => stopped.resolve("failure"));
  const stoppedBy = await stopped.promise;
  stopTimer?.();
  // The bytes may be stored, and must then take no more memory than they count for.
  const bytes = size === buffer.buffer.byteLength ? buffer : buffer.slice(0, size);
  const taken: Read[] = size === 0 ? [] : [Promise.resolve(bytes)];
  return { stoppedBy, bytes, taken: last === undefined ? taken : [...taken, last] };
}

/** `buffer` with `chunk` after its first `size` bytes. A full buffer is replaced by a larger one. */
function appended(buffer: Uint8Array, size: number, chunk: Uint8Array, max: number): Uint8Array {
  const needed = size + chunk.byteLength;
  const target = needed <= buffer.byteLength ? buffer : new Uint8Array(Math.max(needed, Math.min(2 * needed, max)));
  if (target !== buffer) target.set(buffer.subarray(0, size));
  target.set(chunk, size);
  return target;
}
