// A plain body before it is encoded: whether it is long enough to be worth encoding if its length was not announced,
// and when its last reader has finished. The bytes read to find out are not lost, and the way a body ends is never
// changed.

import type { After } from "../../../config/runtime/timers.ts";
import { millis } from "../../../config/runtime/units.ts";
import { joined } from "../../../origin/chunks.ts";
import type { ByteSource } from "../../body/source.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../limits.ts";

/** What the first bytes of a body show. */
export type Peeked =
  /** All of it, less than `EDGE_LIMITS.compressFromBytes`. */
  | { readonly kind: "short"; readonly bytes: Uint8Array }
  /**
   * It is longer, or did not end within `SHARD_LIMITS.compressPeekMillis`. `source` provides it from its first byte.
   */
  | { readonly kind: "long"; readonly source: ByteSource };

/** Reads until it is clear whether a body is short. Never rejects: if the body fails, its reader gets the error. */
export async function peek(source: ByteSource, after: After): Promise<Peeked> {
  const chunks: Uint8Array[] = [];
  let held = 0;
  let cancel = (): void => undefined;
  const pause = new Promise<"pause">((resolve) => {
    cancel = after(millis(SHARD_LIMITS.compressPeekMillis), () => resolve("pause"));
  });
  try {
    while (held < EDGE_LIMITS.compressFromBytes) {
      const next = source.read();
      const chunk = await Promise.race([next, pause]).catch(() => "pause" as const);
      if (chunk === "pause") return { kind: "long", source: resumed(chunks, next, source) };
      if (chunk === undefined) return { kind: "short", bytes: joined(chunks, held) };
      chunks.push(chunk);
      held += chunk.byteLength;
    }
    return { kind: "long", source: resumed(chunks, undefined, source) };
  } finally {
    cancel();
  }
}

/** The same source; calls `onEnd` once when it has ended, failed or been cancelled. */
export function watched(source: ByteSource, onEnd: () => void): ByteSource {
  let isNotified = false;
  const notify = () => {
    if (!isNotified) onEnd();
    isNotified = true;
  };
  return {
    async read() {
      try {
        const chunk = await source.read();
        if (chunk === undefined) notify();
        return chunk;
      } catch (cause) {
        notify();
        throw cause;
      }
    },
    cancel() {
      source.cancel();
      notify();
    },
  };
}

/** The chunks already read, then the current read, then the rest. */
function resumed(
  chunks: Uint8Array[],
  inFlight: Promise<Uint8Array | undefined> | undefined,
  rest: ByteSource | undefined,
): ByteSource {
  // The reader gets the error. This handler only prevents an unhandled rejection until there is a reader.
  inFlight?.catch(() => undefined);
  let pending = inFlight;
  return {
    async read() {
      const chunk = chunks.shift();
      if (chunk !== undefined) return chunk;
      const next = pending ?? rest?.read();
      pending = undefined;
      return next;
    },
    cancel: () => rest?.cancel(),
  };
}
