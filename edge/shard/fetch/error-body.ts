// Reads the body of an origin's error, so that every request that waited for the fill can send it. The body need not
// have an announced length. A body that is too large or too slow stays a stream with all its bytes, which only one
// request can read.

import type { After } from "../../../config/runtime/time/timers.ts";
import { KiB, MiB, millis } from "../../../config/runtime/units.ts";
import { readAhead } from "../../../origin/body/read-ahead.ts";
import { flightMemory, type Hold } from "../../body/flight-memory.ts";
import type { Body, ByteSource } from "../../body/source.ts";

/**
 * The largest error page that is shared. Maintenance pages embed their images and fonts, since requests for those would
 * fail too.
 */
export const SHARED_ERROR_BYTES = 2 * MiB;
/** An error page up to this size is shared even while memory is short. */
const SMALL_ERROR_BYTES = 64 * KiB;
/** How long requests wait for the end of an error page. A stale response may be waiting to replace the error. */
export const SHARED_ERROR_MILLIS = 3_000;

/** The body as bytes if it can be shared, otherwise as a stream; `broken` if it broke off. Never rejects. */
export async function readErrorBody(
  source: ByteSource,
  length: number | undefined,
  { after, hold }: { readonly after: After; readonly hold: Hold },
): Promise<Body | "broken"> {
  const max = (): number => Math.min(SHARED_ERROR_BYTES, Math.max(SMALL_ERROR_BYTES, flightMemory.allowance));
  if ((length ?? 0) > max()) return { kind: "stream", length, open: () => source };
  let held = 0;
  const count = (size: number): void => {
    hold(size - held);
    held = size;
  };
  const readCounted = (size: number): ReturnType<ByteSource["read"]> => {
    count(size);
    return source.read();
  };
  const timeout = { waitFor: millis(SHARED_ERROR_MILLIS), after };
  const { stoppedBy, bytes, taken } = await readAhead(readCounted, max(), timeout);
  count(0);
  if (stoppedBy === "failure") return "broken";
  if (stoppedBy === "end")
    return bytes.byteLength === (length ?? bytes.byteLength) ? { kind: "bytes", bytes } : "broken";
  const read = () => taken.shift() ?? source.read();
  return { kind: "stream", length, open: () => ({ read, cancel: () => source.cancel() }) };
}
