// Collects a short body into bytes, so that other requests of a Worker can send it. **Decided: only complete bodies are
// shared at an edge.** If Bob read from Ann's stream and Ann disconnected, the platform could end her request, and Bob
// would get half a body. A slow body is not held back: each reader gets it from the shard, which owns the fetch.

import type { After } from "../../config/runtime/time/timers.ts";
import type { Millis } from "../../config/runtime/units.ts";
import { readAhead } from "../../origin/body/read-ahead.ts";
import type { Body } from "./source.ts";

type Stream = Body & { readonly kind: "stream" };
/** The result of `gathered`. If the body is still a stream, `stoppedBy` says why it was not collected. */
export type Gathered = Body & { readonly stoppedBy?: "size" | "time" | "failure" };

/**
 * The body as bytes, if it ends within `timeout` and has at most `max` bytes. Otherwise a stream of the same bytes,
 * which fails where the body failed. Never rejects.
 */
export async function gathered(body: Stream, max: number, timeout: Millis, after: After): Promise<Gathered> {
  const source = body.open();
  const { length } = body;
  const { stoppedBy, bytes, taken } = await readAhead(() => source.read(), max, { waitFor: timeout, after });
  if (stoppedBy === "end" && bytes.byteLength === (length ?? bytes.byteLength)) return { kind: "bytes", bytes };
  const read = () => taken.shift() ?? source.read();
  const open: Stream["open"] = () => ({ read, cancel: () => source.cancel() });
  return { kind: "stream", length, open, stoppedBy: stoppedBy === "end" ? "failure" : stoppedBy };
}
