// Limits of the local run: of its links, doors and processes.

import { DELIVERED_HEADER_BYTES } from "../site/long-headers.ts";

export const LOCAL_LIMITS = {
  /** An answer's status line and fields: `ORIGIN_HEADER_BYTES`, and the fields that Meridian adds. */
  doorAnswerHeadBytes: DELIVERED_HEADER_BYTES,
  /** How long the front door avoids an unresponsive edge, before one request tries it again. */
  silentEdgeMillis: 5_000,
  /**
   * How long a region may take to start before the launcher reports a failure. A fault of the runtime shows at once, so
   * this is only for one that hangs. Five regions have taken half a minute to start on two busy cores.
   */
  regionStartMillis: 120_000,
} as const;
