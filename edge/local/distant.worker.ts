// Emulates network distance for a binding. A call waits half a round trip before it is sent, and its response or its
// failure waits the other half. Only the start of a message is delayed: a body that is still being written arrives as
// it is written. **Decided: the edge waits by itself.** A link for each data centre would lead every call to the
// process's own shards through the launcher, and bindings cannot be added while a process runs.

import type { Node } from "../../config/rpc/ports.worker.ts";
import type { Millis } from "../../config/runtime/units.ts";

/** Resolves after so many milliseconds, and rejects as soon as the signal has fired. */
export type Wait = (millis: number, signal: AbortSignal | undefined) => Promise<void>;

/** Wraps a node or an origin, so that each call takes `roundTrip` longer. */
export function distant(target: Node, roundTrip: Millis, wait: Wait): Node {
  // Timers count whole milliseconds.
  const outward = Math.floor(roundTrip / 2);
  const homeward = Math.round(roundTrip) - outward;
  return {
    async fetch(url, init) {
      const signal = init?.signal ?? undefined;
      if (outward > 0) await wait(outward, signal);
      const response = target.fetch(url, init);
      await Promise.allSettled([response]);
      try {
        await wait(homeward, signal);
      } catch (abort) {
        void response.then(({ body }) => body?.cancel()).catch(() => undefined);
        throw abort;
      }
      return response;
    },
  };
}
