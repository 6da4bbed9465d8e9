// Which requests an isolate traces. A client's trace is continued if the client has sampled it, so any client can
// request traces, and a collector may charge for each. Their rate is therefore limited.

import { type Bucket, takeFrom } from "../../config/token-bucket.ts";
import type { EpochMillis } from "../../config/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { TraceContext } from "../request/trace.ts";

const RATE = { burst: EDGE_LIMITS.clientTracesBurst, perSecond: EDGE_LIMITS.clientTracesPerSecond };

export class ChosenTraces {
  #ofClients: Bucket | undefined;

  /** Whether a request is traced. If its client requested that, it counts against the limit. */
  includes({ flags, parentId }: TraceContext, now: EpochMillis): boolean {
    if ((flags & 1) === 0) return false;
    if (parentId === undefined) return true;
    const { kind, bucket } = takeFrom(this.#ofClients, RATE, now);
    this.#ofClients = bucket;
    return kind === "taken";
  }
}
