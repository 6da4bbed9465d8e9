// Copies a body into a buffer at the rate of its readers, and passes on how it ended: a truncated body ends with an
// error. It belongs to no request: it continues while a request reads, or while the buffer keeps the body for the
// store. A body that only the store needs must arrive at a minimum rate; a slow one could otherwise occupy its flight
// and the origin's connection indefinitely.

import { LIMITS } from "../../config/limits.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { millis } from "../../config/runtime/units.ts";
import type { BodyBuffer } from "./body-buffer.ts";
import { flightMemory } from "./flight-memory.ts";
import type { ByteSource } from "./source.ts";

/** A reader that takes nothing for this long while others wait for it is cut off. */
export const STALLED_READER_MILLIS = 10_000;

/**
 * Copies `source` into `buffer`, and checks it against the announced `length`, if any. Never rejects: the buffer passes
 * errors to its readers.
 */
export async function pump(
  after: After,
  source: ByteSource,
  buffer: BodyBuffer,
  length: number | undefined,
): Promise<void> {
  let received = 0;
  const stop = watchRate(
    after,
    () => received,
    () => {
      if (buffer.isRead) return;
      source.cancel();
      buffer.break(new Error("a body that no request reads arrived too slowly"));
    },
  );
  try {
    await readersIn(after, buffer);
    for (let chunk = await source.read(); chunk !== undefined; chunk = await source.read()) {
      received += chunk.byteLength;
      buffer.write(chunk);
      // Drop the reference, or the chunk would stay in memory until the next one arrives.
      chunk = undefined;
      if (buffer.abandoned) {
        source.cancel();
        return buffer.break(new Error("this body has no readers left"));
      }
      await roomIn(after, buffer);
    }
    if (length !== undefined && received !== length) throw new Error(`body ended after ${received} of ${length} bytes`);
    buffer.end();
  } catch (cause) {
    buffer.break(cause);
  } finally {
    stop();
  }
}

/**
 * Yields to the event loop once, so that waiting requests can attach as readers. A buffer that cannot keep the whole
 * body would otherwise drop the first bytes, and each request would fetch from the origin again.
 */
async function readersIn(after: After, buffer: BodyBuffer): Promise<void> {
  if (buffer.isRead || !(buffer.abandoned || flightMemory.isCrowded)) return;
  await new Promise<void>((resolve) => after(millis(0), resolve));
}

/**
 * Calls `slow` after each `minRateMillis` in which fewer than `minRateBytes` were `received`, until it is stopped.
 */
function watchRate(after: After, received: () => number, slow: () => void): () => void {
  let before = 0;
  let cancel = (): void => undefined;
  const watch = (): void => {
    cancel = after(millis(LIMITS.minRateMillis), () => {
      const isSlow = received() - before < LIMITS.minRateBytes;
      before = received();
      watch();
      if (isSlow) slow();
    });
  };
  watch();
  return () => cancel();
}

/** Waits for slow readers, and cuts off one that stalls others. `isAwaitedBeyond`: others wait for a later segment. */
export async function roomIn(after: After, buffer: BodyBuffer, isAwaitedBeyond = () => false): Promise<void> {
  for (let room = buffer.room(); room !== undefined; room = buffer.room()) {
    const stalled = Promise.withResolvers<void>();
    const cancel = after(millis(STALLED_READER_MILLIS), () => {
      buffer.cutStalled(isAwaitedBeyond());
      stalled.resolve();
    });
    await Promise.race([room, stalled.promise]);
    cancel();
  }
}
