// A node's report about itself and its platform, for `GET /v1/diagnosis`. The platform's documentation does not cover
// all of this, so only a running deployment shows it.

import type { EpochMillis, Millis } from "../runtime/units.ts";

export interface NodeInfo {
  /** The version of the script that the node runs. Only a deployment has versions. */
  readonly version?: string;
  /** An id of the node's isolate. Nodes with the same id share memory. */
  readonly isolate: string;
  /** The IATA code of the node's data centre; absent if it cannot be determined. */
  readonly colo?: string;
  /**
   * Whether the clock advances during a computation. On the platform, it stands still until the next input or output.
   */
  readonly clock: "advances" | "stands";
  /** Whether the Cache API returns a response that was stored in it. */
  readonly cacheApi: "works" | "fails";
  /** Whether the read after an overwrite in the Cache API returns the new response. Absent if that API fails. */
  readonly cacheOverwrite?: "at-once" | "late";
  /** How long a fixed computation took, as a measure of the processor's speed. */
  readonly computationMillis: Millis;
}

export interface NodeTime {
  readonly now: EpochMillis;
}
